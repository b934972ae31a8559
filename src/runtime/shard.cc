#include "runtime/shard.h"

#include <algorithm>

#include <kj/debug.h>

#include "base/saturating.h"

namespace mq {

kj::Promise<void> Shard::after(Duration wait) {
  wait = std::clamp<Duration>(wait, Duration::zero(), kForever);
  // Not timer().afterDelay(): that counts from the start of the turn, so after a long callback it would fire early.
  return timer().atTime(kj::origin<kj::TimePoint>() +
                        static_cast<int64_t>((now().time_since_epoch() + wait).count()) * kj::NANOSECONDS);
}

Duration Shard::turnLength() {
  return now().time_since_epoch() - Duration((timer().now() - kj::origin<kj::TimePoint>()) / kj::NANOSECONDS);
}

kj::Exception deadlinePassed() { return KJ_EXCEPTION(OVERLOADED, "deadline passed"); }

}  // namespace mq
