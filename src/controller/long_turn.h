// Raft's heartbeats are sent and read between two turns of the event loop. Work that can wait must not prolong a turn
// that is already long.
#pragma once
#include "runtime/shard.h"

namespace mq::controller {

inline bool isTurnLong(Shard& shard) {
  const Duration began((shard.timer().now() - kj::origin<kj::TimePoint>()) / kj::NANOSECONDS);
  return shard.now().time_since_epoch() - began > 200ms;
}

}  // namespace mq::controller
