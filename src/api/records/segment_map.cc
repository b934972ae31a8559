#include "api/records/segment_map.h"

#include <algorithm>

#include "base/escape.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "storage/file_names.h"
#include "tier/tiering.h"

namespace mq::api {
namespace {

using DeletionState = RetentionForecast::State;

// An object and a local segment may overlap, because another leader has rolled at other offsets.
void addRemoteSegments(SegmentMap& map, std::span<const tier::ObjectEntry> objects, Offset localFirst) {
  for (const tier::ObjectEntry& object : objects) {
    const Offset end = std::min(object.offsets.end, localFirst);
    if (end <= std::max(map.start, object.offsets.first)) continue;
    map.segments.push_back({.info = {.base = object.offsets.first,
                                     .end = end,
                                     .bytes = object.bytes,
                                     .maxTimestamp = object.maxTimestamp,
                                     .ageFrom = object.ageFrom},
                            .isRemote = true,
                            .isCompacted = end <= map.compactedEnd});
  }
}

void addLocalSegments(SegmentMap& map, const replica::Partition& partition, tier::Segments segments) {
  const std::vector<OffsetRange> damage = partition.damage();
  const metadata::TierHead& head = *partition.tierHead();
  for (const storage::SegmentInfo& segment : segments) {
    const auto overlaps = [&](OffsetRange range) { return range.first < segment.end && range.end > segment.base; };
    map.segments.push_back({.info = segment,
                            .isLocal = true,
                            .isRemote = !segment.isActive && !head.isEmpty() && segment.end <= head.end,
                            .isCompacted = !segment.isActive && segment.end <= map.compactedEnd,
                            .isDamaged = std::ranges::any_of(damage, overlaps)});
  }
}

void addDeletions(SegmentMap& map, const storage::Log& log, const tier::TieredPartition* tiered,
                  tier::Segments segments, int64_t bytesPerSecond) {
  storage::RetentionRules rules = log.retentionRules();
  std::vector<storage::SegmentInfo> all(segments.begin(), segments.end());
  // Hidden segments and a former retention do not decide what clients see.
  if (!map.settings.remoteStorage) {
    std::erase_if(all,
                  [&](const storage::SegmentInfo& segment) { return !segment.isActive && segment.end <= map.start; });
    rules = {map.settings.retentionMs, map.settings.retentionBytes, rules.now, map.start, rules.keepFrom};
  } else if (tiered != nullptr) {
    rules = tier::totalRetentionRules(tiered->deletable(), map.settings, rules.now);
    all = tier::objectsAndSegments(tiered->objects(), segments, map.start);
    const tier::PartitionStatus status = tiered->status();
    if (status.isFailing) map.tierProblem = status.problem;
    if (map.settings.remoteCopyDisabled) map.tierProblem = "remote.log.copy.disable is set";
    if (!segments.empty()) {
      const storage::RetentionRules local = tiered->localRetention().rules(log, segments);
      map.local = {true, local, forecastRetention(segments, local, bytesPerSecond)};
    }
  }
  if (!map.settings.cleanup.deletes) rules.ms = rules.bytes = -1;
  map.total = {false, rules, forecastRetention(all, rules, bytesPerSecond)};
}

Result<SegmentMap> mapOnShard(Shard& shard, replica::Partitions& partitions, const tier::Tiering* tiering,
                              const TopicIdPartition& id) {
  replica::Partition* partition = partitions.find(id);
  if (partition == nullptr) return partitions.whyMissing(id);
  if (const Result<void> served = partition->admitsAppend(replica::Acks::leader); !served) return served.failure();
  storage::Log* log = partition->tieredLog();
  if (log == nullptr) return Error::notLeaderOrFollower;
  const tier::TieredPartition* tiered = tiering != nullptr ? tiering->find(id) : nullptr;
  if (partition->settings().remoteStorage && (tiered == nullptr || !tiered->hasManifest()))
    return failure(Error::leaderNotAvailable, "The leader of {}:{} has not loaded the list of its tiered segments.",
                   partition->name().topic, id.partition);

  SegmentMap map{.name = partition->name(),
                 .settings = partition->settings(),
                 .start = partition->logStart(),
                 .lastStable = partition->lastStableOffset(),
                 .highWatermark = partition->highWatermark(),
                 .end = partition->logEnd(),
                 .compactedEnd = std::max(log->compactedEnd(), partition->tierHead()->compactedEnd),
                 .policyKeepFrom = partition->retentionKeepFrom(),
                 .lastRuns = storage::lastRunsOf(*log)};
  const std::vector<storage::SegmentInfo> segments = log->segments();
  // The files of the segments below the local start are about to be removed.
  const auto kept = std::ranges::find_if(segments, [&](const storage::SegmentInfo& segment) {
    return segment.isActive || segment.end > std::max(log->start(), map.start);
  });
  if (tiered != nullptr) addRemoteSegments(map, tiered->objects(), kept == segments.end() ? map.end : kept->base);
  addLocalSegments(map, *partition, {kept, segments.end()});
  addDeletions(map, *log, tiered, segments, partition->bytesIn().perSecond(shard.now()));
  return map;
}

Json timeOrNull(std::optional<WallMs> time) { return time && *time != kNoTimestamp ? Json(time->value()) : Json(); }
Json limitOrNull(int64_t limit) { return limit < 0 ? Json() : Json(limit); }

bool deletes(const NextDeletion& deletion, const storage::SegmentInfo& segment) {
  return segment.end > deletion.forecast.offsets.first && segment.end <= deletion.forecast.offsets.end;
}

// Empty if nothing holds the deletion back.
std::string_view holderOf(const SegmentMap& map, const NextDeletion& deletion) {
  if (deletion.forecast.state != DeletionState::held) return {};
  if (deletion.isLocal) return "upload";
  return map.policyKeepFrom <= deletion.rules.keepFrom ? "policy" : "replication";
}

std::string_view ruleOf(const SegmentMap& map, const NextDeletion& deletion) {
  if (deletion.forecast.state != DeletionState::never) return deletion.forecast.isBySize ? "size" : "time";
  if (deletion.isLocal || map.start >= map.end) return "none";
  if (!map.settings.retentionPolicy.empty()) return "policy";
  return map.settings.cleanup.compacts ? "compaction" : "none";
}

std::string whyNothingIsDeleted(const SegmentMap& map, const NextDeletion& deletion, const std::string& partition) {
  if (deletion.isLocal) {
    const bool isLimited = deletion.rules.ms >= 0 || deletion.rules.bytes >= 0;
    return fmt::format("{} has no local {}.", partition, isLimited ? "records to delete" : "retention limit");
  }
  if (map.start >= map.end) return fmt::format("{} has no records to delete.", partition);
  if (!map.settings.retentionPolicy.empty())
    return fmt::format("Only the retention.policy {} deletes records of {}.", quoteShort(map.settings.retentionPolicy),
                       partition);
  if (map.settings.cleanup.compacts)
    return fmt::format("Only compaction removes records of {}, and it keeps the newest value of each key.", partition);
  return fmt::format("Nothing of {} is deleted, because {}.", partition,
                     map.settings.cleanup.deletes ? "retention.ms and retention.bytes are unlimited"
                                                  : "cleanup.policy does not include delete");
}

std::string whenDeleted(const SegmentMap& map, const NextDeletion& deletion) {
  const RetentionForecast& forecast = deletion.forecast;
  const std::string_view holder = holderOf(map, deletion);
  if (holder == "upload") return "once they are in tiered storage";
  if (holder == "replication") return "once all in-sync replicas have them";
  if (holder == "policy")
    return fmt::format("once the retention.policy {} releases them", quoteShort(map.settings.retentionPolicy));
  if (forecast.state == DeletionState::due) return "at its next check";
  const WallMs now = deletion.rules.now;
  const std::string wait = humanDuration(saturatingSub(forecast.at.value_or(now).value(), now.value()));
  if (!forecast.isBySize) return "in " + wait;
  const std::string growth = fmt::format("when {} more follow their segment", humanBytes(*forecast.bytesUntil));
  return forecast.at ? fmt::format("{}, in about {}", growth, wait) : growth;
}

std::string deletionSentence(const SegmentMap& map, const NextDeletion& deletion) {
  const RetentionForecast& forecast = deletion.forecast;
  const std::string partition = fmt::format("{}:{}", map.name.topic, map.name.partition);
  if (forecast.state == DeletionState::never) return whyNothingIsDeleted(map, deletion, partition);
  const std::string limit =
      forecast.isBySize ? "bytes is " + humanBytes(deletion.rules.bytes) : "ms is " + humanDuration(deletion.rules.ms);
  return fmt::format("Retention deletes {}the offsets {} to {} of {} ({}) {}, because {}retention.{}.",
                     deletion.isLocal ? "the local copy of " : "", forecast.offsets.first, forecast.offsets.end - 1,
                     partition, humanBytes(forecast.bytes), whenDeleted(map, deletion),
                     deletion.isLocal ? "local." : "", limit);
}

}  // namespace

kj::Promise<Result<SegmentMap>> mapSegments(admin::Context& context, TopicIdPartition id) {
  const uint32_t owner = context.shardOf(id);
  return context.shard().call(owner, [&partitions = context.partitionsOf(owner), tiering = context.tieringOf(owner),
                                      id](Shard& there) { return mapOnShard(there, partitions, tiering, id); });
}

Json segmentJson(const SegmentMap& map, const MappedSegment& segment) {
  const storage::SegmentInfo& info = segment.info;
  Json deletedNext;
  if (map.local && segment.isLocal && deletes(*map.local, info)) deletedNext = "local_copy";
  if (deletedNext.is_null() && deletes(map.total, info)) deletedNext = "records";
  const std::string file = storage::filePath(fmt::to_string(map.name), info.base, storage::kLogSuffix);
  return {{"start_offset", info.base.value()},
          {"end_offset", info.end.value()},
          {"bytes", info.bytes},
          {"place", !segment.isLocal   ? "remote"
                    : segment.isRemote ? "both"
                                       : "local"},
          {"file", segment.isLocal ? Json(file) : Json()},
          {"active", info.isActive},
          {"compacted", segment.isCompacted},
          {"damaged", segment.isDamaged},
          {"first_append_ms", timeOrNull(info.firstAppend)},
          {"max_timestamp_ms", timeOrNull(info.maxTimestamp)},
          {"expires_ms", info.bytes > 0 ? timeOrNull(expiryOf(info.ageFrom, map.total.rules.ms)) : Json()},
          {"deleted_next", deletedNext}};
}

Json deletionJson(const SegmentMap& map, const NextDeletion& deletion) {
  constexpr std::string_view kStates[] = {"due", "held", "scheduled", "never"};
  const RetentionForecast& forecast = deletion.forecast;
  const std::string_view holder = holderOf(map, deletion);
  return {{"state", kStates[static_cast<size_t>(forecast.state)]},
          {"rule", ruleOf(map, deletion)},
          {"held_by", holder.empty() ? Json() : Json(holder)},
          {"start_offset", forecast.offsets.first.value()},
          {"end_offset", forecast.offsets.end.value()},
          {"bytes", forecast.bytes},
          {"at_ms", timeOrNull(forecast.at)},
          {"bytes_until", orNull(forecast.bytesUntil)},
          {"limit_ms", limitOrNull(deletion.rules.ms)},
          {"limit_bytes", limitOrNull(deletion.rules.bytes)},
          {"summary", deletionSentence(map, deletion)}};
}

}  // namespace mq::api
