// Rate: bytes per second of late, as an exponentially weighted moving average. Needs no timer, so an idle one is free.
#pragma once
#include <cmath>
#include <cstdint>

#include "base/types.h"

namespace mq::replica {

class Rate {
 public:
  void add(uint64_t bytes, Instant now) {
    weighted_ = at(now) + static_cast<double>(bytes);
    since_ = now;
  }
  int64_t perSecond(Instant now) const { return static_cast<int64_t>(at(now) / kMemory.count()); }

 private:
  static constexpr std::chrono::duration<double> kMemory = 10s;
  double at(Instant now) const { return weighted_ == 0 ? 0 : weighted_ * std::exp((since_ - now) / kMemory); }

  double weighted_ = 0;
  Instant since_;
};

}  // namespace mq::replica
