// Tells whether a shard is short of CPU time. Pure.
#pragma once
#include "base/types.h"

namespace mq::storage {

// It compares elapsed times, so waiting for a core counts as work. A loop that works for a third of the time already
// delays its clients. The lower limit keeps the answer from changing just because compression became cheaper.
class CpuPressure {
 public:
  void addJob(Duration took) { inJobs_ += took; }  // on a pool, from its submission to its result

  // `inTurns` is the total length of the loop's turns.
  bool isScarce(Instant now, Duration inTurns) {
    if (now - since_ < kWindow) return isScarce_;
    isScarce_ = inTurns + inJobs_ - workedBefore_ > (now - since_) / (isScarce_ ? 8 : 3);
    since_ = now;
    workedBefore_ = inTurns + inJobs_;
    return isScarce_;
  }

 private:
  static constexpr Duration kWindow = 250ms;

  Instant since_;
  Duration inJobs_{0};
  Duration workedBefore_{0};
  bool isScarce_ = false;
};

}  // namespace mq::storage
