// Groups::recordOffsets, for the two files that commit offsets.
#pragma once
#include "coordinator/groups.h"
#include "coordinator/records.h"

namespace mq::coordinator {

template <class Request>
std::vector<TopicIdPartition> committedPartitions(const Request& request) {
  std::vector<TopicIdPartition> partitions;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) partitions.push_back({topic.topicId, partition.partitionIndex});
  }
  return partitions;
}

template <class Asked, class Response>
Response Groups::recordOffsets(Asked& asked, int64_t expireTimestamp, const Now& now, Effects& effects) {
  constexpr bool kIsPending = requires { asked.producerId; };
  Response response;
  size_t bytes = 0, pending = 0, added = 0, replaced = 0;
  Group& group = findOrMake(asked.groupId);
  const CommittedOffsets& stored = group.offsets;
  Error refused = Error::none;
  for (auto& topic : asked.topics) {
    auto& told = response.topics.emplace_back();
    told.name = topic.name;
    told.topicId = topic.topicId;
    if (!topic.partitions.empty() && !stored.topics().contains(topic.name))
      added += CommittedOffsets::topicBytes(topic.name);
    if (wouldReplaceKept(asked.groupId, topic.name, topic.topicId, now.image))
      refused = Error::coordinatorLoadInProgress;
    for (auto& partition : topic.partitions) {
      auto& outcome = told.partitions.emplace_back();
      outcome.partitionIndex = partition.partitionIndex;
      std::string metadata = std::move(partition.committedMetadata).value_or("");
      if (metadata.size() > static_cast<size_t>(settings_.metadataBytesMax)) {
        outcome.errorCode = Error::offsetMetadataTooLarge;
        continue;
      }
      if (refused != Error::none) continue;
      if constexpr (kIsPending) {  // each open transaction has a copy
        pending += static_cast<size_t>(PendingOffsets::bytesOf(metadata));
      }
      added += CommittedOffsets::bytesOf(metadata);
      if (const auto* old = stored.find(topic.name, partition.partitionIndex))
        replaced += CommittedOffsets::bytesOf(old->metadataText());
      wire::OffsetCommitValue value;
      value.offset = partition.committedOffset;
      value.leaderEpoch = partition.committedLeaderEpoch;
      value.metadata = std::move(metadata);
      value.commitTimestamp = now.wall.value();
      value.expireTimestamp = expireTimestamp;
      value.topicId = topic.topicId;
      effects.records.push_back(offsetRecord({asked.groupId, topic.name, partition.partitionIndex}, value));
      if (!effects.records.empty()) bytes += effects.records.back().sizeBytes();
      refused = effects.admit(bytes, Error::invalidCommitOffsetSize);
    }
  }
  if (refused == Error::none && added > replaced)
    refused = admitGrowth(asked.groupId, Growth::stored, added - replaced, effects).errorCode();
  if (refused == Error::none && pending > 0)
    refused = admitGrowth(asked.groupId, Growth::pendingOffsets, pending, effects).errorCode();
  if (refused != Error::none) {  // a commit is atomic
    effects.records.clear();
    for (auto& topic : response.topics) {
      for (auto& partition : topic.partitions) {
        if (partition.errorCode == Error::none) partition.errorCode = refused;
      }
    }
  }
  counters_.commits += effects.records.size();
  return response;
}

}  // namespace mq::coordinator
