#include "actors.h"

#include <optional>
#include <utility>

#include "record/builder.h"
#include "wire/add_offsets_to_txn_request.h"
#include "wire/add_offsets_to_txn_response.h"
#include "wire/add_partitions_to_txn_request.h"
#include "wire/add_partitions_to_txn_response.h"
#include "wire/alter_share_group_offsets_request.h"
#include "wire/alter_share_group_offsets_response.h"
#include "wire/consumer_group_describe_request.h"
#include "wire/consumer_group_describe_response.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"
#include "wire/consumer_protocol_assignment.h"
#include "wire/consumer_protocol_subscription.h"
#include "wire/create_partitions_request.h"
#include "wire/create_partitions_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_groups_request.h"
#include "wire/delete_groups_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_share_group_offsets_request.h"
#include "wire/delete_share_group_offsets_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/describe_groups_request.h"
#include "wire/describe_groups_response.h"
#include "wire/describe_share_group_offsets_request.h"
#include "wire/describe_share_group_offsets_response.h"
#include "wire/describe_transactions_request.h"
#include "wire/describe_transactions_response.h"
#include "wire/end_txn_request.h"
#include "wire/end_txn_response.h"
#include "wire/find_coordinator_request.h"
#include "wire/find_coordinator_response.h"
#include "wire/framing.h"
#include "wire/heartbeat_request.h"
#include "wire/heartbeat_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/join_group_request.h"
#include "wire/join_group_response.h"
#include "wire/leave_group_request.h"
#include "wire/leave_group_response.h"
#include "wire/list_config_resources_request.h"
#include "wire/list_config_resources_response.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"
#include "wire/list_transactions_request.h"
#include "wire/list_transactions_response.h"
#include "wire/metadata_request.h"
#include "wire/metadata_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/share_group_describe_request.h"
#include "wire/share_group_describe_response.h"
#include "wire/share_group_heartbeat_request.h"
#include "wire/share_group_heartbeat_response.h"
#include "wire/streams_group_describe_request.h"
#include "wire/streams_group_describe_response.h"
#include "wire/streams_group_heartbeat_request.h"
#include "wire/streams_group_heartbeat_response.h"
#include "wire/sync_group_request.h"
#include "wire/sync_group_response.h"
#include "wire/txn_offset_commit_request.h"
#include "wire/txn_offset_commit_response.h"

namespace mq::sim {
namespace {

constexpr int32_t kSessionTimeoutMs = 3000;
constexpr int8_t kTopicResource = 2, kGroupResource = 32;
constexpr Duration kPause = 200ms;

const std::string& anyOf(BoundaryClient& client, const std::vector<std::string>& names) {
  return names[client.random().below(names.size())];
}

int32_t anyPartition(BoundaryClient& client) { return static_cast<int32_t>(client.random().below(kTopicPartitions)); }

int32_t anyTimeoutMs(BoundaryClient& client) {
  if (!client.random().chance(1, 5)) return kSessionTimeoutMs;
  return client.random().chance(1, 2) ? 0 : INT32_MAX;
}

// One process of a group member.
struct Membership {
  std::string group;
  std::optional<std::string> instance;
  std::vector<std::string> topics;
  std::string id;
  int32_t epoch = 0;
};

Membership newMembership(BoundaryClient& client, const Names& names) {
  client.setClientId(client.random().chance(1, 3) ? longestString('c') : "client");
  Membership member{.group = anyOf(client, names.groups)};
  if (client.random().chance(1, 3)) member.instance = anyOf(client, names.instances);
  for (const std::string& topic : names.topics) {
    if (client.random().chance(2, 3)) member.topics.push_back(topic);
  }
  return member;
}

template <class Request>
void addOffset(BoundaryClient& client, Names& names, Request& request) {
  auto& topic = request.topics.emplace_back();
  topic.name = anyOf(client, names.topics);
  topic.topicId = names.topicIds[topic.name];
  auto& partition = topic.partitions.emplace_back();
  partition.partitionIndex = anyPartition(client);
  partition.committedOffset = static_cast<int64_t>(client.random().below(1000));
  partition.committedMetadata = "metadata";
}

kj::Promise<bool> commitOffset(BoundaryClient& client, Names& names, const Membership& member) {
  wire::OffsetCommitRequest request{
      .groupId = member.group, .generationIdOrMemberEpoch = member.epoch, .memberId = member.id};
  request.groupInstanceId = member.instance;
  addOffset(client, names, request);
  return client.send(std::move(request));
}

template <class Message>
wire::Blob versionedBlob(BoundaryClient& client, const Message& message) {
  Buffer bytes;
  if (!wire::encodeVersioned(message, client.between(0, Message::kVersionMax), bytes)) bytes.clear();
  return wire::Blob::owning(std::move(bytes));
}

// True: the member has its assignment.
Co<bool> joinAndSync(BoundaryClient& client, Membership& member) {
  wire::JoinGroupRequest join{.groupId = member.group,
                              .sessionTimeoutMs = kSessionTimeoutMs,
                              .rebalanceTimeoutMs = anyTimeoutMs(client),
                              .memberId = member.id,
                              .groupInstanceId = member.instance,
                              .protocolType = "consumer",
                              .reason = "the test joins"};
  const wire::Blob subscription = versionedBlob(client, wire::ConsumerProtocolSubscription{.topics = member.topics});
  for (uint64_t count = client.random().between(1, 2); count > 0; --count)
    join.protocols.push_back({.name = "range", .metadata = subscription});
  wire::JoinGroupResponse joined;
  if (!co_await client.call(std::move(join), joined)) co_return false;
  if (joined.errorCode == Error::unknownMemberId || joined.errorCode == Error::fencedInstanceId) member.id.clear();
  if (joined.errorCode == Error::none || joined.errorCode == Error::memberIdRequired) member.id = joined.memberId;
  if (joined.errorCode != Error::none) co_return false;
  member.epoch = joined.generationId;

  wire::SyncGroupRequest sync{.groupId = member.group,
                              .generationId = member.epoch,
                              .memberId = member.id,
                              .groupInstanceId = member.instance,
                              .protocolType = "consumer",
                              .protocolName = joined.protocolName};
  for (const auto& other : joined.members) {
    wire::ConsumerProtocolAssignment assignment;
    for (const std::string& topic : member.topics)
      assignment.assignedPartitions.push_back({topic, {anyPartition(client)}});
    sync.assignments.push_back({.memberId = other.memberId, .assignment = versionedBlob(client, assignment)});
  }
  wire::SyncGroupResponse synced;
  const bool isAnswered = co_await client.call(std::move(sync), synced);
  co_return isAnswered&& synced.errorCode == Error::none;
}

kj::Promise<bool> leaveGroup(BoundaryClient& client, const Membership& member) {
  if (client.random().chance(1, 3))
    return client.send(wire::LeaveGroupRequest{.groupId = member.group, .memberId = member.id}, client.between(0, 2));
  wire::LeaveGroupRequest request{.groupId = member.group};
  request.members.push_back({.memberId = member.id, .groupInstanceId = member.instance, .reason = "the test leaves"});
  return client.send(std::move(request), client.between(3, 5));
}

// One process of a transactional producer.
struct ProducerProcess {
  std::string id;
  bool bumpsEpoch = false;  // KIP-890
  int64_t producer = -1;
  int16_t epoch = -1;
  std::map<TopicPartition, int32_t> sequences;
};

Co<bool> initProducer(BoundaryClient& client, ProducerProcess& process) {
  wire::InitProducerIdRequest request{.transactionalId = process.id,
                                      .transactionTimeoutMs = client.random().chance(1, 5) ? 1 : kSessionTimeoutMs,
                                      .producerId = process.producer,
                                      .producerEpoch = process.epoch};
  wire::InitProducerIdResponse response;
  const bool isAnswered = co_await client.call(std::move(request), response);
  const bool isGiven = isAnswered && response.errorCode == Error::none;
  process.producer = isGiven ? response.producerId : -1;
  process.epoch = isGiven ? response.producerEpoch : int16_t{-1};
  process.sequences.clear();
  co_return isGiven;
}

Co<void> produceRecord(BoundaryClient& client, Names& names, ProducerProcess& process) {
  const TopicPartition partition{anyOf(client, names.topics), anyPartition(client)};
  if (!process.bumpsEpoch) {
    wire::AddPartitionsToTxnRequest add{.v3AndBelowTransactionalId = process.id,
                                        .v3AndBelowProducerId = process.producer,
                                        .v3AndBelowProducerEpoch = process.epoch};
    add.v3AndBelowTopics.push_back({.name = partition.topic, .partitions = {partition.partition}});
    co_await client.send(std::move(add), client.between(0, 3));
  }
  record::Workspace workspace;
  record::BatchBuilder builder({.producerId = ProducerId(process.producer),
                                .producerEpoch = process.epoch,
                                .baseSequence = process.sequences[partition]++,
                                .isTransactional = true});
  builder.add({.timestamp = WallMs(1), .key = asBytes("key"), .value = asBytes("value")});
  wire::ProduceRequest request{.transactionalId = process.id, .acks = -1, .timeoutMs = anyTimeoutMs(client)};
  auto& topic = request.topicData.emplace_back();
  topic.name = partition.topic;
  topic.topicId = names.topicIds[partition.topic];
  topic.partitionData.push_back(
      {.index = partition.partition, .records = wire::Blob::owning(builder.build(workspace))});
  co_await client.send(std::move(request), process.bumpsEpoch ? client.between(12, 13) : client.between(3, 11));
}

Co<void> commitInTransaction(BoundaryClient& client, Names& names, const ProducerProcess& process) {
  wire::TxnOffsetCommitRequest request{.transactionalId = process.id,
                                       .groupId = anyOf(client, names.groups),
                                       .producerId = process.producer,
                                       .producerEpoch = process.epoch};
  if (!process.bumpsEpoch) {
    wire::AddOffsetsToTxnRequest add{.transactionalId = process.id,
                                     .producerId = process.producer,
                                     .producerEpoch = process.epoch,
                                     .groupId = request.groupId};
    co_await client.send(std::move(add));
  }
  addOffset(client, names, request);
  co_await client.send(std::move(request), process.bumpsEpoch ? client.between(5, 6) : client.between(0, 4));
}

kj::Promise<bool> fetchOffsets(BoundaryClient& client, const std::string& group) {
  if (client.random().chance(1, 2))
    return client.send(wire::OffsetFetchRequest{.groupId = group, .topics = std::nullopt}, client.between(2, 7));
  wire::OffsetFetchRequest request;
  request.groups.push_back({.groupId = group, .topics = std::nullopt});
  return client.send(std::move(request), client.between(8, 10));
}

kj::Promise<bool> alterConfig(BoundaryClient& client, int8_t type, const std::string& resource) {
  wire::IncrementalAlterConfigsRequest request;
  auto& altered = request.resources.emplace_back();
  altered.resourceType = type;
  altered.resourceName = resource;
  const std::vector<std::string> values = {"0", "-1", "2000", "2147483647", "9223372036854775807"};
  altered.configs.push_back({.name = type == kGroupResource ? "consumer.session.timeout.ms" : "retention.ms",
                             .configOperation = static_cast<int8_t>(client.random().below(2)),
                             .value = anyOf(client, values)});
  return client.send(std::move(request));
}

kj::Promise<bool> administerGroups(BoundaryClient& client, Names& names) {
  const std::string& group = anyOf(client, names.groups);
  switch (client.random().below(11)) {
    case 0: return client.send(wire::ListGroupsRequest{});
    case 1: return client.send(wire::DescribeGroupsRequest{.groups = names.groups, .includeHistory = true});
    case 2: return client.send(wire::DescribeGroupsRequest{.groups = {group}});
    case 3: return client.send(wire::ConsumerGroupDescribeRequest{.groupIds = {group}, .includeHistory = true});
    case 4: return client.send(wire::DeleteGroupsRequest{.groupsNames = {group}});
    case 5: return fetchOffsets(client, group);
    case 6: return commitOffset(client, names, {.group = group, .epoch = -1});
    case 7: return leaveGroup(client, {.group = group, .instance = anyOf(client, names.instances)});
    case 8: return alterConfig(client, kGroupResource, group);
    case 9:
      return client.send(
          wire::DescribeConfigsRequest{.resources = {{.resourceType = kGroupResource, .resourceName = group}}});
    default: break;
  }
  wire::OffsetDeleteRequest request{.groupId = group};
  request.topics.push_back(
      {.name = anyOf(client, names.topics), .partitions = {{.partitionIndex = anyPartition(client)}}});
  return client.send(std::move(request));
}

// Share groups have names of their own, because they would keep the other members out for good.
std::string anyShareGroup(BoundaryClient& client) {
  return client.random().chance(1, 3) ? longestString('q') : "queue";
}
std::string anyStreamsGroup(BoundaryClient& client, const Names& names) {
  return client.random().chance(1, 4) ? anyOf(client, names.groups) : "application";
}

kj::Promise<bool> administerGroupTypes(BoundaryClient& client, const Names& names) {
  const std::string share = anyShareGroup(client), streams = anyStreamsGroup(client, names);
  const std::string& topic = anyOf(client, names.topics);
  switch (client.random().below(9)) {
    case 0: return client.send(wire::ShareGroupDescribeRequest{.groupIds = {share}, .includeHistory = true});
    case 1: return client.send(wire::StreamsGroupDescribeRequest{.groupIds = {streams}, .includeHistory = true});
    case 2: return client.send(wire::DescribeShareGroupOffsetsRequest{.groups = {{share, std::nullopt}}});
    case 3: return client.send(wire::DescribeShareGroupOffsetsRequest{.groups = {{share, {{{topic, {0, 9}}}}}}});
    case 4: return client.send(wire::AlterShareGroupOffsetsRequest{share, {{topic, {{anyPartition(client), 1}}}}});
    case 5: return client.send(wire::DeleteShareGroupOffsetsRequest{share, {{.topicName = topic}}});
    case 6: return leaveGroup(client, {.group = streams, .instance = anyOf(client, names.instances)});
    default: return client.send(wire::DeleteGroupsRequest{.groupsNames = {share, streams}});
  }
}

wire::StreamsGroupHeartbeatRequest streamsJoin(BoundaryClient& client, const Names& names) {
  wire::StreamsGroupHeartbeatRequest request{.rebalanceTimeoutMs = anyTimeoutMs(client),
                                             .processId = anyOf(client, names.instances),
                                             .userEndpoint = {{"host", 80}},
                                             .clientTags = {{{.key = "zone", .value = "a"}}},
                                             .taskOffsets = {{{"1", 0, 5}}}};
  request.topology.emplace().subtopologies = {
      {.subtopologyId = "0",
       .sourceTopics = {names.topics[0]},
       .repartitionSinkTopics = {"shuffle"},
       .copartitionGroups = {{.sourceTopics = {0}}}},
      {.subtopologyId = "1", .stateChangelogTopics = {{.name = "store"}}, .repartitionSourceTopics = {{"shuffle", 2}}}};
  request.activeTasks = request.standbyTasks = request.warmupTasks.emplace();
  return request;
}

kj::Promise<bool> administerCluster(BoundaryClient& client, const Names& names) {
  const std::string& topic = anyOf(client, names.topics);
  const int32_t timeoutMs = anyTimeoutMs(client);
  switch (client.random().below(9)) {
    case 0: return client.send(wire::ListTransactionsRequest{});
    case 1:
      return client.send(wire::DescribeTransactionsRequest{.transactionalIds = {anyOf(client, names.transactions)}});
    case 2: return client.send(wire::ListConfigResourcesRequest{});
    case 3: return client.send(wire::MetadataRequest{.topics = {{{.name = topic}}}, .allowAutoTopicCreation = false});
    case 4: return alterConfig(client, kTopicResource, topic);
    case 5:
      return client.send(wire::CreatePartitionsRequest{
          .topics = {{.name = topic, .count = client.between(3, 6), .assignments = std::nullopt}},
          .timeoutMs = timeoutMs});
    case 6:
      return client.send(wire::DeleteRecordsRequest{
          .topics = {{.name = topic, .partitions = {{.partitionIndex = anyPartition(client), .offset = -1}}}},
          .timeoutMs = timeoutMs});
    case 7: return client.send(wire::FindCoordinatorRequest{.key = anyOf(client, names.groups)}, client.between(0, 3));
    default:
      return client.send(wire::FindCoordinatorRequest{.keyType = 1, .coordinatorKeys = names.transactions},
                         client.between(4, 6));
  }
}

}  // namespace

Co<void> createTopic(BoundaryClient& client, Names& names, std::string name) {
  wire::CreateTopicsRequest request{.timeoutMs = kSessionTimeoutMs};
  request.topics.push_back({.name = name, .numPartitions = kTopicPartitions, .replicationFactor = 1});
  wire::CreateTopicsResponse response;
  const bool isAnswered = co_await client.call(std::move(request), response, 7);
  if (isAnswered && response.topics.at(0).errorCode == Error::none) names.topicIds[name] = response.topics[0].topicId;
}

Co<void> runClassicMember(BoundaryClient& client, Names& names) {
  for (;;) {
    Membership member = newMembership(client, names);
    bool isStable = false;
    for (uint64_t steps = client.random().below(40); steps > 0; --steps) {
      co_await client.pause(kPause);
      if (!isStable) {
        isStable = co_await joinAndSync(client, member);
        continue;
      }
      co_await commitOffset(client, names, member);
      wire::HeartbeatRequest request{.groupId = member.group,
                                     .generationId = member.epoch,
                                     .memberId = member.id,
                                     .groupInstanceId = member.instance};
      wire::HeartbeatResponse response;
      const bool isAnswered = co_await client.call(std::move(request), response);
      isStable = isAnswered && response.errorCode == Error::none;
    }
    if (client.random().chance(2, 3)) co_await leaveGroup(client, member);
    co_await client.pause(3s);
  }
}

Co<void> runConsumerMember(BoundaryClient& client, Names& names) {
  for (;;) {
    Membership member = newMembership(client, names);
    member.id = client.random().chance(1, 4) ? longestString('m') : client.random().uuid().toString();
    std::vector<wire::ConsumerGroupHeartbeatRequest::TopicPartitions> owned;
    for (uint64_t steps = client.random().between(1, 30); steps > 0; --steps) {
      co_await client.pause(kPause);
      wire::ConsumerGroupHeartbeatRequest request{
          .groupId = member.group, .memberId = member.id, .memberEpoch = member.epoch, .instanceId = member.instance};
      if (member.epoch == 0) owned.clear();
      request.topicPartitions = owned;
      if (member.epoch == 0 || client.random().chance(1, 8)) {
        request.rackId = "rack";
        request.rebalanceTimeoutMs = anyTimeoutMs(client);
        request.subscribedTopicNames = member.topics;
        request.serverAssignor = client.random().chance(1, 2) ? "range" : "uniform";
        if (client.random().chance(1, 3)) request.subscribedTopicRegex = client.random().chance(1, 2) ? "t.*" : "";
      }
      if (steps == 1 && client.random().chance(2, 3)) request.memberEpoch = member.instance ? -2 : -1;
      wire::ConsumerGroupHeartbeatResponse response;
      if (!co_await client.call(std::move(request), response)) continue;
      member.epoch = response.errorCode == Error::none ? std::max(response.memberEpoch, 0) : 0;
      if (response.assignment) {
        owned.clear();
        for (const auto& topic : response.assignment->topicPartitions)
          owned.push_back({.topicId = topic.topicId, .partitions = topic.partitions});
      }
      if (member.epoch > 0) co_await commitOffset(client, names, member);
    }
    co_await client.pause(6s);
  }
}

Co<void> runShareHeartbeats(BoundaryClient& client, Names& names) {
  for (;;) {
    wire::ShareGroupHeartbeatRequest request{anyShareGroup(client), client.random().uuid().toString()};
    for (uint64_t steps = client.random().between(1, 30); steps > 0; --steps) {
      co_await client.pause(kPause);
      request.subscribedTopicNames.reset();
      if (request.memberEpoch == 0 || client.random().chance(1, 8))
        request.subscribedTopicNames = newMembership(client, names).topics;
      if (steps == 1 && client.random().chance(2, 3)) request.memberEpoch = -1;
      wire::ShareGroupHeartbeatResponse response;
      if (co_await client.call(request, response)) request.memberEpoch = std::max(response.memberEpoch, 0);
    }
    co_await client.pause(6s);
  }
}

Co<void> runStreamsMember(BoundaryClient& client, Names& names) {
  auto own = [](const auto& assigned, auto& owned) {
    if (!assigned) return;
    owned.emplace();
    for (const auto& tasks : *assigned) owned->push_back({tasks.subtopologyId, tasks.partitions});
  };
  for (;;) {
    Membership member = newMembership(client, names);
    member.group = anyStreamsGroup(client, names);
    member.id = client.random().chance(1, 4) ? longestString('m') : client.random().uuid().toString();
    wire::StreamsGroupHeartbeatRequest request;
    for (uint64_t steps = client.random().between(1, 30); steps > 0; --steps) {
      co_await client.pause(kPause);
      request.topology.reset();
      if (member.epoch == 0) request = streamsJoin(client, names);
      request.groupId = member.group;
      request.memberId = member.id;
      request.instanceId = member.instance;
      request.memberEpoch = steps > 1 || client.random().chance(1, 3) ? member.epoch : member.instance ? -2 : -1;
      wire::StreamsGroupHeartbeatResponse response;
      if (!co_await client.call(request, response)) continue;
      member.epoch = std::max(response.memberEpoch, 0);
      own(response.activeTasks, request.activeTasks);
      own(response.standbyTasks, request.standbyTasks);
      if (member.epoch > 0) co_await commitOffset(client, names, member);
    }
    co_await client.pause(6s);
  }
}

Co<void> runProducer(BoundaryClient& client, Names& names) {
  for (;;) {
    ProducerProcess process{.id = anyOf(client, names.transactions), .bumpsEpoch = client.random().chance(1, 2)};
    bool isReady = false;
    for (uint64_t transactions = client.random().between(1, 20); transactions > 0; --transactions) {
      co_await client.pause(kPause);
      if (!isReady) isReady = co_await initProducer(client, process);
      if (!isReady) continue;
      for (uint64_t records = client.random().below(3); records > 0; --records)
        co_await produceRecord(client, names, process);
      if (client.random().chance(1, 2)) co_await commitInTransaction(client, names, process);
      if (client.random().chance(1, 10)) co_await client.pause(5s);
      wire::EndTxnRequest request{.transactionalId = process.id,
                                  .producerId = process.producer,
                                  .producerEpoch = process.epoch,
                                  .committed = client.random().chance(2, 3)};
      wire::EndTxnResponse response;
      const int16_t version = process.bumpsEpoch ? int16_t{5} : client.between(0, 4);
      const bool isAnswered = co_await client.call(std::move(request), response, version);
      isReady = isAnswered && response.errorCode == Error::none;
      if (!isReady || !process.bumpsEpoch) continue;
      process.producer = response.producerId;
      process.epoch = response.producerEpoch;
      process.sequences.clear();
    }
  }
}

Co<void> runAdministrator(BoundaryClient& client, Names& names) {
  for (;;) {
    co_await client.pause(kPause);
    co_await administerGroups(client, names);
    co_await administerGroupTypes(client, names);
    co_await administerCluster(client, names);
    if (!client.random().chance(1, 20)) continue;
    const std::string topic = anyOf(client, names.topics);
    wire::DeleteTopicsRequest request{.topicNames = {topic}, .timeoutMs = anyTimeoutMs(client)};
    co_await client.send(std::move(request), client.between(1, 5));
    co_await client.pause(1s);
    co_await createTopic(client, names, topic);
  }
}

}  // namespace mq::sim
