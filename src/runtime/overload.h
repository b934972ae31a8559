// Tells how overloaded an event loop is. Pure.
//
// An overloaded node reads messages late, and the nodes that share its machine or its work send them late. If it took
// that for their failure, the reconnections and elections would add to the load. So it extends its timeouts.
#pragma once
#include <algorithm>
#include <cmath>

#include "base/types.h"

namespace mq {

class Overload {
 public:
  static constexpr int kFactorMax = 5;

  // `delay` is the length of a turn, or the time by which the loop woke too late.
  void addDelay(Duration delay, Instant now) {
    if (delay < kDelayMin) return;
    level_ =
        std::min<double>(levelAt(now - delay) + std::min(Seconds(delay) / kDelayPerLevel, kStepMax), kFactorMax + 1);
    at_ = now;
  }

  // From 1 to kFactorMax. It is 1 again at most 9 s after the last delay.
  int timeoutFactor(Instant now) const {
    return level_ < 1 ? 1 : std::min(1 + static_cast<int>(levelAt(now)), kFactorMax);
  }

 private:
  using Seconds = std::chrono::duration<double>;
  static constexpr Duration kDelayMin = 25ms;
  static constexpr Seconds kDelayPerLevel = 500ms;
  static constexpr Seconds kDecay = 5s;
  static constexpr double kStepMax = 0.8;  // a single pause is no overload

  double levelAt(Instant now) const { return level_ * std::exp((at_ - now) / kDecay); }

  double level_ = 0;
  Instant at_;
};

}  // namespace mq
