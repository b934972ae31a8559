// LogCleaning: one log's side of compaction: what may be cleaned, and how cleaned segments replace the old ones.
// The Compactor drives it.
#pragma once
#include <algorithm>
#include <optional>
#include <string>

#include "runtime/coro.h"
#include "storage/clean_job.h"
#include "storage/log.h"
#include "storage/segment_list.h"

namespace mq::storage {

struct CleanRange {
  Offset dirty;        // from here on nothing has been cleaned
  Offset uncleanable;  // from here on nothing may be; it can lie inside a sealed segment
  uint64_t cleanBytes = 0;
  uint64_t dirtyBytes = 0;  // of [dirty, uncleanable)
  bool isLate = false;      // max.compaction.lag.ms is over for some of it, or the leader has compacted it
  double ratio() const {
    return static_cast<double>(dirtyBytes) / static_cast<double>(std::max<uint64_t>(cleanBytes + dirtyBytes, 1));
  }
};

class LogCleaning {
 public:
  LogCleaning(LogParts& log, const RecoveredLog& recovered);

  Offset cleanedTo() const { return cleanedTo_; }  // everything below has been compacted once
  bool isUncleanable() const { return uncleanable_; }
  void resume() { retryAt_ = {}; }  // what has stopped it may be gone

  // As in Log.
  CompactionLimit done() const;
  void setLimit(CompactionLimit limit) { limit_ = limit; }
  void cancel() { isCancelled_ = true; }
  bool isCancelled() const { return isCancelled_; }  // the latest plan

  void rollForCompaction();
  void giveUp(const std::string& reason);  // for a while
  // Checks the transaction indexes that a plan needs, one at a time. The caller holds the lock of a clean.
  Co<void> checkAborted();
  std::optional<CleanRange> cleanRange();                // nullopt: there is nothing to clean
  std::optional<CleanPlan> planClean(CleanRange range);  // nullopt: not now
  // Puts a group of the clean that holds this lock in place. False: the log has moved on, nothing was done.
  Co<bool> replaceSegments(const CleanedGroup& group, const LogLock& clean);
  Co<void> finishClean(CompactionLimit done, const LogLock& clean);  // once all groups are in place

  void truncateTo(Offset end);  // once the lower cleaner offset is stored

 private:
  bool isReplaceable(const CleanedGroup& group, const LogLock& clean) const;
  Co<bool> finishDerivedFiles(const CleanedGroup& group, const LogLock& clean);
  void placeSegments(const CleanedGroup& group, const LogLock& lock);

  LogParts& log_;
  Offset cleanedTo_;
  // The progress in a tiered log. It is not stored, because a recall brings back records that those cleans did not see.
  Offset tailCleanedTo_{0};
  Offset tombstonesFrom_{0};  // the last clean has kept no tombstone below it, but in this range:
  OffsetRange longKept_{Offset(0), Offset(0)};
  CompactionLimit limit_;
  bool isCleaningTail_ = false;  // by the latest plan
  bool isCancelled_ = false;
  bool uncleanable_ = false;  // until a clean succeeds
  Duration retryPause_{0};
  Instant retryAt_;
};

}  // namespace mq::storage
