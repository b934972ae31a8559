// LogDurability: how far one log is synced and durable, who waits for that, and the log's entry in the list of
// partitions. It is the log's member in the shard's sync rounds.
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "storage/dirty_ranges.h"
#include "storage/journal/log_journal.h"
#include "storage/log.h"
#include "storage/log_locks.h"
#include "storage/recovery.h"
#include "storage/sync_rounds.h"

namespace mq::storage {

class LogDurability final : private Syncable {
 public:
  LogDurability(LogParts& log, const RecoveredLog& recovered);

  Offset syncedEnd() const { return syncedEnd_; }
  Offset syncedStable() const { return syncedStable_; }  // the last stable offset when the last sync began
  // What survives a power cut, in the segments or in the journal.
  Offset persistentEnd();
  Offset durableEnd() const { return durableEnd_; }
  bool isListed() const { return listed_; }
  bool hasUnsynced() const;
  bool isInternal() const override;

  // What the append path has changed on disk.
  void noteDirectory();  // the partition's directory is new
  void noteName() { newNames_ = true; }
  void noteFile(FileRef file) { newFiles_.push_back(std::move(file)); }
  void dropFiles() { newFiles_.clear(); }
  void wrote(const SegmentWrite& write);
  void noteTakenBack(const FileRef& segment);  // a write to it has failed and was truncated

  // False: the disk is behind, and the log has its part in that. Its next write-back or sync changes the locks.
  bool admitsAppends();
  void requestSync();
  void requestSyncLater();  // no acknowledgement waits for it
  void stopSyncs();
  void advanceDurable();
  kj::Promise<void> whenDurable(Offset end);
  void dropWaiters(Offset from, const kj::Exception& reason);
  Co<void> syncAll();  // for a clean stop; also ends if the log goes offline
  Co<void> syncTo(Offset end);

  // For a truncation, which syncs the files itself between unsyncedFiles() and syncedByTruncation().
  void truncateTo(Offset end);
  void restartAt(Offset offset);
  std::vector<FileRef> unsyncedFiles();
  void syncedByTruncation();

 private:
  struct Taken {
    Offset base;
    uint64_t size;
  };

  Unsynced takeUnsynced() override;
  void synced() override;
  void syncFailed(const kj::Exception& reason) override;
  uint64_t dirtyBytes() const override { return dirty_.bytes(); }
  std::optional<DirtyRange> takeDirty(uint64_t bytesMax) override;
  void wroteBack() override;
  bool isCold() const override;
  void updateBacklog();
  void setBacklog(uint64_t bytes);
  void unpinTaken();
  void listAgainLater();
  void armFlushTimer();

  LogParts& log_;
  Offset syncedEnd_;
  Offset syncedStable_{0};
  Offset durableEnd_;
  std::multimap<Offset, kj::Own<kj::PromiseFulfiller<void>>> waiters_;
  std::optional<OffsetRange> held_;  // page-cache: not durable before its sync, by flush.messages
  int64_t unsyncedRecords_ = 0;
  DirtyRanges dirty_;
  uint64_t backlog_ = 0;  // those bytes, as far as the disk's scheduler counts them
  bool flushTimerArmed_ = false;

  LogLock syncing_;           // a round has what takeUnsynced() gave
  std::vector<Taken> taken_;  // by that round
  Offset takenEnd_{0};
  Offset takenStable_{0};

  std::vector<FileRef> newFiles_;
  bool newDirectory_;
  bool newNames_;
  bool listed_;
  LogLock listing_;
};

}  // namespace mq::storage
