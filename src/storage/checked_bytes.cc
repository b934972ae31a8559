#include "storage/checked_bytes.h"

#include <algorithm>
#include <ranges>

namespace mq::storage {
namespace {

constexpr Duration kRangeGrowsFor = 5s;
constexpr size_t kGoodRangesMax = 256;
constexpr size_t kRunningChecksMax = 16;

}  // namespace

void CheckedBytes::addGood(const Range& range, Offset endOffset, Instant checkedAt) {
  for (Good& good : std::views::reverse(good_)) {
    if (good.range.segment != range.segment || good.range.end != range.first ||
        checkedAt - good.since >= kRangeGrowsFor)
      continue;
    good = {{range.segment, good.range.first, range.end}, endOffset, std::min(good.since, checkedAt)};
    return;
  }
  std::erase_if(good_, [&](const Good& good) { return checkedAt - good.since >= kBelievedFor; });
  if (good_.size() >= kGoodRangesMax) good_.erase(good_.begin());
  good_.push_back({range, endOffset, checkedAt});
}

void CheckedBytes::addFailed(const Range& range, Instant now) {
  std::erase_if(failed_, [&](const auto& failed) { return now - failed.second >= kFailureRememberedFor; });
  failed_.emplace_back(range, now);
}

void CheckedBytes::forget(const Range& evicted) {
  for (Good& good : good_) {
    if (!good.range.overlaps(evicted)) continue;
    if (good.range.end > evicted.end) {
      good.range.first = evicted.end;
    } else {
      good.range.end = evicted.first;
      good.endOffset = Offset(-1);
    }
  }
  std::erase_if(good_, [](const Good& good) { return good.range.first >= good.range.end; });
}

std::optional<SegmentPlace> CheckedBytes::firstUnchecked(const Range& range, SegmentPlace first, Instant now) const {
  for (uint64_t position = range.first; position < range.end;) {
    const auto holds = [&](const Good& good) {
      return good.range.overlaps({range.segment, position, position + 1}) && now - good.since < kBelievedFor;
    };
    const auto good = std::find_if(good_.rbegin(), good_.rend(), holds);
    if (good == good_.rend()) return first;
    position = good->range.end;
    if (good->endOffset >= Offset(0)) first = {position, good->endOffset};
  }
  return std::nullopt;
}

bool CheckedBytes::hasFailed(const Range& range, Instant now) const {
  return std::ranges::any_of(failed_, [&](const auto& failed) {
    return failed.first.overlaps(range) && now - failed.second < kFailureRememberedFor;
  });
}

bool CheckedBytes::begin(const Range& range) {
  const auto coversFirst = [&](const Range& other) {
    return other.overlaps({range.segment, range.first, range.first + 1});
  };
  if (running_.size() >= kRunningChecksMax || std::ranges::any_of(running_, coversFirst)) return false;
  running_.push_back(range);
  return true;
}

}  // namespace mq::storage
