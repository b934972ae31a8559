#include "monitor/groups/group_progress.h"

#include <algorithm>

namespace mq::monitor {

std::optional<int64_t> PartitionProgress::commitIntervalMs() const {
  if (commitGapsMs.back() == 0) return std::nullopt;
  return std::ranges::max(commitGapsMs);  // a rebalance or a shutdown commits early
}

// The marker of the previous transaction may lie between the two offsets.
bool waitsForTransaction(int64_t offset, const PartitionOffsets& offsets) {
  return offsets.lastStable < offsets.highWatermark && offset >= offsets.lastStable - 1 && offset <= offsets.lastStable;
}

std::vector<SkippedRecords> addSample(GroupProgress& progress, const admin::Lags& lags, const LagReading& reading) {
  std::erase_if(progress, [&](const auto& entry) { return !lags.contains(entry.first); });
  const int64_t nowMs = reading.time.value();
  std::vector<SkippedRecords> skipped;
  for (const auto& [partition, lag] : lags) {
    const std::optional<PartitionOffsets>& offsets = reading.offsets.at(partition);
    if (!offsets) continue;
    const PartitionProgress first{
        .committed = lag.committed, .end = offsets->lastStable, .firstEnd = offsets->lastStable};
    PartitionProgress& known = progress.try_emplace(partition, first).first->second;
    if (lag.committed != known.committed) {
      // Only the earlier start counts: Kafka Streams deletes records right after it has committed them.
      if (known.committed && *known.committed < known.start && lag.committed >= known.start)
        skipped.push_back({partition, *known.committed, known.start, *lag.committed, reading.time});
      if (known.movedMs > 0)
        known.commitGapsMs = {std::max<int64_t>(nowMs - known.movedMs, 1), known.commitGapsMs.front()};
      known.movedMs = nowMs;
    }
    known.committed = lag.committed;
    known.start = offsets->start;
    const int64_t arrived = offsets->lastStable - std::exchange(known.end, offsets->lastStable);
    known.arrivals = 0.9 * known.arrivals + static_cast<double>(std::max<int64_t>(arrived, 0));
    const int64_t position = lag.committed.value_or(known.firstEnd);
    const bool hasOnlyMarker = lag.records == 1 && lag.ms == 0;
    if (position >= offsets->highWatermark || hasOnlyMarker || waitsForTransaction(position, *offsets))
      known.caughtUpMs = nowMs;
  }
  return skipped;
}

}  // namespace mq::monitor
