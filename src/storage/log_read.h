// LogReads: reads and look-ups in one log, and the check of a segment's indexes before their first use.
#pragma once
#include <set>
#include <vector>

#include "runtime/coro.h"
#include "storage/log.h"
#include "storage/segment.h"

namespace mq::storage {

class LogReads {
 public:
  explicit LogReads(LogParts& log) : log_(log) {}

  // As in Log.
  Result<LogSlice> read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, Disk disk);
  uint64_t bytesFrom(Offset from);
  Result<std::vector<AbortedTransaction>> abortedTransactions(Offset first, Offset end);
  kj::Promise<Result<TimestampedOffset>> offsetForTime(int64_t timestamp);
  kj::Promise<Result<Buffer>> producerSnapshotAt(Offset end);

  void ensureIndexes(Segment& segment);    // blocks; does nothing unless the locks admit it
  void checkIndexesNow(Segment& segment);  // the same, for the holder of a truncation's lock
  void startIndexCheck(Segment& segment);  // the same, on a pool
  bool indexesReady(Segment& segment);
  void forget(Offset base) { checkFailed_.erase(base); }

 private:
  Co<Result<TimestampedOffset>> timeLookUp(int64_t timestamp);
  Co<std::optional<Result<TimestampedOffset>>> tryTimeLookUp(int64_t timestamp);
  void adoptIndexes(Segment& segment, const IndexCounts& counts);

  LogParts& log_;
  std::set<Offset> checkFailed_;  // segments whose indexes a job could not check
};

}  // namespace mq::storage
