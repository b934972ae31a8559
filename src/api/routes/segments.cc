// The map of a partition's segments, and what retention deletes next.
#include <algorithm>

#include "api/common_fields.h"
#include "api/explain/last_runs.h"
#include "api/records/leaders.h"
#include "api/records/segment_map.h"
#include "api/routes/tables.h"

namespace mq::api {
namespace {

Co<Result<SegmentMap>> mapNamedPartition(Call& call, admin::Operation operation) {
  const int32_t partition = call.integer32("partition");
  const Result<metadata::TopicRef> topic = findTopicOf(call, operation, call.text("topic"), partition);
  Result<SegmentMap> map = topic ? Result<SegmentMap>() : topic.failure();
  if (topic) map = co_await mapSegments(call.context, {(*topic)->id, partition});
  // The asking broker has found the partition, so the metadata of this one is behind or ahead.
  if (map.errorCode() == Error::unknownTopicOrPartition)
    co_return Failure(Error::notLeaderOrFollower, map.failure().message);
  co_return std::move(map);
}

Json offsetsJson(NodeId leader, const SegmentMap& map) {
  return {{"leader", leader.value()},
          {"start_offset", map.start.value()},
          {"last_stable_offset", map.lastStable.value()},
          {"high_watermark", map.highWatermark.value()},
          {"end_offset", map.end.value()}};
}

void addRetention(Json& result, const SegmentMap& map) {
  result["retention"] = deletionJson(map, map.total);
  result["local_retention"] = map.local ? deletionJson(map, *map.local) : Json();
}

Reply listSegments(Call& call) {
  const Result<SegmentMap> map = co_await mapNamedPartition(call, admin::Operation::describeConfigs);
  if (!map) co_return map.failure();
  Json result = offsetsJson(call.context.node(), *map);
  addRetention(result, *map);
  const auto keyOf = [](const MappedSegment& segment) { return numberKey(segment.info.base.value()); };
  for (const MappedSegment& segment : pageOf(call, map->segments, keyOf, result))
    result["items"].push_back(segmentJson(*map, segment));
  co_return std::move(result);
}

Reply findSegment(Call& call) {
  const Result<SegmentMap> map = co_await mapNamedPartition(call, admin::Operation::describe);
  if (!map) co_return map.failure();
  const Offset offset(call.integer("offset"));
  const auto found = std::ranges::find_if(map->segments, [&](const MappedSegment& segment) {
    return segment.info.base <= offset && offset < segment.info.end;
  });
  Json result = offsetsJson(call.context.node(), *map);
  result["segment"] = found == map->segments.end() ? Json() : segmentJson(*map, *found);
  co_return std::move(result);
}

Reply forecastDeletions(Call& call) {
  const Result<metadata::TopicRef> topic = topicAtLeader(call, admin::Operation::describeConfigs);
  if (!topic) co_return topic.failure();
  Json result;
  for (const Json& asked : call.at("partitions")) {
    const TopicIdPartition id{(*topic)->id, asked.at("partition").get<int32_t>()};
    const Result<SegmentMap> map = co_await mapSegments(call.context, id);
    Json& item = result["partitions"].emplace_back(map ? Json::object() : failureJson(map.failure()));
    if (!map) continue;
    addRetention(item, *map);
    item["compacted_end"] = map->compactedEnd.value();
    item["tier_problem"] = map->tierProblem;
    item["last_runs"] =
        encoded(monitor::runsOf(id.partition, map->lastRuns, monitor::whyCleanerIsOff(call.context.settings()),
                                call.context.shard().wallNow()));
  }
  co_return std::move(result);
}

constexpr Type kDeletionType = object("Deletion", kDeletionFields);
constexpr Field kSegmentsArguments[] = {kTopicArgument, kPartitionArgument, kLimitArgument, kAfterArgument};
constexpr Field kSegmentsResult[] = {
    field("items", listOf(object("Segment", kSegmentFields)), "The segments, oldest first."),
    kTotalResult,
    kNextResult,
    field("leader", integer(0), "The broker whose segments these are. Those of a follower may end elsewhere."),
    field("start_offset", integer(0), "The log start offset."),
    field("last_stable_offset", integer(0), "Where the records of the oldest open transaction begin."),
    field("high_watermark", integer(0), "The end of the records that all in-sync replicas have."),
    field("end_offset", integer(0), "The end of the leader's log."),
    field("retention", kDeletionType, "The records that are deleted next."),
    field("local_retention", kDeletionType.orNull(), "The local copies that are deleted next, in a tiered topic."),
};

constexpr Route kSegmentRoutes[] = {
    {.name = "records.segments",
     .path = "/topics/{topic}/partitions/{partition}/segments",
     .summary = "List the local and tiered segments of a partition, and show what retention deletes next.",
     .needs = "Describe and DescribeConfigs on the topic",
     .arguments = kSegmentsArguments,
     .result = kSegmentsResult,
     .place = RunsAt::leader,
     .handle = listSegments},
    {.name = kFindSegmentRoute, .place = RunsAt::leader, .handle = findSegment},
    {.name = kRetentionRoute, .handle = forecastDeletions},
};

}  // namespace

std::span<const Route> segmentRoutes() { return kSegmentRoutes; }

}  // namespace mq::api
