// Periodic tasks that sleep until a multiple of their period share one wake-up of the event loop.
#pragma once
#include "runtime/shard.h"

namespace mq {

// Sleeps for between a quarter of the period and one and a quarter.
inline kj::Promise<void> nextTick(Shard& shard, Duration period) {
  const Duration left = period - shard.now().time_since_epoch() % period;
  return shard.after(left < period / 4 ? left + period : left);
}

}  // namespace mq
