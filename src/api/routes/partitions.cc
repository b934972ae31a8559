// The partitions of a topic: their replicas and offsets, the offsets of a time, and trimming.
#include "admin/partitions.h"

#include <map>
#include <numeric>

#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/partition_offsets.h"
#include "api/previewed.h"
#include "api/routes/deleted.h"
#include "api/routes/partitions.h"
#include "api/routes/tables.h"
#include "api/sorted_page.h"
#include "api/topic_lookup.h"
#include "config/topic_settings.h"
#include "metadata/image.h"

namespace mq::api {
namespace {

constexpr std::string_view kFindTimeRoute = "partitions.leader-find-time";
constexpr std::string_view kEpochEndRoute = "partitions.leader-epoch-end";
constexpr std::string_view kTrimRoute = "partitions.leader-trim";
constexpr Duration kLeaderWorkWithin = 10s;  // a search in tiered storage, or a deletion on all replicas

std::vector<int32_t> indexesOf(const metadata::Topic& topic) {
  std::vector<int32_t> indexes(topic.partitions.size());
  std::iota(indexes.begin(), indexes.end(), 0);
  return indexes;
}

std::vector<int32_t> pageOfIndexes(const Call& call, const metadata::Topic& topic, Json& result) {
  const std::vector<int32_t> all = indexesOf(topic);
  const auto page = pageOf(call, all, numberKey, result);
  return {page.begin(), page.end()};
}

Co<GatheredOffsets> offsetsInTopic(Call& call, const metadata::Topic& topic, const std::vector<int32_t>& indexes) {
  std::vector<TopicPartition> names;
  names.reserve(indexes.size());
  for (const int32_t index : indexes) names.push_back({topic.name, index});
  return gatherOffsets(call.service, std::move(names));
}

// --- replicas and offsets

Json partitionRow(const metadata::Topic& topic, int32_t index, const std::optional<PartitionOffsets>& offsets,
                  bool mayShowBytes) {
  const metadata::Partition& partition = *topic.partition(index);
  Json row = Json::object();
  row["partition"] = index;
  row["leader"] = nodeOrNull(partition.leader);
  row["epoch"] = partition.leaderEpoch.value();
  row["replicas"] = nodeList(partition.replicas);
  row["in_sync"] = nodeList(partition.isr);
  row["eligible"] = nodeList(partition.eligibleLeaders);
  row["adding"] = nodeList(partition.adding);
  row["removing"] = nodeList(partition.removing);
  row["start"] = offsets ? Json(offsets->start) : Json();
  row["last_stable"] = offsets ? Json(offsets->lastStable) : Json();
  row["end"] = offsets ? Json(offsets->highWatermark) : Json();
  row["records"] = offsets ? Json(offsets->highWatermark - offsets->start) : Json();
  row["bytes"] = offsets && mayShowBytes ? Json(offsets->bytes) : Json();
  return row;
}

Reply getPartitions(Call& call) {
  const auto topic = describableTopic(call, call.text("topic"));
  if (!topic) co_return topic.failure();
  Json result = Json::object();
  const std::vector<int32_t> page = pageOfIndexes(call, **topic, result);
  const GatheredOffsets gathered = co_await offsetsInTopic(call, **topic, page);
  const bool mayShowBytes = isAllowedOnCluster(call, admin::Operation::describe);
  for (size_t i = 0; i < page.size(); ++i)
    result["items"].push_back(partitionRow(**topic, page[i], gathered.partitions[i], mayShowBytes));
  result["unavailable_brokers"] = nodeList(gathered.unavailableBrokers);
  co_return std::move(result);
}

Reply getPartition(Call& call) {
  const auto topic = describableTopic(call, call.text("topic"));
  if (!topic) co_return topic.failure();
  const int32_t index = call.integer32("partition");
  if ((*topic)->partition(index) == nullptr) co_return unknownPartition(**topic, index);
  const std::vector<int32_t> indexes(1, index);
  const GatheredOffsets gathered = co_await offsetsInTopic(call, **topic, indexes);
  co_return partitionRow(**topic, index, gathered.partitions[0], isAllowedOnCluster(call, admin::Operation::describe));
}

// --- work at the leaders
//
// The arguments of the internal routes are `topic`, `topic_id` and `partitions`, a list of [partition, time, epoch or
// offset]. Their result is `partitions`, with an object for each: what was found, or `error` and `message`.

using PartitionValues = std::map<int32_t, int64_t>;

template <class T, class ToJson>
Json leaderReply(const std::vector<Result<T>>& results, ToJson toJson) {
  Json reply = Json::object();
  Json& rows = reply["partitions"] = Json::array();
  for (const Result<T>& result : results) {
    Json& row = rows.emplace_back(Json::object());
    if (result) {
      toJson(*result, row);
      continue;
    }
    row["error"] = static_cast<int16_t>(result.errorCode());
    row["message"] = result.failure().message;
  }
  return reply;
}

Reply findTimeAtLeader(Call& call) {
  std::vector<admin::OffsetQuery> queries;
  for (const auto& [index, time] : call.at("partitions").get<PartitionValues>())
    queries.push_back({.partition = index, .timestamp = time});
  const auto found = co_await admin::findOffsets(call.context, call.principal, call.text("topic"), std::move(queries),
                                                 static_cast<int32_t>(kLeaderWorkWithin / 1ms));
  co_return leaderReply(found, [](const replica::FoundOffset& record, Json& row) {
    row["offset"] = record.offset.value();
    row["timestamp_ms"] = record.timestamp.value();
  });
}

Reply findEpochEndAtLeader(Call& call) {
  auto epochs = call.at("partitions").get<std::map<int32_t, int32_t>>();
  const auto ends = co_await admin::findEpochEnds(call.context, call.principal, call.text("topic"), std::move(epochs));
  co_return leaderReply(ends, [](const replica::Partition::EpochEnd& end, Json& row) {
    row["epoch"] = end.epoch.value();
    row["offset"] = end.end.value();
  });
}

Reply trimAtLeader(Call& call) {
  if (auto same = checkTopicId(call); !same) co_return same.failure();
  std::vector<admin::RecordDeletion> deletions;
  for (const auto& [index, before] : call.at("partitions").get<PartitionValues>())
    deletions.push_back({index, Offset(before)});
  const auto starts = co_await admin::deleteRecords(call.context, call.principal, call.text("topic"),
                                                    std::move(deletions), kLeaderWorkWithin);
  co_return leaderReply(starts, [](Offset start, Json& row) { row["start"] = start.value(); });
}

struct LeaderAnswers {
  std::map<int32_t, Result<Json>> partitions;
  std::vector<NodeId> unavailableBrokers;
};

Result<Json> answerAt(const Result<Json>& reply, size_t position) {
  if (!reply) return reply.failure();
  const Json& row = reply->at("partitions").at(position);
  if (!row.contains("error")) return row;
  const auto error = static_cast<Error>(row.at("error").get<int16_t>());
  const auto& message = row.at("message").get_ref<const std::string&>();
  return Failure(error, message.empty() ? std::string(meaningOf(error)) : message);
}

// One call for each leader. Every partition of `values` must have one.
Co<LeaderAnswers> askLeaders(Call& call, std::string_view route, metadata::TopicRef topic, PartitionValues values) {
  std::map<NodeId, PartitionValues> byLeader;
  for (const auto& [index, value] : values) byLeader[topic->partition(index)->leader][index] = value;
  std::vector<kj::Promise<Result<Json>>> pending;
  pending.reserve(byLeader.size());
  for (const auto& [leader, led] : byLeader) {
    Json arguments = Json::object();
    arguments["topic"] = topic->name;
    arguments["topic_id"] = topic->id.toString();
    arguments["partitions"] = led;
    pending.push_back(call.askBroker(leader, route, std::move(arguments), kLeaderWorkWithin + kBrokerTimeout));
  }
  LeaderAnswers answers;
  auto next = pending.begin();
  for (const auto& asked : byLeader) {
    const Result<Json> reply = co_await *next++;
    if (!reply) answers.unavailableBrokers.push_back(asked.first);
    size_t position = 0;
    for (const auto& led : asked.second) answers.partitions.emplace(led.first, answerAt(reply, position++));
  }
  co_return std::move(answers);
}

// --- the offsets of a time

// The ends are gathered before the search, so a record that arrives in between is at or after the offset.
Reply getOffsetsOfTime(Call& call) {
  const auto topic = describableTopic(call, call.text("topic"));
  if (!topic) co_return topic.failure();
  Json result = Json::object();
  const std::vector<int32_t> page = pageOfIndexes(call, **topic, result);
  const GatheredOffsets gathered = co_await offsetsInTopic(call, **topic, page);
  PartitionValues times;
  for (size_t i = 0; i < page.size(); ++i)
    if (gathered.partitions[i]) times[page[i]] = call.integer("time_ms");
  LeaderAnswers answers = co_await askLeaders(call, kFindTimeRoute, *topic, times);

  for (size_t i = 0; i < page.size(); ++i) {
    Result<Json> found = failure(Error::leaderNotAvailable, "No leader reported the partition's offsets.");
    if (gathered.partitions[i]) found = answers.partitions.at(page[i]);
    if (found && found->at("offset") < 0)
      *found = {{"offset", gathered.partitions[i]->highWatermark}, {"timestamp_ms", nullptr}};
    Json& row = result["items"].emplace_back(found.value_or(Json{{"offset", nullptr}, {"timestamp_ms", nullptr}}));
    row["partition"] = page[i];
    row["problem"] = found ? Json() : Json(found.failure().message);
  }
  std::vector<NodeId>& unavailable = answers.unavailableBrokers;
  unavailable.insert(unavailable.end(), gathered.unavailableBrokers.begin(), gathered.unavailableBrokers.end());
  result["unavailable_brokers"] = nodeList(unavailable);
  co_return std::move(result);
}

// --- trimming

Co<Result<admin::Trim>> planTrimToPoint(Call& call, metadata::TopicRef topic, bool isCompactOnly) {
  admin::OffsetPoint point;
  if (call.has("before_offset")) point = {admin::OffsetPoint::Kind::absolute, call.integer("before_offset")};
  if (call.has("before_ms")) point = {admin::OffsetPoint::Kind::time, call.integer("before_ms")};
  if (call.has("keep_records")) point = {admin::OffsetPoint::Kind::fromEnd, call.integer("keep_records")};
  const auto chosen = askedPartitions(call, *topic);
  if (!chosen) co_return chosen.failure();
  const admin::LogRanges ranges = co_await gatherRanges(call, *chosen, point);
  co_return admin::planTrim(ranges, isCompactOnly, point);
}

Co<Result<admin::Trim>> planTrimToOffsets(Call& call, metadata::TopicRef topic, bool isCompactOnly) {
  if (call.has("partitions")) co_return failure(Error::invalidRequest, "Give either 'partitions' or 'before_offsets'.");
  PartitionValues starts;
  std::vector<TopicPartition> names;
  for (const Json& row : call.at("before_offsets")) {
    const auto index = row.at("partition").get<int32_t>();
    if (topic->partition(index) == nullptr) co_return unknownPartition(*topic, index);
    if (!starts.emplace(index, row.at("offset").get<int64_t>()).second)
      co_return failure(Error::invalidRequest, "Partition {} is listed twice.", index);
    names.push_back({topic->name, index});
  }
  const admin::LogRanges ranges = co_await gatherRanges(call, std::move(names), admin::OffsetPoint());
  admin::Trim plan;
  for (const auto& [name, range] : ranges) {
    const admin::OffsetPoint point{admin::OffsetPoint::Kind::absolute, starts.at(name.partition)};
    auto part = admin::planTrim(admin::LogRanges{{name, range}}, isCompactOnly, point);
    if (!part || !part->policy || ranges.size() == 1) co_return std::move(part);
    if (part->isDamaged) co_return failure(Error::kafkaStorageError, "{} is damaged. Trim it on its own.", name);
    plan.partitions.merge(part->partitions);
    plan.records += part->records;
  }
  co_return std::move(plan);
}

Reply postTrim(Call& call) {
  const std::string& name = call.text("topic");
  const auto topic = admin::findTopic(call.context, call.principal, admin::Operation::delete_, name);
  if (topic.errorCode() == Error::unknownTopicOrPartition) co_return unknownTopic(name);
  if (!topic) co_return topic.failure();
  if (auto same = checkTopicId(call); !same) co_return same.failure();
  if (call.has("before_offset") + call.has("before_ms") + call.has("keep_records") + call.has("before_offsets") != 1)
    co_return failure(Error::invalidRequest,
                      "Give exactly one of 'before_offset', 'before_ms', 'keep_records' and 'before_offsets'.");
  const auto settings =
      config::resolveTopic(call.context.settings().topicDefaults, *call.context.image().topicConfigs(name));
  const auto planTrim = call.has("before_offsets") ? planTrimToOffsets : planTrimToPoint;
  auto plan = co_await planTrim(call, *topic, !settings.cleanup.deletes && !settings.remoteStorage);
  if (!plan) co_return plan.failure();
  if (!plan->policy) co_return plan->policy.failure();

  PartitionValues moved;
  for (const auto& [index, starts] : plan->partitions)
    if (!call.isDryRun() && (plan->isDamaged || starts.after > starts.before)) moved[index] = starts.after;
  const LeaderAnswers answers = co_await askLeaders(call, kTrimRoute, *topic, std::move(moved));
  for (const auto& [index, answer] : answers.partitions) {
    if (!answer)
      co_return failure(answer.errorCode(), "Some partitions may have been trimmed, but {}:{} failed: {}", name, index,
                        answer.failure().message);
    answer->at("start").get_to(plan->partitions.at(index).after);
  }
  Json result = {{"records", plan->records}, {"dry_run", call.isDryRun()}};
  result["restorable_ms"] = plan->isDamaged ? 0 : restoreWindowOf(call.context, topic->get()).ms;
  for (const auto& [index, starts] : plan->partitions)
    result["partitions"].push_back({{"partition", index}, {"old_start", starts.before}, {"new_start", starts.after}});
  co_return std::move(result);
}

// --- the table

constexpr Field kIndexResult = field("partition", integer(0), "The number of the partition.");
constexpr Field kPartitionRow[] = {
    kIndexResult,
    field("leader", integer(0).orNull(), "The broker that leads; null while the partition is offline."),
    field("epoch", integer(), "The leader epoch, which grows with each new leader."),
    field("replicas", listOf(integer()), "The brokers that hold a replica. The first is the preferred leader."),
    field("in_sync", listOf(integer()), "The in-sync replicas."),
    field("eligible", listOf(integer()), "The replicas that are out of sync but hold all committed records."),
    field("adding", listOf(integer()), "The replicas that a reassignment adds."),
    field("removing", listOf(integer()), "The replicas that a reassignment removes."),
    field("start", integer().orNull(), "The first offset. All offsets are null if no leader reported them."),
    field("last_stable", integer().orNull(), "The end for read_committed consumers."),
    field("end", integer().orNull(), "The high watermark: the offset after the last committed record."),
    field("records", integer().orNull(), "The end minus the start."),
    field("bytes", integer(0).orNull(), "The size of the leader's local log. Needs Describe on the cluster."),
};
constexpr Field kPartitionListArguments[] = {kTopicArgument, sortArgument("partition|leader|start|end|records|bytes"),
                                             kDescendingArgument, kLimitArgument, kAfterArgument};
constexpr Field kPartitionListResult[] = {
    field("items", listOf(object("Partition", kPartitionRow)), "The partitions, by number."), kTotalResult, kNextResult,
    kUnavailableResult};
constexpr Field kOnePartitionArguments[] = {kTopicArgument, kPartitionArgument};

constexpr Field kTimedOffsetRow[] = {
    kIndexResult,
    field("offset", integer().orNull(), "The first record at or after the time, or the end if there is none."),
    field("timestamp_ms", integer().orNull(), "The timestamp of that record; null at the end."),
    field("problem", text().orNull(), "Why the offset is null."),
};
constexpr Field kTimedOffsetArguments[] = {kTopicArgument,
                                           field("time_ms", integer(0), "The time, in milliseconds since the epoch."),
                                           kLimitArgument, kAfterArgument};
constexpr Field kTimedOffsetResult[] = {field("items", listOf(object(kTimedOffsetRow)), "The partitions, by number."),
                                        kTotalResult, kNextResult, kUnavailableResult};

constexpr Field kNewStart[] = {kPartitionArgument, field("offset", integer(0), "The first offset to keep.")};
constexpr Field kTrimArguments[] = {
    kTopicArgument,
    optional("partitions", listOf(integer(0, INT32_MAX), 1, 10'000), "The partitions to trim. The default is all."),
    optional("before_offset", integer(0), "The first offset to keep. Give this field or one of the next three."),
    optional("before_ms", integer(0), "Keep the first record at or after this time, and all that follow it."),
    optional("keep_records", integer(0), "Keep this many offsets at the end of each partition; 0 empties them."),
    optional("before_offsets", listOf(object(kNewStart), 1),
             "An offset for each partition to trim, such as the `new_start` of a dry run."),
    kTopicIdArgument,
    kDryRunArgument,
};
constexpr Field kTrimmedRow[] = {kIndexResult,
                                 field("old_start", integer(), "The first offset before; -1 for a damaged log."),
                                 field("new_start", integer(), "The first offset afterwards.")};
constexpr Field kTrimResult[] = {field("partitions", listOf(object(kTrimmedRow)), "The partitions, by number."),
                                 field("records", integer(0), "How many offsets were deleted in all."),
                                 kRestorableResult, kDryRunResult};

constexpr Route kPartitionRoutes[] = {
    {.name = "topics.partitions",
     .path = "/topics/{topic}/partitions",
     .summary = "List the partitions of a topic with their replicas and offsets.",
     .needs = "Describe on the topic",
     .arguments = kPartitionListArguments,
     .result = kPartitionListResult,
     .handle = getPartitions},
    {.name = "topics.partition",
     .path = "/topics/{topic}/partitions/{partition}",
     .summary = "Show the replicas and offsets of one partition.",
     .needs = "Describe on the topic",
     .arguments = kOnePartitionArguments,
     .result = kPartitionRow,
     .handle = getPartition},
    {.name = "topics.offsets",
     .path = "/topics/{topic}/offsets",
     .summary = "Find the offset of a time in each partition.",
     .needs = "Describe on the topic",
     .arguments = kTimedOffsetArguments,
     .result = kTimedOffsetResult,
     .handle = getOffsetsOfTime},
    {.name = "topics.trim",
     .method = Method::post,
     .path = "/topics/{topic}/trim",
     .summary = "Delete the oldest records of a topic, or all of them.",
     .needs = "Delete on the topic",
     .admit = needsAccess<Operation::delete_, ResourceType::topic>,
     .arguments = kTrimArguments,
     .result = kTrimResult,
     .handle = postTrim},
    {.name = kFindTimeRoute, .handle = findTimeAtLeader},
    {.name = kEpochEndRoute, .handle = findEpochEndAtLeader},
    {.name = kTrimRoute, .method = Method::post, .handle = trimAtLeader},
};

}  // namespace

Result<std::vector<TopicPartition>> askedPartitions(const Call& call, const metadata::Topic& topic) {
  std::vector<TopicPartition> names;
  for (const int32_t index :
       call.has("partitions") ? call.at("partitions").get<std::vector<int32_t>>() : indexesOf(topic)) {
    if (topic.partition(index) == nullptr) return unknownPartition(topic, index);
    names.push_back({topic.name, index});
  }
  return names;
}

Co<admin::LogRanges> gatherRanges(Call& call, std::vector<TopicPartition> names, admin::OffsetPoint point) {
  const metadata::ImageRef image = call.context.feed().image();
  const GatheredOffsets gathered = co_await gatherOffsets(call.service, names, kLeaderWorkWithin);
  admin::LogRanges ranges;
  std::map<std::string, PartitionValues> searches;
  for (size_t i = 0; i < names.size(); ++i) {
    const auto& [topic, index] = names[i];
    Result<admin::LogRange>& range = ranges[names[i]] = Error::leaderNotAvailable;
    const metadata::Partition* state = image->topic(topic) ? image->topic(topic)->partition(index) : nullptr;
    if (state == nullptr || state->leader == kNoNode ||
        std::ranges::count(gathered.unavailableBrokers, state->leader) > 0)
      continue;
    if (const auto& offsets = gathered.partitions[i]) range = admin::LogRange{offsets->start, offsets->highWatermark};
    // The search for the start (-2) tells why a leader has no offsets.
    if (!range || point.kind == admin::OffsetPoint::Kind::time) searches[topic][index] = range ? point.value : -2;
  }
  for (const auto& search : searches) {
    const LeaderAnswers answers = co_await askLeaders(call, kFindTimeRoute, image->topic(search.first), search.second);
    for (const auto& [index, answer] : answers.partitions) {
      Result<admin::LogRange>& range = ranges.at({search.first, index});
      if (!answer) range = answer.failure();
      if (range) answer->at("offset").get_to(range->atTime);
    }
  }
  co_return ranges;
}

Co<std::map<TopicPartition, admin::EpochEnd>> gatherEpochEnds(Call& call, std::map<TopicPartition, int32_t> epochs) {
  const metadata::ImageRef image = call.context.feed().image();
  std::map<std::string, PartitionValues> byTopic;
  for (const auto& [name, epoch] : epochs) {
    const metadata::TopicRef topic = image->topic(name.topic);
    const metadata::Partition* state = topic ? topic->partition(name.partition) : nullptr;
    if (state != nullptr && state->leader != kNoNode) byTopic[name.topic][name.partition] = epoch;
  }
  std::map<TopicPartition, admin::EpochEnd> ends;
  for (const auto& asked : byTopic) {
    const LeaderAnswers answers = co_await askLeaders(call, kEpochEndRoute, image->topic(asked.first), asked.second);
    for (const auto& [index, answer] : answers.partitions)
      if (answer)
        ends[{asked.first, index}] = {answer->at("epoch").get<int32_t>(), answer->at("offset").get<int64_t>()};
  }
  co_return ends;
}

std::span<const Route> partitionRoutes() { return kPartitionRoutes; }

}  // namespace mq::api
