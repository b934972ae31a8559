#include "peer/controller_messages.h"

#include <kj/debug.h>

namespace mq::peer {

using namespace elections;
using namespace balance;
using namespace planner;
using namespace quorum;
using namespace controller;

// --- common parts

void members(Fields& field, Result<void>& status) {
  int16_t error = std::to_underlying(status.errorCode());
  std::string message = status ? "" : status.failure().message;
  field("error", error);
  if (error == 0) return field.skip("message");
  if (field.isPresent("message", !message.empty())) field("message", message);
  // The message of an error that only a newer node knows still says what is wrong.
  if (field.isReading())
    status = Failure(isKnownError(error) ? static_cast<Error>(error) : Error::unknownServerError, std::move(message));
}

// A union of the value `name` and the status `failed`.
template <class T>
void valueOrFailure(Fields& field, const char* name, Result<T>& result) {
  if (field.isChosen(name, result.has_value())) field(name, *result);
  if (!field.isChosen("failed", !result)) return;
  copyFailure(field, "failed", result);
  KJ_REQUIRE(!result, "a failure has no error");
}

MQ_MEMBERS(Address, host, port)
MQ_MEMBERS(TopicPartition, topic, partition)
void members(Fields& field, TopicIdPartition& id) {
  field("topic", id.topic);
  field("partition", id.partition, {.min = 0});
}
MQ_MEMBERS(ConfigEntry, name, value)
template <class Value>
void members(Fields& field, std::pair<std::string, Value>& entry) {
  field("name", entry.first);
  field("value", entry.second);
}

// --- topics

MQ_MEMBERS(ReplicaAssignment, partition, replicas)
MQ_MEMBERS(NewTopic, name, partitions, replicationFactor, assignments, configs)
MQ_MEMBERS(CreateTopicsRequest, topics, validateOnly)
MQ_MEMBERS(CreatedTopic, id, partitions, replicationFactor, configs)
void members(Fields& field, Result<CreatedTopic>& result) { valueOrFailure(field, "created", result); }
MQ_MEMBERS(CreateTopicsResponse::Topic, name, result)
MQ_MEMBERS(CreateTopicsResponse, topics)

MQ_MEMBERS(TopicSelector, name, id)
MQ_MEMBERS(DeleteTopicsRequest, topics)
void members(Fields& field, DeleteTopicsResponse::Topic& topic) {
  MQ_FIELDS(topic, name, id);
  field("status", topic.result);
}
MQ_MEMBERS(DeleteTopicsResponse, topics)

MQ_MEMBERS(NewPartitions, topic, count, assignments)
MQ_MEMBERS(CreatePartitionsRequest, topics, validateOnly)
void members(Fields& field, CreatePartitionsResponse::Topic& topic) {
  field("name", topic.name);
  field("status", topic.result);
}
MQ_MEMBERS(CreatePartitionsResponse, topics)

MQ_MEMBERS(EnsureTopicsRequest, names)
void members(Fields& field, Result<TopicId>& result) { valueOrFailure(field, "id", result); }
MQ_MEMBERS(EnsureTopicsResponse::Topic, name, result)
MQ_MEMBERS(EnsureTopicsResponse, topics)

// --- settings, features, producer ids

MQ_MEMBERS(metadata::ConfigResource, type, name)
void members(Fields& field, config::Alteration& change) {
  field("name", change.name);
  field("op", change.op, {0, std::to_underlying(config::AlterOp::subtract)});
  field("value", change.value);
}
MQ_MEMBERS(AlterConfigsRequest::Resource, resource, changes)
MQ_MEMBERS(AlterConfigsRequest, resources, replaceAll, validateOnly)
void members(Fields& field, AlterConfigsResponse::Resource& item) {
  field("resource", item.resource);
  field("status", item.result);
}
MQ_MEMBERS(AlterConfigsResponse, resources)

void members(Fields& field, UpdateFeaturesRequest::Feature& feature) {
  MQ_FIELDS(feature, name, level);
  field("kind", feature.kind, {1, std::to_underlying(UpdateFeaturesRequest::Kind::unsafeDowngrade)});
}
MQ_MEMBERS(UpdateFeaturesRequest, features, validateOnly)

void members(Fields& field, ProducerIdBlock& block) {
  field("count", block.count, {.min = 0});
  field("first", block.first, {0, INT64_MAX - std::max(block.count, 0)});
}

// --- brokers

MQ_MEMBERS(metadata::Listener, name, host, port, securityProtocol)
void members(Fields& field, metadata::FileRetention& file) {
  field("ms", file.limits.ms, {.min = -1});
  field("bytes", file.limits.bytes);
  field("deletes", file.deletes);
}
void members(Fields& field, BrokerRegistration& broker) {
  field("id", broker.id, {.min = 0});
  MQ_FIELDS(broker, clusterId, incarnation, listeners, rack, directories, mayLack, peer);
  if (field.isPresent("stoppedIncarnation", !broker.stoppedIncarnation.isZero()))
    field("stoppedIncarnation", broker.stoppedIncarnation);
  MQ_FIELDS(broker, away, hasSeveralDisks, isCordoned, retention);
  field.skip("obsolete12");
}
MQ_MEMBERS(UnregisterBrokerRequest, id)

void members(Fields& field, NodeSettings& settings) {
  field("node", settings.node, {.min = -1});
  field("minInSyncReplicas", settings.safety.minInSyncReplicas, {.min = 0});
  MQ_FIELDS(settings.safety, isSynced, isUncleanAllowed, isBalanceOff, isRepairOnly);
}

MQ_MEMBERS(ReplicaLog, id, leaderEpoch, lastEpoch, lastEpochStart, start, highWatermark, end)
void members(Fields& field, elections::ImpairedDisk& disk) {
  MQ_FIELDS(disk, pace, shortage, replicas);
  if (!field.isReading()) return;
  disk.pace = std::min(disk.pace, elections::Pace::stalled);
  disk.shortage = std::min(disk.shortage, DiskShortage::exhausted);
  std::ranges::sort(disk.replicas);
}
void members(Fields& field, Vitals& vitals) {
  MQ_FIELDS(vitals, pace, cause, hasSlowDisk, shortage);
  if (field.isPresent("disks", !vitals.disks.empty())) field("disks", vitals.disks);
  if (!field.isReading()) return;
  constexpr size_t kCauseBytesMax = 500;  // it is stored in the metadata
  vitals.pace = std::min(vitals.pace, elections::Pace::stalled);
  vitals.cause = vitals.cause.substr(0, kCauseBytesMax);
  vitals.shortage = std::min(vitals.shortage, DiskShortage::exhausted);
}
MQ_MEMBERS(BrokerLoad::Partition, id, bytesPerSecond)
MQ_MEMBERS(elections::HandOver, id, leaderEpoch, successor)
void members(Fields& field, BrokerHeartbeat& beat) {
  field("id", beat.id, {.min = 0});
  MQ_FIELDS(beat, epoch, offset, wantsStop);
  field("bytesPerSecond", beat.load.bytesPerSecond);
  MQ_FIELDS(beat, vitals, logs);
  field("hottest", beat.load.hottest);
  field("prepared", beat.prepared);
  field.skip("obsolete9");
}
MQ_MEMBERS(BrokerState, isFenced, mayStop, isStalled)

// --- partitions

void members(Fields& field, InSyncReplica& replica) {
  field("node", replica.node, {.min = 0});
  field("brokerEpoch", replica.brokerEpoch);
}
void members(Fields& field, AlterPartitionsRequest::Partition& partition) {
  field("id", partition.id);
  field("leaderEpoch", partition.leaderEpoch, {.min = -1});
  field("partitionEpoch", partition.partitionEpoch, {.min = -1});
  field("isr", partition.isr);
}
void members(Fields& field, AlterPartitionsRequest& request) {
  field("broker", request.broker, {.min = 0});
  MQ_FIELDS(request, brokerEpoch, partitions);
}
void members(Fields& field, AlterPartitionsResponse::Partition& partition) {
  field("id", partition.id);
  field("status", partition.result);
}
MQ_MEMBERS(AlterPartitionsResponse, partitions)

MQ_MEMBERS(WithdrawReplicasRequest::Partition, id, isDamaged, isAway, isForgotten, leaderEpoch)
void members(Fields& field, WithdrawReplicasRequest& request) {
  field("broker", request.broker, {.min = 0});
  MQ_FIELDS(request, brokerEpoch, partitions);
}

MQ_MEMBERS(ElectLeadersRequest, partitions, all, unclean)
void members(Fields& field, ElectLeadersResponse::Partition& item) {
  field("partition", item.partition);
  field("status", item.result);
  field("loss", item.loss);
}
MQ_MEMBERS(ElectLeadersResponse, partitions)

MQ_MEMBERS(AlterReassignmentsRequest::Partition, partition, replicas)
MQ_MEMBERS(AlterReassignmentsRequest, partitions, mayChangeFactor)
void members(Fields& field, AlterReassignmentsResponse::Partition& item) {
  field("partition", item.partition);
  field("status", item.result);
  field.skip("loss");
}
MQ_MEMBERS(AlterReassignmentsResponse, partitions)

// --- tiered storage

void members(Fields& field, metadata::TierHead& head) {
  field("sequence", head.sequence, {.min = 0});
  field("manifest", head.manifest);
  field("start", head.start, {.min = 0});
  field("end", head.end, {.min = 0});
  field("lastEpoch", head.lastEpoch, {.min = -1});
  MQ_FIELDS(head, bytes, maxTimestamp, compactedEnd);
}
MQ_MEMBERS(metadata::StoreClaim, store, generation, token)
void members(Fields& field, AlterTierRequest::Partition& partition) {
  field("id", partition.id);
  field("leaderEpoch", partition.leaderEpoch, {.min = -1});
  MQ_FIELDS(partition, head, movesStartOnly);
}
void members(Fields& field, AlterTierRequest& request) {
  field("broker", request.broker, {.min = 0});
  field("partitions", request.partitions);
  field.slot("purged").copyList(request.purged.size(), [&](Slot topic, unsigned i) {
    Fields inner = topic.fields();
    inner("id", field.isReading() ? request.purged.emplace_back() : request.purged[i]);
    inner.checkComplete();
  });
  field("claim", request.claim);
}

void members(Fields& field, RestoreFromStoreRequest::Partition& partition) {
  field("leaderEpoch", partition.leaderEpoch, {.min = 0});
  field("head", partition.head);
}
MQ_MEMBERS(RestoreFromStoreRequest, topic, partitions, nextProducerId, id)

// --- hidden records

MQ_MEMBERS(metadata::HiddenEpoch, epoch, to)
void members(Fields& field, AlterHiddenRequest::Partition& partition) {
  MQ_FIELDS(partition, id, leaderEpoch, partitionEpoch, isRemoved, epochs);
  field("epochEnd", partition.epochEnd, {.min = 0});
  field("from", partition.from, {.min = 0});
  field("to", partition.to, {.min = 0});
  field("cause", partition.cause, {0, std::to_underlying(metadata::HidingStep::Cause::retention)});
  field("removedBelow", partition.removedBelow, {.min = 0});
}
MQ_MEMBERS(AlterHiddenRequest::Eviction, id, below)
void members(Fields& field, AlterHiddenRequest& request) {
  field("broker", request.broker, {.min = 0});
  MQ_FIELDS(request, partitions, evictions);
}
MQ_MEMBERS(RestoreRecordsRequest::Partition, index, start)
MQ_MEMBERS(RestoreRecordsRequest, topic, partitions)
MQ_MEMBERS(EraseRecordsRequest, topic)

// --- deleted topics

MQ_MEMBERS(KeptCopy::Transaction, producer, first)
MQ_MEMBERS(KeptCopy, partition, start, end, highWatermark, lastEpoch, lastEpochStart, formerStart, formerEnd, wasOpen,
           isDamaged, transactions)
MQ_MEMBERS(KeptReport, broker, brokerEpoch, copies)
MQ_MEMBERS(RestoreKeptTopicRequest, id, name, keepsAll, acceptsLoss, reports, replaces)
MQ_MEMBERS(EraseKeptTopicsRequest, topics)
MQ_MEMBERS(KeepCommitRequest, topic, restoredEpoch, producer)

// --- links

MQ_MEMBERS(metadata::Link, name, sourceCluster, topics, excludedTopics, groups, bytesPerSecond, copiesAcls)
MQ_MEMBERS(AlterLinkRequest::Partition, index, sourceEpoch, offset, end, leaderEpoch, time)
MQ_MEMBERS(AlterLinkRequest::Topic, name, id, sourceId, configs, partitions, reason, detail, fence)
void members(Fields& field, std::pair<TopicPartition, Offset>& entry) {
  field("partition", entry.first);
  field("offset", entry.second);
}
MQ_MEMBERS(metadata::LinkItemState, isOwn, quota, offsets)
void members(Fields& field, metadata::LinkItemChange& change) {
  MQ_FIELDS(change.item, kind, name);
  MQ_FIELDS(change, state, isNew);
}
void members(Fields& field, AlterLinkRequest& request) {
  field("kind", request.kind, {.max = std::to_underlying(AlterLinkRequest::Kind::setItems)});
  MQ_FIELDS(request, link, topics, groups, broker, time, isForced, validateOnly, items, access);
}

// --- ACLs, users and quotas

template <class Rule>
  requires std::same_as<Rule, metadata::Acl> || std::same_as<Rule, metadata::AclFilter>
void members(Fields& field, Rule& rule) {
  MQ_FIELDS(rule, resource, pattern, name, principal);
  if (field.isPresent("host", true)) field("host", rule.host);  // an ACL without a host keeps the wildcard
  MQ_FIELDS(rule, operation, permission);
}
MQ_MEMBERS(metadata::ScramCredential, salt, storedKey, serverKey, iterations)
MQ_MEMBERS(AlterSecurityRequest::User, name, mechanism, credential)
void members(Fields& field, AlterSecurityRequest::Quota& quota) {
  double value = quota.value.value_or(0);
  bool isRemoved = !quota.value;
  MQ_FIELDS(quota, entity, key);
  field("value", value);
  field("isRemoved", isRemoved);
  if (field.isReading() && !isRemoved) quota.value = value;
}
MQ_MEMBERS(AlterSecurityRequest, deleteAcls, createAcls, users, quotas, firstAdmin, loginSecret, validateOnly)
MQ_MEMBERS(AlterSecurityResponse, deletedAcls, hadFirstAdmin)

// --- the quorum

MQ_MEMBERS(ChangeVoterRequest, id, directory, isVoter)
MQ_MEMBERS(SpaceReport::Replica, id, bytes)
MQ_MEMBERS(SpaceReport, broker, logBytes, freeBytes, diskFreeBytes, spareBytes, replicas)
constexpr Fields::Range kMoveGoals = {0, std::to_underlying(metadata::MoveGoal::spread)};
void members(Fields& field, BalanceStatus::Note& note) {
  field("goal", note.goal, kMoveGoals);
  MQ_FIELDS(note, text, isBlocked);
}
void members(Fields& field, BalanceStatus::Move& move) {
  field("goal", move.goal, kMoveGoals);
  MQ_FIELDS(move, partition, from, to, bytes, isRunning);
}
MQ_MEMBERS(BalanceStatus, mode, notes, moves)

MQ_MEMBERS(QuorumState::Replica, id, directory, logEnd, lastFetch, lastCaughtUp)
MQ_MEMBERS(QuorumState, leader, term, highWatermark, voters, observers)

void members(Fields& field, raft::Replica& replica) {
  field("node", replica.id);
  field("directory", replica.directory);
}
MQ_MEMBERS(raft::Member, replica, isVoter)
void members(Fields& field, std::pair<NodeId, Address>& node) {
  field("node", node.first, {.min = 0});
  field("address", node.second);
}
void members(Fields& field, NodeStatus& status) {
  MQ_FIELDS(status, replica, cluster, isEmpty);
  field("members", status.members.members);
  field("leader", status.leader, {.min = -1});
  field("term", status.term, {.min = 0});
  MQ_FIELDS(status, settings, vitals, voterProblems, controllers, addresses, clusterVersionMax, isOutOfSpace,
            shareVersionMax, streamsVersionMax, blockedMoves);
  const std::vector<raft::Member>& all = status.members.members;
  for (size_t i = 1; field.isReading() && i < all.size(); ++i)
    KJ_REQUIRE(all[i - 1].replica.id < all[i].replica.id, "the members are not sorted by id");
}
void members(Fields& field, JoinRequest& request) {
  MQ_FIELDS(request, replica, address);
  KJ_REQUIRE(!field.isReading() || request.replica.id >= NodeId(0), "invalid node id", request.replica.id.value());
}

// --- all requests and responses

void members(Fields& field, controller::Request& request) {
  static_assert(std::variant_size_v<controller::Request> == 28, "each alternative needs a row");
  const auto* election = std::get_if<ElectLeadersRequest>(&request);
  if (field.isChosen("previewElection", election != nullptr && election->isPreview)) {
    field("previewElection", field.chosen<ElectLeadersRequest>(request));
    if (field.isReading()) std::get<ElectLeadersRequest>(request).isPreview = true;
  }
  field.choice<CreateTopicsRequest>("createTopics", request);
  field.choice<DeleteTopicsRequest>("deleteTopics", request);
  field.choice<CreatePartitionsRequest>("createPartitions", request);
  field.choice<AlterConfigsRequest>("alterConfigs", request);
  field.choice<UpdateFeaturesRequest>("updateFeatures", request);
  field.choice<EnsureTopicsRequest>("ensureTopics", request);
  field.choice<AllocateProducerIdsRequest>("allocateProducerIds", request);
  field.choice<BrokerRegistration>("registerBroker", request);
  field.choice<BrokerHeartbeat>("heartbeat", request);
  field.choice<AlterPartitionsRequest>("alterPartitions", request);
  field.choice<ElectLeadersRequest>("electLeaders", request);
  field.choice<AlterReassignmentsRequest>("alterReassignments", request);
  field.choice<UnregisterBrokerRequest>("unregisterBroker", request);
  field.skip("obsolete13");
  field.choice<ChangeVoterRequest>("changeVoter", request);
  field.choice<DescribeQuorumRequest>("describeQuorum", request);
  field.choice<WithdrawReplicasRequest>("withdrawReplicas", request);
  field.choice<NodeSettings>("announceSettings", request);
  field.choice<AlterTierRequest>("alterTier", request);
  field.choice<RestoreFromStoreRequest>("restoreTopic", request);
  field.choice<AlterSecurityRequest>("alterSecurity", request);
  field.choice<AlterLinkRequest>("alterLink", request);
  field.choice<AlterHiddenRequest>("alterHidden", request);
  field.choice<RestoreRecordsRequest>("restoreRecords", request);
  field.choice<EraseRecordsRequest>("eraseRecords", request);
  field.choice<RestoreKeptTopicRequest>("restoreKeptTopic", request);
  field.choice<EraseKeptTopicsRequest>("eraseKeptTopics", request);
  field.choice<DescribeBalanceRequest>("describeBalance", request);
  field.choice<KeepCommitRequest>("keepCommit", request);
}

void members(Fields& field, controller::Response& response) {
  static_assert(std::variant_size_v<controller::Response> == 15, "each alternative needs a row");
  field.choice<std::monostate>("done", response);
  field.choice<CreateTopicsResponse>("createTopics", response);
  field.choice<DeleteTopicsResponse>("deleteTopics", response);
  field.choice<CreatePartitionsResponse>("createPartitions", response);
  field.choice<AlterConfigsResponse>("alterConfigs", response);
  field.choice<EnsureTopicsResponse>("ensureTopics", response);
  field.choice<ProducerIdBlock>("producerIds", response);
  if (field.isChosen("registered", std::holds_alternative<RegisteredBroker>(response)))
    field("registered", field.chosen<RegisteredBroker>(response).epoch);
  field.choice<BrokerState>("brokerState", response);
  field.choice<AlterPartitionsResponse>("alterPartitions", response);
  field.choice<ElectLeadersResponse>("electLeaders", response);
  field.choice<AlterReassignmentsResponse>("alterReassignments", response);
  field.choice<QuorumState>("quorum", response);
  field.choice<BalanceStatus>("balance", response);
  field.choice<AlterSecurityResponse>("alterSecurity", response);
}
MQ_MEMBERS(Answered, offset, response)
void members(Fields& field, Result<Answered>& answer) { valueOrFailure(field, "answered", answer); }

}  // namespace mq::peer
