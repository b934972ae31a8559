// LogReads: reads and look-ups in one log, and the check of a segment's indexes before their first use.
#pragma once
#include <map>
#include <vector>

#include "runtime/coro.h"
#include "storage/log.h"
#include "storage/segment.h"
#include "storage/segment_check.h"

namespace mq::storage {

class LogReads {
 public:
  explicit LogReads(LogParts& log) : log_(log) {}

  // As in Log.
  Result<LogSlice> read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, Disk disk,
                        bool isServed = true);  // false: only the position counts, so the bytes are not checked
  uint64_t bytesFrom(Offset from);
  Result<std::vector<AbortedTransaction>> abortedTransactions(Offset first, Offset end, LogSlice* missing);
  Co<void> prepareRead(OffsetRange offsets, uint32_t bytesMax);
  kj::Promise<Result<TimestampedOffset>> offsetForTime(int64_t timestamp, Offset from);
  kj::Promise<Result<Buffer>> producerSnapshotAt(Offset end);
  void checkAgain(Offset offset);  // Log::suspect()

  // Whether the segment's indexes are checked, or cannot be. Otherwise that has begun, and the observer hears of its
  // end. It throws the error of a check that has just failed.
  bool isChecked(Segment& segment, Disk disk = Disk::avoid);
  // On a pool, if the locks admit it. `again`: also verified indexes of a sealed segment, while readers go on.
  void startCheck(Segment& segment, bool again = false);
  void suspectAborted();  // the transaction indexes of the sealed segments are checked again before their next use
  // For the holder of a truncation's lock. The first blocks, and the second leaves it nothing to wait for.
  void checkNow(Segment& segment);
  Co<void> prepareTruncation(Offset offset);
  void forget(Offset base) { checkFailed_.erase(base); }

 private:
  struct FailedCheck {
    kj::Exception reason;
    Instant at;
  };

  Co<Result<TimestampedOffset>> timeLookUp(int64_t timestamp, Offset from);
  Co<std::optional<Result<TimestampedOffset>>> tryTimeLookUp(int64_t timestamp, Offset from);
  Result<LogSlice> serve(Segment& segment, const ReadWish& wish, Slice slice, Disk disk);
  Co<void> readAgain(Offset offset);
  bool hasFinalIndexes(Segment& segment);
  SegmentCheck planCheck(Segment& segment, bool again = false);
  void adopt(Segment& segment, const SegmentFindings& found);

  LogParts& log_;
  std::map<Offset, FailedCheck> checkFailed_;  // segments whose indexes a job could not check
  bool isReadingAgain_ = false;
};

}  // namespace mq::storage
