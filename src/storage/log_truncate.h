// LogTruncation: removes the end of one log, or all of it. One truncation runs at a time. Meanwhile reads below the new
// end go on, and appends wait.
#pragma once
#include <optional>
#include <string>

#include "runtime/coro.h"
#include "storage/log.h"
#include "storage/log_locks.h"
#include "storage/segment_scan.h"

namespace mq::storage {

class LogTruncation {
 public:
  explicit LogTruncation(LogParts& log) : log_(log) {}

  // As in Log.
  kj::Promise<Result<void>> truncateTo(Offset offset, Removed removed);
  kj::Promise<Result<void>> restartAt(Offset offset, RestartState state, Removed removed);
  kj::Promise<Result<void>> prepend(OlderSegment older);  // log_prepend.cc

 private:
  using Answer = kj::Own<kj::PromiseFulfiller<Result<void>>>;
  struct CheckedSegment {
    SegmentFacts facts;
    bool hasGaps = false;
  };

  void requestLock();
  Co<std::optional<Failure>> awaitLock();
  struct Cut {
    Offset end;
    uint64_t position = 0;    // in the segment that holds the offset before it
    ProducerState producers;  // at that end
    std::optional<Offset> damaged;
  };
  Co<Result<Cut>> planCut(Offset offset);
  Co<void> truncateNow(Offset offset, Removed removed, Answer answer);
  Co<void> restartNow(Offset offset, RestartState state, Removed removed, Answer answer);
  Co<std::optional<Failure>> storeRestartState(Offset offset, Buffer producerSnapshot);
  Co<Result<std::string>> prepareSetAside(Offset from, std::optional<Offset> partOf);
  Co<void> removeSegmentsFrom(Offset base, std::string aside);
  void truncateLastSegment(uint64_t position);
  Co<std::optional<Failure>> storeLoweredOffsets();
  Co<std::optional<Failure>> lowerMark(Offset mark);
  Co<void> prependNow(OlderSegment older, Answer answer);
  Co<Result<CheckedSegment>> checkOlder(OffsetRange offsets);
  Co<void> insertOlder(const OlderSegment& older, CheckedSegment checked);
  void finishCut(std::optional<Failure> failed, kj::PromiseFulfiller<Result<void>>& answer);

  LogParts& log_;
  LogLock lock_;  // of a truncation or a prepend
};

}  // namespace mq::storage
