#include "replica/catch_up.h"

#include <algorithm>
#include <utility>

namespace mq::replica {
namespace {

constexpr uint32_t kPieceBytesMin = 1_MiB, kPieceBytesMax = 64_MiB;
constexpr Duration kPieceTime = 40ms;  // for so long a producer may wait behind a piece

}  // namespace

CatchUp::CatchUp(Shard& shard, DiskShare& share, Release release)
    : shard_(shard), share_(share), release_(std::move(release)), tasks_(shard.log(), "catch-up-failed") {}

bool CatchUp::holds(const FollowPlace& place, Offset leaderHighWatermark, Instant came) {
  const int64_t lag = leaderHighWatermark - place.from;
  if (lag <= 0) {
    forget(place.id);
    return false;
  }
  if (behind_.empty()) {
    pieceBytes_ = kPieceBytesMin;
    leastCost_ = Duration::max();
  }
  Behind& behind = behind_[place.id];
  const bool keepsUp = place.durable >= std::exchange(behind.end, place.from);
  behind.losesGround = lag >= behind.lag;
  if (behind.losesGround) return false;
  behind.lag = lag;
  if (keepsUp && !share_.hasProducers(shard_.now())) return false;
  behind.came = came;
  if (place.durable >= place.from) durable(place.id);
  return true;
}

bool CatchUp::losesGround(const TopicIdPartition& id) const {
  const auto found = behind_.find(id);
  return found != behind_.end() && found->second.losesGround;
}

uint32_t CatchUp::pieceBytesMax() const {
  return share_.hasProducers(shard_.now()) ? std::max(pieceBytes_, kPieceBytesMin) : UINT32_MAX;
}

void CatchUp::durable(const TopicIdPartition& id) {
  auto found = behind_.find(id);
  if (found == behind_.end() || !found->second.came) return;
  cost_ = shard_.now() - *std::exchange(found->second.came, std::nullopt);
  leastCost_ = std::min(leastCost_, cost_);
  if (cost_ - leastCost_ > kPieceTime) pieceBytes_ = std::max(pieceBytes_ / 2, kPieceBytesMin);
  if (cost_ - leastCost_ < kPieceTime / 2) pieceBytes_ = std::min(pieceBytes_ * 2, kPieceBytesMax);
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
