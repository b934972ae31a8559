#include "coordinator/group_offsets.h"

#include <numeric>

#include "coordinator/group_coordinator.h"

namespace mq::coordinator {

kj::Promise<Result<GroupOffsets>> groupOffsetsHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                                   const metadata::Image& image, const GroupOffsetsRequest& request) {
  const metadata::TopicRef offsetsTopic = image.topic(kOffsetsTopic), topic = image.topic(request.topic);
  if (offsetsTopic == nullptr) return Result<GroupOffsets>(Error::notCoordinator);
  if (topic == nullptr) return Result<GroupOffsets>(Error::unknownTopicId);

  std::vector<int32_t> partitions(topic->partitionCount());
  std::iota(partitions.begin(), partitions.end(), 0);
  Groups::FetchGroup fetch;
  fetch.groupId = request.group;
  fetch.topics.emplace().push_back({.name = topic->name, .partitionIndexes = std::move(partitions)});
  auto step = [fetch = std::move(fetch), id = request.topic](Groups& groups, const Now& now,
                                                             Answer<Groups::FetchedGroup> answer, Effects& effects) {
    // Offsets are stored by topic name, and the coordinator's shard may know another topic of that name.
    if (now.image.topic(id) == nullptr) {
      Groups::FetchedGroup unknown;
      unknown.errorCode = Error::unknownTopicId;
      return effects.answer(std::move(answer), std::move(unknown));
    }
    groups.fetchPositions(fetch, now, std::move(answer), effects);
  };

  const int32_t index = partitionOf(request.group, offsetsTopic->partitionCount());
  const uint32_t owner = shards[from.index()].partitions->shardOf({offsetsTopic->id, index});
  auto fetched = from.call(owner, [there = shards[owner].groups, index, step = std::move(step)]() mutable {
    return there->ask<Groups::FetchedGroup>(index, std::move(step));
  });
  return fetched.then([](Result<Groups::FetchedGroup>&& group) -> Result<GroupOffsets> {
    if (!group) return group.failure();
    if (group->errorCode != Error::none) return group->errorCode;
    GroupOffsets offsets;
    for (const auto& partition : group->topics.front().partitions)
      offsets.push_back({Offset(partition.committedOffset), LeaderEpoch(partition.committedLeaderEpoch)});
    return offsets;
  });
}

kj::Promise<Result<GroupOffsets>> groupOffsets(Shard& from, const CoordinatorNode& node, const metadata::Image& image,
                                               const GroupOffsetsRequest& request) {
  const metadata::TopicRef offsetsTopic = image.topic(kOffsetsTopic);
  if (offsetsTopic == nullptr) return Result<GroupOffsets>(GroupOffsets());  // no group has committed yet
  const NodeId leader = offsetsTopic->partition(partitionOf(request.group, offsetsTopic->partitionCount()))->leader;
  if (leader == kNoNode) return Result<GroupOffsets>(Error::coordinatorNotAvailable);
  if (leader == node.id || node.others == nullptr) return groupOffsetsHere(from, node.shards, image, request);
  return from.call(0, [others = node.others, leader, request] { return others->groupOffsets(leader, request, 10s); });
}

std::optional<int32_t> coordinatorPartitionOf(const metadata::Image& image, std::string_view group) {
  const metadata::TopicRef topic = image.topic(kOffsetsTopic);
  if (topic == nullptr) return std::nullopt;
  return partitionOf(group, topic->partitionCount());
}

kj::Promise<Result<ShareStateResults>> shareStatesHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                                       const metadata::Image& image, ShareStateCalls calls) {
  if (calls.empty()) return Result<ShareStateResults>(ShareStateResults());
  const std::optional<int32_t> index = coordinatorPartitionOf(image, calls.front().group);
  if (!index) return Result<ShareStateResults>(Error::notCoordinator);
  const uint32_t owner = shards[from.index()].partitions->shardOf({image.topic(kOffsetsTopic)->id, *index});
  auto perform = [there = shards[owner].groups, index = *index, calls = std::move(calls)] {
    return there->ask<ShareStateResults>(index, [&](Groups& groups, const Now& now, auto answer, Effects& effects) {
      groups.shareStates(calls, now, std::move(answer), effects);
    });
  };
  if (owner == from.index()) return perform();
  return from.call(owner, std::move(perform));
}

kj::Promise<Result<ShareStateResults>> shareStates(Shard& from, const CoordinatorNode& node,
                                                   const metadata::Image& image, ShareStateCalls calls,
                                                   Duration limit) {
  const std::optional<int32_t> index = coordinatorPartitionOf(image, calls.front().group);
  // NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): there is an index only if the topic exists
  const NodeId leader = index ? image.topic(kOffsetsTopic)->partition(*index)->leader : kNoNode;
  if (leader == kNoNode) return Result<ShareStateResults>(Error::coordinatorNotAvailable);
  if (leader == node.id || node.others == nullptr) return shareStatesHere(from, node.shards, image, std::move(calls));
  return from.call(0, [others = node.others, leader, calls = std::move(calls), limit]() mutable {
    return others->shareStates(leader, std::move(calls), limit);
  });
}

}  // namespace mq::coordinator
