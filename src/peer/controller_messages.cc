#include "peer/controller_messages.h"

#include <kj/debug.h>

namespace mq::peer {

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

void members(Fields& field, Address& address) {
  field("host", address.host);
  field("port", address.port);
}
void members(Fields& field, TopicPartition& name) {
  field("topic", name.topic);
  field("partition", name.partition);
}
void members(Fields& field, TopicIdPartition& id) {
  field("topic", id.topic);
  field("partition", id.partition, {.min = 0});
}
void members(Fields& field, ConfigEntry& entry) {
  field("name", entry.name);
  field("value", entry.value);
}
template <class Value>
void members(Fields& field, std::pair<std::string, Value>& entry) {
  field("name", entry.first);
  field("value", entry.second);
}

// --- topics

void members(Fields& field, ReplicaAssignment& assignment) {
  field("partition", assignment.partition);
  field("replicas", assignment.replicas);
}
void members(Fields& field, NewTopic& topic) {
  field("name", topic.name);
  field("partitions", topic.partitions);
  field("replicationFactor", topic.replicationFactor);
  field("assignments", topic.assignments);
  field("configs", topic.configs);
}
void members(Fields& field, CreateTopicsRequest& request) {
  field("topics", request.topics);
  field("validateOnly", request.validateOnly);
}
void members(Fields& field, CreatedTopic& topic) {
  field("id", topic.id);
  field("partitions", topic.partitions);
  field("replicationFactor", topic.replicationFactor);
  field("configs", topic.configs);
}
void members(Fields& field, Result<CreatedTopic>& result) { valueOrFailure(field, "created", result); }
void members(Fields& field, CreateTopicsResponse::Topic& topic) {
  field("name", topic.name);
  field("result", topic.result);
}
void members(Fields& field, CreateTopicsResponse& response) { field("topics", response.topics); }

void members(Fields& field, TopicSelector& topic) {
  field("name", topic.name);
  field("id", topic.id);
}
void members(Fields& field, DeleteTopicsRequest& request) { field("topics", request.topics); }
void members(Fields& field, DeleteTopicsResponse::Topic& topic) {
  field("name", topic.name);
  field("id", topic.id);
  field("status", topic.result);
}
void members(Fields& field, DeleteTopicsResponse& response) { field("topics", response.topics); }

void members(Fields& field, NewPartitions& added) {
  field("topic", added.topic);
  field("count", added.count);
  field("assignments", added.assignments);
}
void members(Fields& field, CreatePartitionsRequest& request) {
  field("topics", request.topics);
  field("validateOnly", request.validateOnly);
}
void members(Fields& field, CreatePartitionsResponse::Topic& topic) {
  field("name", topic.name);
  field("status", topic.result);
}
void members(Fields& field, CreatePartitionsResponse& response) { field("topics", response.topics); }

void members(Fields& field, EnsureTopicsRequest& request) { field("names", request.names); }
void members(Fields& field, Result<TopicId>& result) { valueOrFailure(field, "id", result); }
void members(Fields& field, EnsureTopicsResponse::Topic& topic) {
  field("name", topic.name);
  field("result", topic.result);
}
void members(Fields& field, EnsureTopicsResponse& response) { field("topics", response.topics); }

// --- settings, features, producer ids

void members(Fields& field, metadata::ConfigResource& resource) {
  field("type", resource.type);
  field("name", resource.name);
}
void members(Fields& field, config::Alteration& change) {
  field("name", change.name);
  field("op", change.op, {0, std::to_underlying(config::AlterOp::subtract)});
  field("value", change.value);
}
void members(Fields& field, AlterConfigsRequest::Resource& item) {
  field("resource", item.resource);
  field("changes", item.changes);
}
void members(Fields& field, AlterConfigsRequest& request) {
  field("resources", request.resources);
  field("replaceAll", request.replaceAll);
  field("validateOnly", request.validateOnly);
}
void members(Fields& field, AlterConfigsResponse::Resource& item) {
  field("resource", item.resource);
  field("status", item.result);
}
void members(Fields& field, AlterConfigsResponse& response) { field("resources", response.resources); }

void members(Fields& field, UpdateFeaturesRequest::Feature& feature) {
  field("name", feature.name);
  field("level", feature.level);
  field("kind", feature.kind, {1, std::to_underlying(UpdateFeaturesRequest::Kind::unsafeDowngrade)});
}
void members(Fields& field, UpdateFeaturesRequest& request) {
  field("features", request.features);
  field("validateOnly", request.validateOnly);
}

void members(Fields& field, ProducerIdBlock& block) {
  field("count", block.count, {.min = 0});
  field("first", block.first, {0, INT64_MAX - std::max(block.count, 0)});
}

// --- brokers

void members(Fields& field, metadata::Listener& listener) {
  field("name", listener.name);
  field("host", listener.host);
  field("port", listener.port);
  field("securityProtocol", listener.securityProtocol);
}
// The field is true by default, and a controller of 0.9.0 then lowers cluster.version.
static void denyOlderRelease(Fields& field) {
  bool isOlderRelease = false;
  field("isOlderRelease", isOlderRelease);
}
void members(Fields& field, BrokerRegistration& broker) {
  field("id", broker.id, {.min = 0});
  field("clusterId", broker.clusterId);
  field("incarnation", broker.incarnation);
  field("listeners", broker.listeners);
  field("rack", broker.rack);
  field("directories", broker.directories);
  field("mayLack", broker.mayLack);
  field("peer", broker.peer);
  if (field.isPresent("stoppedIncarnation", !broker.stoppedIncarnation.isZero()))
    field("stoppedIncarnation", broker.stoppedIncarnation);
  field("away", broker.away);
  field("hasSeveralDisks", broker.hasSeveralDisks);
  field("isCordoned", broker.isCordoned);
  denyOlderRelease(field);
}
void members(Fields& field, UnregisterBrokerRequest& request) { field("id", request.id); }

void members(Fields& field, NodeSettings& settings) {
  field("node", settings.node, {.min = -1});
  field("minInSyncReplicas", settings.safety.minInSyncReplicas, {.min = 0});
  field("isSynced", settings.safety.isSynced);
  field("isUncleanAllowed", settings.safety.isUncleanAllowed);
}

void members(Fields& field, ReplicaLog& log) {
  field("id", log.id);
  field("leaderEpoch", log.leaderEpoch);
  field("lastEpoch", log.lastEpoch);
  field("lastEpochStart", log.lastEpochStart);
  field("start", log.start);
  field("highWatermark", log.highWatermark);
  field("end", log.end);
}
void members(Fields& field, controller::ImpairedDisk& disk) {
  field("pace", disk.pace);
  field("shortage", disk.shortage);
  field("replicas", disk.replicas);
  if (!field.isReading()) return;
  disk.pace = std::min(disk.pace, controller::Pace::stalled);
  disk.shortage = std::min(disk.shortage, storage::DiskShortage::exhausted);
  std::ranges::sort(disk.replicas);
}
void members(Fields& field, Vitals& vitals) {
  field("pace", vitals.pace);
  field("cause", vitals.cause);
  field("hasSlowDisk", vitals.hasSlowDisk);
  field("shortage", vitals.shortage);
  if (field.isPresent("disks", !vitals.disks.empty())) field("disks", vitals.disks);
  if (!field.isReading()) return;
  constexpr size_t kCauseBytesMax = 500;  // it is stored in the metadata
  vitals.pace = std::min(vitals.pace, controller::Pace::stalled);
  vitals.cause = vitals.cause.substr(0, kCauseBytesMax);
  vitals.shortage = std::min(vitals.shortage, storage::DiskShortage::exhausted);
}
void members(Fields& field, BrokerLoad::Partition& partition) {
  field("id", partition.id);
  field("bytesPerSecond", partition.bytesPerSecond);
}
void members(Fields& field, controller::HandOver& handOver) {
  field("id", handOver.id);
  field("leaderEpoch", handOver.leaderEpoch);
  field("successor", handOver.successor);
}
void members(Fields& field, BrokerHeartbeat& beat) {
  field("id", beat.id, {.min = 0});
  field("epoch", beat.epoch);
  field("offset", beat.offset);
  field("wantsStop", beat.wantsStop);
  field("bytesPerSecond", beat.load.bytesPerSecond);
  field("vitals", beat.vitals);
  field("logs", beat.logs);
  field("hottest", beat.load.hottest);
  field("prepared", beat.prepared);
  denyOlderRelease(field);
}
void members(Fields& field, BrokerState& state) {
  field("isFenced", state.isFenced);
  field("mayStop", state.mayStop);
  field("isStalled", state.isStalled);
}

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
  field("brokerEpoch", request.brokerEpoch);
  field("partitions", request.partitions);
}
void members(Fields& field, AlterPartitionsResponse::Partition& partition) {
  field("id", partition.id);
  field("status", partition.result);
}
void members(Fields& field, AlterPartitionsResponse& response) { field("partitions", response.partitions); }

void members(Fields& field, WithdrawReplicasRequest::Partition& partition) {
  field("id", partition.id);
  field("isDamaged", partition.isDamaged);
  field("isAway", partition.isAway);
  field("isForgotten", partition.isForgotten);
  field("leaderEpoch", partition.leaderEpoch);
}
void members(Fields& field, WithdrawReplicasRequest& request) {
  field("broker", request.broker, {.min = 0});
  field("brokerEpoch", request.brokerEpoch);
  field("partitions", request.partitions);
}

void members(Fields& field, ElectLeadersRequest& request) {
  field("partitions", request.partitions);
  field("all", request.all);
  field("unclean", request.unclean);
}
void members(Fields& field, ElectLeadersResponse::Partition& item) {
  field("partition", item.partition);
  field("status", item.result);
  field("loss", item.loss);
}
void members(Fields& field, ElectLeadersResponse& response) { field("partitions", response.partitions); }

void members(Fields& field, AlterReassignmentsRequest::Partition& item) {
  field("partition", item.partition);
  field("replicas", item.replicas);
}
void members(Fields& field, AlterReassignmentsRequest& request) {
  field("partitions", request.partitions);
  field("mayChangeFactor", request.mayChangeFactor);
}
void members(Fields& field, AlterReassignmentsResponse::Partition& item) {
  field("partition", item.partition);
  field("status", item.result);
  field.skip("loss");
}
void members(Fields& field, AlterReassignmentsResponse& response) { field("partitions", response.partitions); }

// --- tiered storage

void members(Fields& field, metadata::TierHead& head) {
  field("sequence", head.sequence, {.min = 0});
  field("manifest", head.manifest);
  field("start", head.start, {.min = 0});
  field("end", head.end, {.min = 0});
  field("lastEpoch", head.lastEpoch, {.min = -1});
  field("bytes", head.bytes);
  field("maxTimestamp", head.maxTimestamp);
  field("compactedEnd", head.compactedEnd);
}
void members(Fields& field, metadata::StoreClaim& claim) {
  field("store", claim.store);
  field("generation", claim.generation);
  field("token", claim.token);
}
void members(Fields& field, AlterTierRequest::Partition& partition) {
  field("id", partition.id);
  field("leaderEpoch", partition.leaderEpoch, {.min = -1});
  field("head", partition.head);
  field("movesStartOnly", partition.movesStartOnly);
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

void members(Fields& field, RestoreTopicRequest::Partition& partition) {
  field("leaderEpoch", partition.leaderEpoch, {.min = 0});
  field("head", partition.head);
}
void members(Fields& field, RestoreTopicRequest& request) {
  field("topic", request.topic);
  field("partitions", request.partitions);
  field("nextProducerId", request.nextProducerId);
  field("id", request.id);
}

// --- links

void members(Fields& field, metadata::Link& link) {
  field("name", link.name);
  field("sourceCluster", link.sourceCluster);
  field("topics", link.topics);
  field("excludedTopics", link.excludedTopics);
  field("groups", link.groups);
  field("bytesPerSecond", link.bytesPerSecond);
  field("copiesAcls", link.copiesAcls);
}
void members(Fields& field, AlterLinkRequest::Partition& partition) {
  field("index", partition.index);
  field("sourceEpoch", partition.sourceEpoch);
  field("offset", partition.offset);
  field("end", partition.end);
  field("leaderEpoch", partition.leaderEpoch);
  field("time", partition.time);
}
void members(Fields& field, AlterLinkRequest::Topic& topic) {
  field("name", topic.name);
  field("id", topic.id);
  field("sourceId", topic.sourceId);
  field("configs", topic.configs);
  field("partitions", topic.partitions);
  field("reason", topic.reason);
  field("detail", topic.detail);
  field("fence", topic.fence);
}
void members(Fields& field, std::pair<TopicPartition, Offset>& entry) {
  field("partition", entry.first);
  field("offset", entry.second);
}
void members(Fields& field, metadata::LinkItemState& state) {
  field("isOwn", state.isOwn);
  field("quota", state.quota);
  field("offsets", state.offsets);
}
void members(Fields& field, metadata::LinkItemChange& change) {
  field("kind", change.item.kind);
  field("name", change.item.name);
  field("state", change.state);
  field("isNew", change.isNew);
}
void members(Fields& field, AlterLinkRequest& request) {
  field("kind", request.kind, {.max = std::to_underlying(AlterLinkRequest::Kind::setItems)});
  field("link", request.link);
  field("topics", request.topics);
  field("groups", request.groups);
  field("broker", request.broker);
  field("time", request.time);
  field("isForced", request.isForced);
  field("validateOnly", request.validateOnly);
  field("items", request.items);
  field("access", request.access);
}

// --- ACLs, users and quotas

template <class Rule>
  requires std::same_as<Rule, metadata::Acl> || std::same_as<Rule, metadata::AclFilter>
void members(Fields& field, Rule& rule) {
  field("resource", rule.resource);
  field("pattern", rule.pattern);
  field("name", rule.name);
  field("principal", rule.principal);
  if (field.isPresent("host", true)) field("host", rule.host);  // an ACL without a host keeps the wildcard
  field("operation", rule.operation);
  field("permission", rule.permission);
}
void members(Fields& field, metadata::ScramCredential& credential) {
  field("salt", credential.salt);
  field("storedKey", credential.storedKey);
  field("serverKey", credential.serverKey);
  field("iterations", credential.iterations);
}
void members(Fields& field, AlterSecurityRequest::User& user) {
  field("name", user.name);
  field("mechanism", user.mechanism);
  field("credential", user.credential);
}
void members(Fields& field, AlterSecurityRequest::Quota& quota) {
  double value = quota.value.value_or(0);
  bool isRemoved = !quota.value;
  field("entity", quota.entity);
  field("key", quota.key);
  field("value", value);
  field("isRemoved", isRemoved);
  if (field.isReading() && !isRemoved) quota.value = value;
}
void members(Fields& field, AlterSecurityRequest& request) {
  field("deleteAcls", request.deleteAcls);
  field("createAcls", request.createAcls);
  field("users", request.users);
  field("quotas", request.quotas);
  field("firstAdmin", request.firstAdmin);
  field("loginSecret", request.loginSecret);
  field("validateOnly", request.validateOnly);
}
void members(Fields& field, AlterSecurityResponse& response) {
  field("deletedAcls", response.deletedAcls);
  field("hadFirstAdmin", response.hadFirstAdmin);
}

// --- the quorum

void members(Fields& field, ChangeVoterRequest& request) {
  field("id", request.id);
  field("directory", request.directory);
  field("isVoter", request.isVoter);
}
void members(Fields& field, QuorumState::Replica& replica) {
  field("id", replica.id);
  field("directory", replica.directory);
  field("logEnd", replica.logEnd);
  field("lastFetch", replica.lastFetch);
  field("lastCaughtUp", replica.lastCaughtUp);
}
void members(Fields& field, QuorumState& state) {
  field("leader", state.leader);
  field("term", state.term);
  field("highWatermark", state.highWatermark);
  field("voters", state.voters);
  field("observers", state.observers);
}

void members(Fields& field, raft::Replica& replica) {
  field("node", replica.id);
  field("directory", replica.directory);
}
void members(Fields& field, raft::Member& member) {
  field("replica", member.replica);
  field("isVoter", member.isVoter);
}
void members(Fields& field, std::pair<NodeId, Address>& node) {
  field("node", node.first, {.min = 0});
  field("address", node.second);
}
void members(Fields& field, NodeStatus& status) {
  field("replica", status.replica);
  field("cluster", status.cluster);
  field("isEmpty", status.isEmpty);
  field("members", status.members.members);
  field("leader", status.leader, {.min = -1});
  field("term", status.term, {.min = 0});
  field("settings", status.settings);
  field("vitals", status.vitals);
  field("voterProblems", status.voterProblems);
  field("controllers", status.controllers);
  field("addresses", status.addresses);
  field("clusterVersionMax", status.clusterVersionMax);
  field("isOutOfSpace", status.isOutOfSpace);
  field("shareVersionMax", status.shareVersionMax);
  field("streamsVersionMax", status.streamsVersionMax);
  const std::vector<raft::Member>& all = status.members.members;
  for (size_t i = 1; field.isReading() && i < all.size(); ++i)
    KJ_REQUIRE(all[i - 1].replica.id < all[i].replica.id, "the members are not sorted by id");
}
void members(Fields& field, JoinRequest& request) {
  field("replica", request.replica);
  field("address", request.address);
  KJ_REQUIRE(!field.isReading() || request.replica.id >= NodeId(0), "invalid node id", request.replica.id.value());
}

// --- all requests and responses

void members(Fields& field, controller::Request& request) {
  static_assert(std::variant_size_v<controller::Request> == 21, "each alternative needs a row");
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
  field.choice<RestoreTopicRequest>("restoreTopic", request);
  field.choice<AlterSecurityRequest>("alterSecurity", request);
  field.choice<AlterLinkRequest>("alterLink", request);
}

void members(Fields& field, controller::Response& response) {
  static_assert(std::variant_size_v<controller::Response> == 14, "each alternative needs a row");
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
  field.choice<AlterSecurityResponse>("alterSecurity", response);
}
void members(Fields& field, Answered& answered) {
  field("offset", answered.offset);
  field("response", answered.response);
}
void members(Fields& field, Result<Answered>& answer) { valueOrFailure(field, "answered", answer); }

}  // namespace mq::peer
