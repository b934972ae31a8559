#include "replica/catch_up.h"

#include <utility>

namespace mq::replica {

CatchUp::CatchUp(Shard& shard, DiskShare& share, Release release)
    : shard_(shard), share_(share), release_(std::move(release)), tasks_(shard.log(), "catch-up-failed") {}

bool CatchUp::holds(const FollowPlace& place, Offset leaderHighWatermark, Instant came) {
  const int64_t lag = leaderHighWatermark - place.from;
  if (lag <= 0) {
    forget(place.id);
    return false;
  }
  Behind& behind = behind_[place.id];
  const bool keepsUp = place.durable >= std::exchange(behind.end, place.from);
  if (lag >= behind.lag) return false;
  behind.lag = lag;
  if (keepsUp && !share_.isShared(shard_.now())) return false;
  behind.came = came;
  if (place.durable >= place.from) durable(place.id);
  return true;
}

void CatchUp::durable(const TopicIdPartition& id) {
  auto found = behind_.find(id);
  if (found == behind_.end() || !found->second.came) return;
  cost_ = shard_.now() - *std::exchange(found->second.came, std::nullopt);
  queue_.push_back(id);
  if (queue_.size() == 1) tasks_.add(giveTurns());
}

Co<void> CatchUp::giveTurns() {
  for (; !queue_.empty(); queue_.pop_front()) {
    if (const Duration wait = share_.book(cost_, shard_.now()); wait > 0s) co_await shard_.after(wait);
    release_(queue_.front());
  }
}

}  // namespace mq::replica
