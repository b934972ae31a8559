#include "api/groups/offset_reset.h"

#include <array>
#include <set>

#include "admin/lookup.h"
#include "api/partition_offsets.h"
#include "api/topic_lookup.h"
#include "base/saturating.h"

namespace mq::api {
namespace {

using ResetPartitions = std::vector<TopicPartition>;  // sorted

Result<void> checkResetArguments(const Call& call) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kValues = {
      {{"offset", "offset"}, {"time", "time_ms"}, {"shift", "shift"}}};
  for (const auto& [position, argument] : kValues) {
    const bool isNeeded = call.text("to") == position;
    if (isNeeded && !call.has(argument))
      return failure(Error::invalidRequest, "to={} needs the field '{}'.", position, argument);
    if (!isNeeded && call.has(argument))
      return failure(Error::invalidRequest, "The field '{}' needs to={}.", argument, position);
  }
  if (call.has("partitions") && !call.has("topic"))
    return failure(Error::invalidRequest, "The field 'partitions' needs the field 'topic'.");
  return {};
}

Result<ResetPartitions> partitionsToReset(Call& call, const GroupOffsets& committed) {
  ResetPartitions chosen;
  if (!call.has("topic")) {
    for (const auto& entry : committed) chosen.push_back(entry.first);
    if (chosen.empty())
      return failure(Error::invalidRequest, "The group has no committed offsets. Name a topic in the field 'topic'.");
    return chosen;
  }
  const std::string& name = call.text("topic");
  const auto topic = admin::findTopic(call.context, call.principal, admin::Operation::read, name);
  if (topic.errorCode() == Error::unknownTopicOrPartition) return unknownTopic(name);
  if (!topic) return topic.failure();
  const int32_t count = (*topic)->partitionCount();
  const auto named = call.has("partitions") ? call.at("partitions").get<std::set<int32_t>>() : std::set<int32_t>();
  if (!named.empty() && *named.rbegin() >= count) return unknownPartition(**topic, *named.rbegin());
  for (int32_t index = 0; index < count; ++index)
    if (named.empty() || named.contains(index)) chosen.push_back({name, index});
  return chosen;
}

Failure leaderSilent(const TopicPartition& partition) {
  return failure(Error::leaderNotAvailable,
                 "The partition {}:{} has no leader, or its leader did not answer. Nothing was changed.",
                 partition.topic, partition.partition);
}

// The first offset at or after time_ms for the partitions of these topics, or their end.
Co<Result<std::map<TopicPartition, int64_t>>> offsetsAtTime(Call& call, std::set<std::string> topics) {
  std::map<TopicPartition, int64_t> found;
  for (const std::string& topic : topics) {
    Json arguments = Json::object();
    arguments["topic"] = topic;
    arguments["time_ms"] = call.integer("time_ms");
    arguments["limit"] = 1000;
    for (bool hasMore = true; hasMore;) {
      const Result<Json> page = co_await call.ask("topics.offsets", arguments);
      if (!page) co_return page.failure();
      for (const Json& item : page->at("items")) {
        if (const Json& offset = item.at("offset"); !offset.is_null())
          found[{topic, item.at("partition").get<int32_t>()}] = offset.get<int64_t>();
      }
      arguments["after"] = page->at("next");
      hasMore = !page->at("next").is_null();
    }
  }
  co_return std::move(found);
}

// Before it is limited to the partition's range.
Result<int64_t> resetTarget(const Call& call, const TopicPartition& partition, const GroupOffsets& committed,
                            const std::map<TopicPartition, int64_t>& atTime) {
  const std::string& to = call.text("to");
  if (to == "earliest") return 0;
  if (to == "latest") return INT64_MAX;
  if (to == "offset") return call.integer("offset");
  if (to == "time") return atTime.contains(partition) ? Result<int64_t>(atTime.at(partition)) : leaderSilent(partition);
  if (!committed.contains(partition))
    return failure(Error::invalidRequest,
                   "The group has no offset to shift for {}:{}. Name the others in the field 'partitions'.",
                   partition.topic, partition.partition);
  return saturatingAdd(committed.at(partition).offset, call.integer("shift"));
}

}  // namespace

GroupOffsets offsetsOf(const coordinator::GroupSummary& group) {
  GroupOffsets offsets;
  for (const auto& [topic, positions] : group.offsets)
    for (const coordinator::GroupPosition& position : positions)
      offsets[{topic, position.partition}].offset = position.offset.value();
  return offsets;
}

Co<Result<GroupOffsets>> planReset(Call& call, const GroupOffsets& committed) {
  if (auto checked = checkResetArguments(call); !checked) co_return checked.failure();
  const Result<ResetPartitions> partitions = partitionsToReset(call, committed);
  if (!partitions) co_return partitions.failure();
  std::set<std::string> topics;
  for (const TopicPartition& partition : *partitions) topics.insert(partition.topic);
  for (const std::string& topic : topics) {
    if (auto allowed = call.context.authorize(call.principal, security::onTopic(admin::Operation::read, topic));
        !allowed)
      co_return allowed.failure();
  }
  Result<std::map<TopicPartition, int64_t>> atTime;
  if (call.has("time_ms")) atTime = co_await offsetsAtTime(call, std::move(topics));
  if (!atTime) co_return atTime.failure();
  const GatheredOffsets ranges = co_await gatherOffsets(call.service, *partitions);

  GroupOffsets wanted;
  for (size_t i = 0; i < partitions->size(); ++i) {
    const TopicPartition& partition = (*partitions)[i];
    const std::optional<PartitionOffsets>& range = ranges.partitions[i];
    if (!range) co_return leaderSilent(partition);
    const Result<int64_t> target = resetTarget(call, partition, committed, *atTime);
    if (!target) co_return target.failure();
    wanted[partition].offset = std::min(std::max(*target, range->start), range->highWatermark);
  }
  co_return std::move(wanted);
}

}  // namespace mq::api
