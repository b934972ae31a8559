// Decisions about tiered storage: the heads of partitions, the settings of tiered topics, deleted and restored topics.
#include <algorithm>
#include <set>

#include "planner/planner.h"
#include "planner/tier_rules.h"

namespace mq::planner {
namespace {

bool isTieredTopic(const metadata::Configs& overrides) { return config::resolveTopic({}, overrides).remoteStorage; }

// The head that results from a leader's proposal.
Result<metadata::TierHead> nextTierHead(const metadata::Image& image, NodeId broker,
                                        const AlterTierRequest::Partition& asked) {
  const metadata::TopicRef topic = image.topic(asked.id.topic);
  const metadata::Partition* partition = topic ? topic->partition(asked.id.partition) : nullptr;
  if (partition == nullptr) return failure(Error::unknownTopicId, "there is no such partition");
  if (partition->leader != broker || partition->leaderEpoch != asked.leaderEpoch) {
    return failure(Error::fencedLeaderEpoch, "broker {} is the leader in epoch {}", partition->leader,
                   partition->leaderEpoch);
  }
  const config::TopicSettings settings = config::resolveTopic({}, *image.topicConfigs(topic->name));
  if (!settings.remoteStorage)
    return failure(Error::policyViolation, "remote.storage.enable is false for {}", topic->name);

  const metadata::TierHead& present = *image.tierHead(asked.id);
  metadata::TierHead next = asked.movesStartOnly ? present : asked.head;
  next.start = std::max(present.start, asked.head.start);
  if (asked.movesStartOnly) return next;
  if (next.sequence <= present.sequence)
    return failure(Error::invalidUpdateVersion, "the head has sequence {}", present.sequence);
  if (next.manifest.empty() && !next.isEmpty())
    return failure(Error::invalidRequest, "a head with the offsets [{}, {}) needs a manifest", next.start, next.end);
  // Replicas delete their local copies again as soon as a recall is cancelled.
  if (next.manifest.empty() && next.start < present.end && !settings.remoteRecall)
    return failure(Error::policyViolation, "remote.log.recall is false for {}", topic->name);
  if (!next.manifest.empty() && next.end < present.end)
    return failure(Error::invalidRequest, "the head's end cannot go back from {} to {}", present.end, next.end);
  return next;
}

}  // namespace

Result<void> checkTierSettings(const metadata::Image& image, const config::BrokerSettings& broker,
                               std::string_view name, const metadata::Configs& next) {
  const bool was = isTieredTopic(*image.topicConfigs(name));
  const config::TopicSettings settings = config::resolveTopic(broker.topicDefaults, next);
  if (settings.remoteStorage && !was) {
    if (broker.remoteUrl.empty()) {
      return failure(Error::invalidConfig,
                     "remote.storage.enable cannot be true: tiered storage is off. Start every node with "
                     "remote.log.storage.url=s3://BUCKET/PREFIX or file:///DIR; see: mq help tiering");
    }
    if (name == "__consumer_offsets" || name == "__transaction_state")
      return failure(Error::invalidConfig, "remote.storage.enable cannot be true for the internal topic {}", name);
    return {};
  }
  if (settings.remoteStorage || !was || settings.remoteDeleteOnDisable) return {};
  const metadata::TopicRef topic = image.topic(name);
  for (int32_t index = 0; index < topic->partitionCount(); ++index) {
    if (image.tierHead({topic->id, index})->isEmpty()) continue;
    return failure(Error::invalidConfig,
                   "It is invalid to disable remote storage without deleting remote data. To keep the records in the "
                   "store and stop uploads, set remote.log.copy.disable=true. To delete them, add "
                   "remote.log.delete.on.disable=true. To copy them back to the brokers, run: mq tier recall {}",
                   name);
  }
  return {};
}

std::vector<metadata::Record> tierRecordsForSettings(const metadata::Image& image, std::string_view name,
                                                     const metadata::Configs& next) {
  std::vector<metadata::Record> records;
  if (!isTieredTopic(*image.topicConfigs(name)) || isTieredTopic(next)) return records;
  // The new sequence also invalidates proposals that are under way, and lets the leader sweep their objects.
  const metadata::TopicRef topic = image.topic(name);
  for (int32_t index = 0; index < topic->partitionCount(); ++index) {
    const TopicIdPartition id{topic->id, index};
    const metadata::TierHead& head = *image.tierHead(id);
    metadata::TierHead emptied{.sequence = head.sequence + 1, .manifest = {}, .start = head.start, .end = head.start};
    emptied.discardedEnd = head.isEmpty() ? head.discardedEnd : head.end;
    records.push_back(metadata::recordOf(id, emptied));
  }
  return records;
}

std::vector<metadata::Record> tierRecordsForErasure(const metadata::KeptTopic& kept) {
  if (kept.tierHeads.empty() && !isTieredTopic(*kept.configs)) return {};
  metadata::TierPurgeRecord purge{kept.topic->id, kept.topic->name, false, {}, {}};
  for (int32_t index = 0; index < kept.topic->partitionCount(); ++index)
    purge.sequences.push_back(kept.tierHeads.contains(index) ? kept.tierHeads.at(index)->sequence : 0);
  return {std::move(purge)};
}

Plan<AlterPartitionsResponse> Planner::alterTier(Now now, const AlterTierRequest& request) const {
  Plan<AlterPartitionsResponse> plan;
  std::set<TopicIdPartition> seen;
  auto decide = [&](const AlterTierRequest::Partition& asked) -> Result<void> {
    if (!seen.insert(asked.id).second) return failure(Error::invalidRequest, "the partition is named twice");
    const Result<metadata::TierHead> next = nextTierHead(now.image, request.broker, asked);
    if (!next) return next.failure();
    if (*next == *now.image.tierHead(asked.id)) return {};
    if (now.space == Space::none) return noSpace();
    plan.records.push_back(metadata::recordOf(asked.id, *next));
    if (next->sequence <= now.image.tierHead(asked.id)->sequence + 1) return {};
    // The leader takes back uploads that a rollback has lost. In a new epoch, each replica compares its log with them.
    metadata::Partition partition = *now.image.partition(asked.id);
    partition.leaderEpoch = partition.leaderEpoch + 1;
    ++partition.partitionEpoch;
    plan.records.emplace_back(
        metadata::PartitionsRecord{asked.id.topic, asked.id.partition, {metadata::recordOf(partition)}, {}});
    return {};
  };
  for (const auto& asked : request.partitions) plan.response.partitions.push_back({asked.id, decide(asked)});
  for (const TopicId& topic : request.purged) {
    if (now.image.tierPurges().find(topic) != nullptr && now.space != Space::none)
      plan.records.emplace_back(metadata::TierPurgeRecord{topic, {}, true, {}, {}});
  }
  if (request.claim && now.space != Space::none) {
    const metadata::StoreClaim present = metadata::storeClaimOf(now.image);
    const bool isNewer = request.claim->generation > present.generation;
    std::ranges::move(metadata::recordsOf(isNewer ? *request.claim : present), std::back_inserter(plan.records));
  }
  return plan;
}

Plan<CreateTopicsResponse> Planner::restoreFromStore(Now now, const RestoreFromStoreRequest& request) const {
  now.isExemptFromLimits = true;
  Plan<CreateTopicsResponse> plan = createTopics(now, {.topics = {request.topic}});
  Result<CreatedTopic>& created = plan.response.topics.front().result;
  if (!created) return plan;
  const bool hasHeads =
      std::ranges::any_of(request.partitions, [](const auto& partition) { return partition.head.sequence > 0; });
  if (std::cmp_not_equal(request.partitions.size(), created->partitions) ||
      (hasHeads && !isTieredTopic(created->configs))) {
    created = failure(Error::invalidRequest, "a restored topic needs one head for each partition, and {}",
                      "remote.storage.enable=true");
    plan.records.clear();
    return plan;
  }
  if (now.image.knowsId(request.id)) {
    created = failure(Error::invalidRequest, "the topic id {} has been used before", request.id);
    plan.records.clear();
    return plan;
  }
  if (!request.id.isZero()) created->id = request.id;
  for (metadata::Record& record : plan.records) {
    if (auto* topic = std::get_if<metadata::TopicRecord>(&record)) topic->topicId = created->id;
    auto* made = std::get_if<metadata::PartitionsRecord>(&record);
    if (made != nullptr) made->topicId = created->id;
    for (size_t i = 0; made != nullptr && i < made->partitions.size(); ++i) {
      const RestoreFromStoreRequest::Partition& restored = request.partitions[static_cast<size_t>(made->first) + i];
      made->partitions[i].leaderEpoch = std::max(restored.leaderEpoch.value(), restored.head.lastEpoch.value() + 1);
    }
  }
  for (int32_t index = 0; index < created->partitions; ++index) {
    const metadata::TierHead& head = request.partitions[static_cast<size_t>(index)].head;
    if (head.sequence > 0) plan.records.push_back(metadata::recordOf({created->id, index}, head));
  }
  if (request.nextProducerId > now.image.nextProducerId())
    plan.records.emplace_back(metadata::ProducerIdsRecord{request.nextProducerId, {}});
  return plan;
}

}  // namespace mq::planner
