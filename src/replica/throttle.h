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

  // The bytes that may go at once without a long pause after them.
  uint64_t burst() const {
    std::lock_guard lock(mutex_);
    return static_cast<uint64_t>(rate_ / (1s / kSavedMax));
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

// DiskShare: how much of the disk's time replicas that catch up get while producers wait for the same disk. By time,
// not by bytes: nobody has to know how fast the disk is. One for a node, used by all of its shards.
class DiskShare {
 public:
  void setPercent(int32_t percent) {
    std::lock_guard lock(mutex_);
    percent_ = percent;
  }

  // Records have come that are not committed yet.
  void noteProducer(Instant now) {
    std::lock_guard lock(mutex_);
    sharedUntil_ = now + kSharedFor;
    expectedUntil_ = now + kProducersExpectedFor;
  }

  // Also between their records: one that waits behind a copy sends nothing meanwhile.
  bool hasProducers(Instant now) {
    std::lock_guard lock(mutex_);
    return now < expectedUntil_ && percent_ < 100;
  }

  // Books the next free turn for a write that will take about `cost`: how long it is until then.
  Duration book(Duration cost, Instant now) {
    std::lock_guard lock(mutex_);
    if (now >= sharedUntil_ || percent_ == 100) return 0s;
    const Instant turn = std::max(freeAt_, now);
    freeAt_ = turn + std::min(cost * 100 / percent_, kSharedFor);
    return turn - now;
  }

 private:
  static constexpr Duration kSharedFor = 250ms;  // also the longest turn: a stall is not paid for twice
  static constexpr Duration kProducersExpectedFor = 5s;

  std::mutex mutex_;
  int32_t percent_ = 100;
  Instant sharedUntil_, expectedUntil_, freeAt_;
};

struct Throttles {
  Throttle leader, follower;
  Throttle balance;  // in place of both, for the moves that the controller has begun
  DiskShare catchUp;
};

}  // namespace mq::replica
