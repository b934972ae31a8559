// RecentRanges: the bytes of a file that were read or written in the last seconds. They count as cached where the
// system cannot tell what is. Any thread may call it.
#pragma once
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <vector>

namespace mq {

class RecentRanges {
 public:
  void add(uint64_t first, uint64_t end) {
    const std::lock_guard lock(mutex_);
    const Clock::time_point now = Clock::now();
    for (Range& range : ranges_) {
      if (now - range.since > kGrowsFor || first > range.end || end < range.first) continue;
      range = {std::min(first, range.first), std::max(end, range.end), range.since};
      return;
    }
    if (ranges_.size() == kRangesMax) ranges_.erase(ranges_.begin());
    ranges_.push_back({first, end, now});
  }

  // Of a range that reaches beyond `end`, that part stays.
  void remove(uint64_t first, uint64_t end) {
    const std::lock_guard lock(mutex_);
    for (Range& range : ranges_)
      if (first < range.end) range.first = std::clamp(end, range.first, range.end);
  }

  uint64_t bytesFrom(uint64_t offset) {  // up to the first gap
    const std::lock_guard lock(mutex_);
    std::erase_if(ranges_, [now = Clock::now()](const Range& range) { return now - range.since > kKeptFor; });
    for (uint64_t at = offset;;) {
      const auto next =
          std::ranges::find_if(ranges_, [at](const Range& range) { return range.first <= at && at < range.end; });
      if (next == ranges_.end()) return at - offset;
      at = next->end;
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kGrowsFor{1}, kKeptFor{10};
  static constexpr size_t kRangesMax = 128;

  struct Range {
    uint64_t first, end;
    Clock::time_point since;
  };

  std::mutex mutex_;
  std::vector<Range> ranges_;  // the oldest first
};

}  // namespace mq
