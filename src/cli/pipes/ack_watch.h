// AckWatch: how long a producer's oldest records have gone without any acknowledgement. It watches the records that
// are queued at one moment until all have their result, so busy partitions do not hide one that is stuck. Pure.
#pragma once
#include <chrono>
#include <cstdint>
#include <utility>

namespace mq::cli {

class AckWatch {
 public:
  using Clock = std::chrono::steady_clock;

  void sent(uint64_t tag) {  // tags never fall
    lastTag_ = tag;
    ++waiting_;
  }
  void ended(uint64_t tag) {
    --waiting_;
    if (watched_ == 0 || tag > lastWatchedTag_) return;
    --watched_;
    hasAdvanced_ = true;
  }
  Clock::duration silence(Clock::time_point now) {
    if (std::exchange(hasAdvanced_, false) || watched_ == 0) advancedAt_ = now;
    if (watched_ == 0) {
      watched_ = waiting_;
      lastWatchedTag_ = lastTag_;
    }
    return now - advancedAt_;
  }

 private:
  uint64_t lastTag_ = 0, lastWatchedTag_ = 0;
  uint64_t waiting_ = 0, watched_ = 0;  // records
  bool hasAdvanced_ = false;            // since the last call of silence(), which saves a look at the clock
  Clock::time_point advancedAt_;
};

}  // namespace mq::cli
