#include "controller/stale_leaders.h"

#include <algorithm>

namespace mq::controller {
namespace {

constexpr Duration kFencedWithin = 2s;  // after the connection broke; an election of a controller may come first
constexpr Duration kAppliedWithin = 500ms;

}  // namespace

bool StaleLeaders::arePossible(const metadata::Image& image, const Peers& peers, int64_t awaited, Instant arrived,
                               Instant now) {
  if (now - arrived >= kFencedWithin) return false;
  for (const auto& [id, broker] : image.brokers()) {
    const std::optional<Instant> lost = broker->mayHold() ? peers.lostAt(id) : std::nullopt;
    if (lost && now - *lost < kFencedWithin) return true;
  }
  if (now - arrived >= kAppliedWithin) givenUpAt_ = std::max(givenUpAt_, awaited);
  return awaited > std::max(image.offset(), givenUpAt_);
}

}  // namespace mq::controller
