// ShardJournal: one shard's use of the journal. It has frames written, tells the logs of the progress, and syncs them
// for a checkpoint. Belongs to its shard.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "runtime/coro.h"
#include "runtime/later.h"
#include "runtime/tasks.h"
#include "storage/journal/journal.h"
#include "storage/waiters.h"

namespace mq::storage {

class LogJournal;
class ShardLogs;

class ShardJournal {
 public:
  // Without a journal, isOn() is false. `alarm` wakes whoever runs checkpoints.
  ShardJournal(ShardLogs& logs, std::shared_ptr<Journal> journal, std::function<void()> alarm);
  KJ_DISALLOW_COPY(ShardJournal);

  bool isOn() const { return journal_ != nullptr; }
  const Journal::Progress& progress() const { return progress_; }
  // As Journal::add(). The frame is written after this turn, and the log's advance() is called until it waits no more.
  std::optional<uint64_t> add(LogJournal& log, const JournalEntry& entry);
  void advance();  // looks at the journal's progress

  // Syncs every log that has entries. Unless it is urgent, that goes in the steps of the disk's scheduler.
  // False: a log cannot be synced, and its entries must stay.
  Co<bool> syncLogs(bool isUrgent);

  // For LogJournal.
  uint64_t newKey() { return ++keys_; }
  void noteSynced(const LogJournal& log);  // all of its entries are in synced segments
  void forget(const LogJournal& log);
  void noteLogChanged() { logChanges_.notify(); }  // one has been synced, or has gone offline

 private:
  void endTurn();
  void write();
  void resume();

  ShardLogs& logs_;
  const std::shared_ptr<Journal> journal_;
  const std::function<void()> alarm_;
  Journal::Progress progress_;
  uint64_t added_ = 0;       // the last frame with an entry of this shard
  uint64_t requested_ = 0;   // the last frame for which write() was called
  bool isHeldBack_ = false;  // a shard's write is in flight, and resume() is called at its end
  uint64_t keys_ = 0;
  std::map<uint64_t, LogJournal*> waiting_;   // for a frame, by key
  std::map<uint64_t, LogJournal*> unsynced_;  // with entries that are not in synced segments
  bool hasLostLog_ = false;                   // such a log was destroyed
  Waiters logChanges_;
  const std::shared_ptr<ShardJournal*> self_;  // tells posted tasks whether this object still exists
  const Journal::Waiter resumeLater_;
  AtEndOfTurn turnEnd_;
  Tasks tasks_;
};

}  // namespace mq::storage
