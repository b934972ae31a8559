#include "tier/plans.h"

#include <algorithm>

namespace mq::tier {
namespace {
constexpr int64_t kAsTotalRetention = -2;
}

int64_t localRetentionMs(const config::TopicSettings& settings) {
  return settings.localRetentionMs == kAsTotalRetention ? settings.retentionMs : settings.localRetentionMs;
}

int64_t localRetentionBytes(const config::TopicSettings& settings) {
  return settings.localRetentionBytes == kAsTotalRetention ? settings.retentionBytes : settings.localRetentionBytes;
}

Segments dueForUpload(Segments segments, OffsetRange pending, const config::TopicSettings& settings, WallMs now) {
  const int64_t lagMs = settings.remoteCopyLagMs < 0 ? localRetentionMs(settings) : settings.remoteCopyLagMs;
  const int64_t lagBytes =
      settings.remoteCopyLagBytes < 0 ? localRetentionBytes(settings) : settings.remoteCopyLagBytes;
  const auto first = std::ranges::upper_bound(segments, pending.first, {}, &storage::SegmentInfo::end);
  uint64_t following = 0;
  for (auto at = first; at != segments.end(); ++at) following += at->bytes;
  auto end = first;
  for (; end != segments.end() && !end->isActive && end->end <= pending.end; ++end) {
    following -= end->bytes;
    const bool isOldEnough = lagMs == 0 || (lagMs > 0 && now - end->ageFrom >= lagMs);
    if (!isOldEnough && (lagBytes < 0 || std::cmp_less(following, lagBytes))) break;
  }
  return {first, end};
}

bool isDueForRoll(const storage::SegmentInfo& active, const config::TopicSettings& settings, WallMs now) {
  if (active.bytes == 0 || settings.remoteCopyDisabled || settings.remoteRecall) return false;
  if (active.firstAppend != kNoTimestamp && now - active.firstAppend > settings.segmentMs) return true;
  return localRetentionMs(settings) >= 0 && now - active.lastAppend > localRetentionMs(settings);
}

std::vector<storage::SegmentInfo> objectsAndSegments(std::span<const ObjectEntry> objects, Segments segments,
                                                     Offset start) {
  std::vector<storage::SegmentInfo> all;
  for (const ObjectEntry& object : objects) {
    if (object.offsets.end <= start) continue;
    all.push_back({.base = object.offsets.first,
                   .end = object.offsets.end,
                   .bytes = object.bytes,
                   .maxTimestamp = object.maxTimestamp,
                   .ageFrom = object.ageFrom});
  }
  const Offset tieredEnd = all.empty() ? Offset(0) : all.back().end;
  for (storage::SegmentInfo segment : segments) {
    if (segment.end <= std::max(tieredEnd, start)) continue;
    // An earlier leader has uploaded a part of this segment. Counting that part twice would delete too much.
    if (segment.base < tieredEnd) segment.bytes = std::min<uint64_t>(segment.bytes, 1);
    all.push_back(segment);
  }
  return all;
}

storage::RetentionRules totalRetentionRules(OffsetRange deletable, const config::TopicSettings& settings, WallMs now) {
  return {.ms = settings.retentionMs,
          .bytes = settings.retentionBytes,
          .now = now,
          .start = deletable.first,
          .keepFrom = deletable.end};
}

storage::RetentionDecision decideTotalRetention(std::span<const ObjectEntry> objects, Segments segments,
                                                OffsetRange deletable, const config::TopicSettings& settings,
                                                WallMs now) {
  if (!settings.cleanup.deletes || (settings.retentionMs < 0 && settings.retentionBytes < 0))
    return {.start = deletable.first};
  // The usual case, checked at every tick, must not walk all objects.
  const auto oldest =
      std::ranges::find_if(objects, [&](const ObjectEntry& object) { return object.offsets.end > deletable.first; });
  if (oldest != objects.end() && settings.retentionBytes < 0 && oldest->bytes > 0 &&
      now - oldest->ageFrom <= settings.retentionMs)
    return {.start = deletable.first};
  return storage::decideRetention(objectsAndSegments(objects, segments, deletable.first),
                                  totalRetentionRules(deletable, settings, now));
}

std::optional<Offset> dueForCompaction(const Manifest& manifest, const config::TopicSettings& settings, WallMs now) {
  if (!settings.cleanup.compacts) return std::nullopt;
  uint64_t clean = 0, dirty = 0;
  bool isLate = false;
  Offset end;
  for (const ObjectEntry& object : manifest.objects) {
    const bool isDirty = object.offsets.end > manifest.compactedEnd;
    if (isDirty && settings.minCompactionLagMs > 0 && now - object.ageFrom < settings.minCompactionLagMs) break;
    isLate = isLate || (isDirty && now - object.ageFrom > settings.maxCompactionLagMs);
    (isDirty ? dirty : clean) += object.bytes;
    end = object.offsets.end;
  }
  if (dirty == 0) return std::nullopt;
  const double ratio = static_cast<double>(dirty) / static_cast<double>(clean + dirty);
  return isLate || ratio >= settings.minCleanableDirtyRatio ? std::optional(end) : std::nullopt;
}

void dropBelow(Manifest& manifest, metadata::StoredStart start) {
  manifest.start = std::max<Offset>(manifest.start, start);
  std::erase_if(manifest.objects, [&](const ObjectEntry& object) { return object.offsets.end <= manifest.start; });
  const auto later = std::ranges::upper_bound(manifest.epochs, manifest.start, {}, &storage::EpochStart::start);
  if (later == manifest.epochs.begin()) return;
  manifest.epochs.erase(manifest.epochs.begin(), later - 1);
  manifest.epochs.front().start = manifest.start;
}

}  // namespace mq::tier
