// Throttle: a limit of bytes per second for replicas that catch up (KIP-73). One for each direction of a node, used by
// all of its shards, so that a single partition may have all of the rate.
//
// Bytes go first and are paid for afterwards, by waiting: so a batch of any size gets through at any rate.
#pragma once
#include <algorithm>
#include <cstdint>
#include <mutex>

#include "base/types.h"

namespace mq::replica {

class Throttle {
 public:
  // Another rate forgets the debt, which at a mistaken low one may be days.
  void setRate(int64_t bytesPerSecond) {
    std::lock_guard lock(mutex_);
    if (rate_ != bytesPerSecond) paidAt_ = Instant();
    rate_ = bytesPerSecond;
  }

  // How long to wait before asking again; zero: bytes may go.
  Duration delay(Instant now) const {
    std::lock_guard lock(mutex_);
    return std::clamp<Duration>(paidAt_ - now, 0s, kDelayMax);
  }

  void spend(uint64_t bytes, Instant now) {
    std::lock_guard lock(mutex_);
    paidAt_ = std::max(paidAt_, now - kSavedMax) + Duration(1s) * static_cast<int64_t>(bytes) / rate_;
    spent_ += bytes;
  }

  uint64_t spent() const {
    std::lock_guard lock(mutex_);
    return spent_;
  }

 private:
  static constexpr Duration kDelayMax = 500ms;  // the rate may change
  static constexpr Duration kSavedMax = 100ms;  // makes up for the time that the bytes themselves take

  mutable std::mutex mutex_;
  int64_t rate_ = INT64_MAX;
  Instant paidAt_;
  uint64_t spent_ = 0;
};

struct Throttles {
  Throttle leader, follower;
};

}  // namespace mq::replica
