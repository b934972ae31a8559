#include "balance/partition_growth.h"

namespace mq::balance {

void PartitionGrowth::observe(int64_t bytes, int64_t segmentBytes, BalanceTimes times, Instant now) {
  if (!newer_ || now - newer_->at >= times.hour()) older_ = std::exchange(newer_, Sample{now, bytes});
  if (older_) beforePause_.reset();
  const Sample past = older_.value_or(*newer_);
  if (now - past.at < times.round() / 2) return;
  constexpr double kPerDayMax = 1e14;  // so that the sums of a broker cannot overflow
  const auto gained = static_cast<double>(std::max(bytes - past.bytes, -segmentBytes));
  const double perDay = std::min(gained * (std::chrono::duration<double>(times.day()) / (now - past.at)), kPerDayMax);
  perDay_ = std::max(static_cast<int64_t>(perDay), beforePause_.value_or(INT64_MIN));
}

void PartitionGrowth::pause() {
  older_ = newer_ = std::nullopt;
  beforePause_ = perDay_;
}

}  // namespace mq::balance
