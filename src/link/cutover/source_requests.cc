#include "link/cutover/source_requests.h"

#include "base/escape.h"
#include "link/cutover/pending.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"

namespace mq::link {
namespace {

constexpr int32_t kDebuggingReplica = -2;  // ListOffsets returns the log end to it
constexpr CallOptions kOffsetFetchOfOneGroup{.versionMax = 7}, kOffsetCommitByName{.versionMax = 9};

template <class Topic>
Topic& lastTopicEntry(std::vector<Topic>& topics, const std::string& name) {
  if (topics.empty() || topics.back().name != name) topics.emplace_back().name = name;
  return topics.back();
}

Co<Result<OffsetMap>> committedAtSource(Source& source, int32_t coordinator, const GroupPositions& group) {
  wire::OffsetFetchRequest request;
  request.groupId = group.group;
  request.topics.emplace();
  for (const GroupPosition& position : group.positions)
    lastTopicEntry(*request.topics, position.topic).partitionIndexes.push_back(position.partition);
  const auto response = co_await source.call(std::move(request), coordinator, kOffsetFetchOfOneGroup);
  if (!response) co_return response.failure();
  const std::string action = "read the offsets of the group " + quoteShort(group.group);
  if (response->errorCode != Error::none) co_return sourceFailure(action, response->errorCode);
  OffsetMap committed;
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.errorCode != Error::none) co_return sourceFailure(action, partition.errorCode);
      committed[{topic.name, partition.partitionIndex}] = Offset(partition.committedOffset);
    }
  }
  co_return std::move(committed);
}

}  // namespace

Failure sourceFailure(std::string_view action, Error error, const std::optional<std::string>& message) {
  return failure(error, "The source cannot {}: {}.", action,
                 message && !message->empty() ? quoteShort(*message, 300) : std::string(meaningOf(error)));
}

Co<Result<SourceLeaders>> findSourceLeaders(Source& source, std::map<std::string, TopicId> topics) {
  std::vector<std::string> names;
  names.reserve(topics.size());
  for (const auto& topic : topics) names.push_back(topic.first);
  const Result<SourceView> view = co_await source.survey(std::move(names));
  if (!view) co_return view.failure();
  const auto waitFor = [](const Result<void>& check) {
    return failure(kPending, "The command waits: {}.", check.failure().message);
  };
  if (const Result<void> heard = view->checkMajority(); !heard) co_return waitFor(heard);
  const Result<void> isCertain = view->checkUnanimous();
  SourceLeaders leaders;
  for (const auto& topic : view->metadata.topics) {
    const std::string name = topic.name.value_or("");
    const auto expected = topics.find(name);
    if (expected == topics.end() || topic.errorCode == Error::unknownTopicOrPartition) continue;
    if (topic.errorCode != Error::none) co_return sourceFailure("describe the topic " + name, topic.errorCode);
    if (!expected->second.isZero() && topic.topicId != expected->second)
      co_return isCertain ? failure(kRefused, "The source has deleted the topic {} and created it again.", name)
                          : waitFor(isCertain);
    topics.erase(expected);
    for (const auto& partition : topic.partitions) {
      if (partition.leaderId < 0)
        co_return failure(kPending, "{}-{} has no leader at the source.", name, partition.partitionIndex);
      leaders[{name, partition.partitionIndex}] = {partition.leaderId, LeaderEpoch(partition.leaderEpoch)};
    }
  }
  if (!topics.empty())
    co_return isCertain ? failure(kRefused, "The source has no topic {}.", topics.begin()->first) : waitFor(isCertain);
  co_return std::move(leaders);
}

Co<Result<OffsetMap>> listSourceOffsets(Source& source, SourceLeaders leaders, LogEdge edge) {
  std::map<int32_t, wire::ListOffsetsRequest> requests;
  for (const auto& [name, leader] : leaders) {
    // Followers answer this replica id too. The epoch makes a former leader refuse.
    lastTopicEntry(requests[leader.broker].topics, name.topic)
        .partitions.push_back({.partitionIndex = name.partition,
                               .currentLeaderEpoch = leader.epoch.value(),
                               .timestamp = edge == LogEdge::start ? -2 : -1});
  }
  OffsetMap offsets;
  for (auto& request : requests) {
    request.second.replicaId = kDebuggingReplica;
    const auto response = co_await source.call(std::move(request.second), request.first);
    if (!response) co_return response.failure();
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition name{topic.name, partition.partitionIndex};
        if (partition.errorCode != Error::none)
          co_return sourceFailure(fmt::format("list the offsets of {}", name), partition.errorCode);
        if (leaders.contains(name) && partition.offset >= 0) offsets[name] = Offset(partition.offset);
      }
    }
  }
  if (offsets.size() != leaders.size()) co_return failure(kPending, "The source has not listed all offsets.");
  co_return std::move(offsets);
}

Co<Result<void>> commitAtSource(Source& source, GroupPositions group, bool mayRewind) {
  const Result<int32_t> coordinator = co_await source.coordinatorOf(group.group);
  if (!coordinator) co_return coordinator.failure();
  const Result<OffsetMap> committed = co_await committedAtSource(source, *coordinator, group);
  if (!committed) co_return committed.failure();
  wire::OffsetCommitRequest request;
  request.groupId = group.group;
  for (const GroupPosition& position : group.positions) {
    const auto there = committed->find({position.topic, position.partition});
    const Offset before = there != committed->end() ? there->second : Offset(-1);
    const Offset after = mayRewind ? position.offset : std::max(position.offset, std::min(before, position.cap));
    if (after == before) continue;
    lastTopicEntry(request.topics, position.topic)
        .partitions.push_back({.partitionIndex = position.partition,
                               .committedOffset = after.value(),
                               .committedMetadata = position.metadata});
  }
  if (request.topics.empty()) co_return Result<void>();
  const auto response = co_await source.call(std::move(request), *coordinator, kOffsetCommitByName);
  if (!response) co_return response.failure();
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.errorCode == Error::unknownMemberId || partition.errorCode == Error::rebalanceInProgress)
        co_return failure(kPending, "The group {} has members at the source. Stop them.", quoteShort(group.group));
      if (partition.errorCode != Error::none)
        co_return sourceFailure("commit the offsets of the group " + quoteShort(group.group), partition.errorCode);
    }
  }
  co_return Result<void>();
}

}  // namespace mq::link
