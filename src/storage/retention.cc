#include "storage/retention.h"

#include <algorithm>

namespace mq::storage {

void endSegmentAt(std::span<SegmentInfo> segments, Offset offset) {
  const auto holder = std::ranges::upper_bound(segments, offset, {}, &SegmentInfo::end);
  if (holder == segments.end() || holder->base >= offset) return;
  holder->end = offset;
  holder->isActive = false;
  holder->isPart = true;
}

RetentionDecision decideRetention(std::span<const SegmentInfo> segments, const RetentionRules& rules) {
  uint64_t left = 0;
  for (const SegmentInfo& segment : segments) left += segment.bytes;
  RetentionDecision decision{.start = rules.start};
  for (const SegmentInfo& segment : segments) {
    if (segment.end > rules.keepFrom) break;
    // Compaction may leave a segment empty. It is deleted together with the next segment that has records.
    if (segment.bytes == 0) continue;
    left -= segment.bytes;
    // A slow clock may have given the time of the append. That time counts only against a timestamp in the future.
    const WallMs newest =
        segment.maxTimestamp <= rules.now ? std::max(segment.maxTimestamp, segment.ageFrom) : segment.ageFrom;
    const bool isTooOld = rules.ms >= 0 && rules.now - newest > rules.ms;
    const bool isTooLarge = rules.bytes >= 0 && left >= static_cast<uint64_t>(rules.bytes) && !segment.isActive;
    if (!isTooOld && !isTooLarge) break;
    if (segment.end > rules.start) decision = {.start = segment.end, .rollsActive = segment.isActive};
  }
  return decision;
}

}  // namespace mq::storage
