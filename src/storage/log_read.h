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
  Result<std::vector<AbortedTransaction>> abortedTransactions(Offset first, Offset end);
  kj::Promise<Result<TimestampedOffset>> offsetForTime(int64_t timestamp);
  kj::Promise<Result<Buffer>> producerSnapshotAt(Offset end);

  void ensureIndexes(Segment& segment);
  bool indexesReady(Segment& segment);
  void adoptIndexes(const SegmentFacts& facts, const IndexCounts& counts);  // that a job on a pool has checked
  bool isChecking(Offset base) const { return checking_.contains(base); }
  void forget(Offset base) { checkFailed_.erase(base); }

 private:
  Co<Result<TimestampedOffset>> timeLookUp(int64_t timestamp);

  LogParts& log_;
  std::set<Offset> checking_;     // segments whose indexes a job looks at
  std::set<Offset> checkFailed_;  // and those where it failed
};

}  // namespace mq::storage
