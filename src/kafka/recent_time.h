// RecentTime: the share of the last 10 to 20 seconds that some work has taken. Pure.
#pragma once
#include "base/types.h"

namespace mq::kafka {

class RecentTime {
 public:
  void add(Duration time, Instant now) {
    const int64_t period = now.time_since_epoch() / kPeriod;
    if (period != period_) {
      previous_ = period == period_ + 1 ? current_ : Duration::zero();
      current_ = Duration::zero();
      period_ = period;
    }
    current_ += time;
  }

  double share(Instant now) const {
    RecentTime aged = *this;
    aged.add(Duration::zero(), now);
    return std::chrono::duration<double>(aged.previous_ + aged.current_) / (kPeriod + now.time_since_epoch() % kPeriod);
  }

 private:
  static constexpr Duration kPeriod = std::chrono::seconds(10);

  int64_t period_ = 0;
  Duration current_{0}, previous_{0};
};

}  // namespace mq::kafka
