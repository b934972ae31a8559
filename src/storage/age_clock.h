// AgeClock: the time by which records expire. No step of the wall clock makes a record look older than it is.
//
// After a step, a node cannot know whether its clock was right before or is right now. It has two readings: the wall
// clock, and the wall clock at its start plus the monotonic time since. Ages are judged by the earlier one. So a step
// delays a deletion by at most its own size, until the process restarts. Belongs to one shard.
#pragma once
#include <algorithm>
#include <cstdlib>

#include "base/saturating.h"
#include "runtime/shard.h"

namespace mq::storage {

class AgeClock {
 public:
  explicit AgeClock(Shard& shard) : shard_(shard), originMs_(shard.wallNow().value() - monotonicMs()) {}

  WallMs now() const { return std::min(steady(), shard_.wallNow()); }
  // For the time of an append. It never steps, and now() is never ahead of it.
  WallMs steady() const { return WallMs(originMs_ + monotonicMs()); }
  int64_t stepMs() const { return shard_.wallNow() - steady(); }  // all steps since the start; negative: back
  // For a deadline that is stored, and that another process may judge by the later reading.
  int64_t extended(int64_t ms) const { return saturatingAdd(ms, std::abs(stepMs()) / 1000 * 1000); }

 private:
  int64_t monotonicMs() const { return shard_.now().time_since_epoch() / 1ms; }

  Shard& shard_;
  const int64_t originMs_;
};

}  // namespace mq::storage
