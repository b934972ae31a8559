// LogJournal: the entries of one log in the journal.
//
// An entry is live until it is void, by a durable release or by a checkpoint. A replay writes live entries back. So
// bytes of a segment are truncated, replaced or deleted only below voidEnd(). A release follows each sync of a log that
// has entries.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "runtime/coro.h"
#include "storage/durable_by.h"
#include "storage/log.h"
#include "storage/recovery.h"

namespace mq::storage {

struct SegmentWrite {
  OffsetRange offsets;  // from the log end before the write
  Offset segment;
  uint64_t position = 0;
  std::span<const Bytes> pieces;
  uint64_t bytes = 0;
  int64_t records = 0;
};

class LogJournal {
 public:
  LogJournal(LogParts& log, const RecoveredLog& recovered);
  ~LogJournal();
  KJ_DISALLOW_COPY(LogJournal);

  DurableBy take(const SegmentWrite& write);  // with DurableBy::journal, it has added the entry
  // How far durable entries continue the log without a gap from `syncedEnd`.
  Offset extend(Offset syncedEnd);
  void noteCommit();  // the durable end has moved
  // A replay can make the log's directory, or a start has synced it. So the log need not be listed to be durable.
  bool coversCreation() const { return coversCreation_; }
  bool hasUnsynced() const { return syncedEntries_ < entries_; }

  void bypassUntilSynced() { needsSync_ = true; }  // a file has changed that entries do not restore
  void beginSync();
  void endSync(Offset syncedEnd);

  Offset voidEnd() const { return liveFrom_.value_or(Offset(INT64_MAX)); }
  bool isVoid() const { return !liveFrom_ && !isWaiting(); }
  void changeJournal();  // to that of the log's new disk; isVoid() was true
  // Syncs the log and waits until no entry is live. Ends early if the log goes offline or the node stops.
  Co<void> releaseAll();

  // --- for ShardJournal
  uint64_t key() const { return key_; }
  uint64_t entries() const { return entries_; }  // counted from the opening of the log
  uint64_t syncedEntries() const { return syncedEntries_; }
  bool hasFailed() const;
  void requestSync(bool isUrgent);
  void advance();
  bool isWaiting() const;

  void stopAdding() { isStopped_ = true; }  // all later writes bypass the journal

 private:
  struct Entry {
    OffsetRange offsets;
    uint64_t frame;
  };
  struct Release {
    Offset end;
    std::optional<uint64_t> frame;  // nullopt: there was no room, so it waits for a checkpoint
    uint64_t entriesFrame;          // the last frame with an entry that it covers
  };

  bool add(const SegmentWrite& write);
  uint64_t roundBytesOf(const SegmentWrite& write);

  LogParts& log_;
  uint64_t key_;
  std::vector<Entry> pending_;  // that extend() has not counted yet
  Offset journaledEnd_{0};
  std::vector<Release> releases_;   // not yet durable
  std::optional<Offset> liveFrom_;  // nullopt: no entry is live
  Entry last_{};
  uint64_t entries_ = 0;
  uint64_t syncingEntries_ = 0;
  uint64_t syncedEntries_ = 0;
  bool isNew_;
  bool coversCreation_;
  bool needsSync_ = false;
  bool isStopped_ = false;
  bool awaitsSync_ = false;  // that sync is running
  bool hasLargeCommits_ = false;
  uint64_t commitBytes_ = 0;
  uint64_t averageCommitBytes_ = 0;
  double recentBytes_ = 0;  // counted while the disk is scarce; older ones count less
  Instant lastWrite_;
};

}  // namespace mq::storage
