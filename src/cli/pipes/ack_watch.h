// AckWatch: how long a producer's oldest records have gone without any acknowledgement. It watches the records that
// are queued at one moment until all have their result, so busy partitions do not hide one that is stuck. Pure.
#pragma once
#include <algorithm>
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
  // Of any acknowledged record. A long one shows a backlog, in which librdkafka serves the partitions in no fair order.
  void noteDelay(Clock::duration delay) { delayMax_ = std::max(delayMax_, delay); }
  // A pause between two calls counts only in part, because a blocked command cannot replace a dropped connection.
  // It also delays the reports of acknowledgements.
  Clock::duration silence(Clock::time_point now) {
    const Clock::duration pause = now - std::exchange(calledAt_, now);
    const bool hasBacklog = std::exchange(delayMax_, {}) - pause >= kLong;
    silence_ += std::min<Clock::duration>(pause, kLong);
    if (std::exchange(hasAdvanced_, false) || hasBacklog || watched_ == 0) silence_ = {};
    if (watched_ == 0) {
      watched_ = waiting_;
      lastWatchedTag_ = lastTag_;
    }
    return silence_;
  }

 private:
  static constexpr std::chrono::seconds kLong{2};
  uint64_t lastTag_ = 0, lastWatchedTag_ = 0;
  uint64_t waiting_ = 0, watched_ = 0;  // records
  bool hasAdvanced_ = false;            // since the last call of silence(), which saves a look at the clock
  Clock::time_point calledAt_;
  Clock::duration silence_{}, delayMax_{};
};

}  // namespace mq::cli
