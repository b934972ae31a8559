#include "operator.h"

#include "answers.h"
#include "metadata/image.h"
#include "record/builder.h"
#include "table.h"
#include "tiering.h"
#include "wire/add_raft_voter_request.h"
#include "wire/add_raft_voter_response.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/describe_quorum_request.h"
#include "wire/describe_quorum_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/remove_raft_voter_request.h"
#include "wire/remove_raft_voter_response.h"

namespace mq::sim {
namespace {

constexpr int32_t kLoosePartitions = 4;
constexpr int32_t kWidePartitions = 1000;
constexpr int8_t kTopic = 2, kBroker = 4;

std::vector<int32_t> someBrokers(const Workload& w, Prng& random) {
  std::vector<int32_t> brokers;
  for (size_t count = std::min<size_t>(random.between(w.replicasMin, 4), w.brokers.size()); brokers.size() < count;) {
    auto broker = static_cast<int32_t>(random.between(1, w.brokers.size()));
    if (std::ranges::count(brokers, broker) == 0) brokers.push_back(broker);
  }
  return brokers;
}

Co<void> reassign(ClusterClient& client, TopicPartition partition, std::optional<std::vector<int32_t>> to,
                  uint64_t& taken) {
  wire::AlterPartitionReassignmentsRequest request;
  request.topics = {{.name = partition.topic, .partitions = {{.partitionIndex = partition.partition, .replicas = to}}}};
  auto answer = co_await client.call(std::move(request), 0, kPatience);
  for (const auto& topic : answer.message.responses) taken += topic.partitions.at(0).errorCode == Error::none;
}

Co<void> set(ClusterClient& client, int8_t type, std::string resource, std::string name, std::string value) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources = {{.resourceType = type, .resourceName = resource, .configs = {{.name = name, .value = value}}}};
  co_await attempted(client.call(std::move(request), 1, kPatience).ignoreResult());
}

// Any member gets a vote, or loses it.
Co<void> changeVoter(ClusterClient& client, Prng& random, bool mayRemove, std::map<std::string, uint64_t>& marks) {
  wire::DescribeQuorumRequest look;
  look.topics = {{.topicName = "__cluster_metadata", .partitions = {{.partitionIndex = 0}}}};
  auto quorum = co_await client.call(std::move(look), 2, kPatience);
  if (quorum.message.errorCode != Error::none) co_return;
  const auto& state = quorum.message.topics.at(0).partitions.at(0);
  const size_t chosen = random.below(state.currentVoters.size() + state.observers.size());
  if (chosen >= state.currentVoters.size()) {
    const auto& observer = state.observers[chosen - state.currentVoters.size()];
    wire::AddRaftVoterRequest add{
        .timeoutMs = 5000, .voterId = observer.replicaId, .voterDirectoryId = observer.replicaDirectoryId};
    add.clusterId.reset();
    marks["voter-added"] += (co_await client.call(std::move(add), 0, kPatience)).message.errorCode == Error::none;
  } else if (mayRemove) {
    const auto& voter = state.currentVoters[chosen];
    wire::RemoveRaftVoterRequest remove{.voterId = voter.replicaId, .voterDirectoryId = voter.replicaDirectoryId};
    remove.clusterId.reset();
    marks["voter-removed"] += (co_await client.call(std::move(remove), 0, kPatience)).message.errorCode == Error::none;
  }
}

}  // namespace

Co<void> changeVotersUntilStopped(Workload& w, bool mayRemove, std::map<std::string, uint64_t>& marks) {
  Prng random = w.random.fork();
  ClusterClient client(w.shard, w.brokers);
  while (!w.stopping) {
    co_await w.shard.after(random.between(1, random.chance(1, 2) ? 30 : 4000) * 1ms);
    co_await attempted(changeVoter(client, random, mayRemove, marks));
  }
}

Co<void> operateUntilStopped(Workload& w, std::map<std::string, uint64_t>& marks) {
  Prng random = w.random.fork();
  ClusterClient client(w.shard, w.brokers);
  TopicPartition partition{"first", 0};
  while (!w.stopping) {
    // Often the same partition again, while the last change is under way.
    if (auto topics = w.history.livingTopics(); !topics.empty() && random.chance(1, 2)) {
      topics.insert(topics.end(), {"__consumer_offsets", "__transaction_state", std::string(kTableTopic)});
      partition = {topics[random.below(topics.size())],
                   static_cast<int32_t>(random.below(static_cast<uint64_t>(w.partitions)))};
      co_await w.shard.after(random.between(0, 3000) * 1ms);
    }
    co_await w.shard.after(random.between(1, 30) * 1ms);
    const std::string broker = std::to_string(random.between(1, w.brokers.size()));
    switch (random.below(9)) {
      case 0:
        co_await attempted(
            client.call(wire::ElectLeadersRequest{.topicPartitions = std::nullopt}, 2, kPatience).ignoreResult());
        break;
      case 1: co_await set(client, kBroker, broker, "broker.drained", random.chance(1, 2) ? "true" : "false"); break;
      case 2: {
        std::string name = fmt::format("{}.replication.throttled.rate", random.chance(1, 2) ? "leader" : "follower");
        co_await set(client, kBroker, broker, name, std::to_string(random.between(200'000, 1'000'000)));
        break;
      }
      case 3:
        if (w.replicasMin == 1)
          co_await set(client, kTopic, partition.topic, "min.insync.replicas", std::to_string(random.between(1, 3)));
        break;
      case 4:
      case 5: co_await attempted(reassign(client, partition, std::nullopt, marks["reassignment-cancelled"])); break;
      default: co_await attempted(reassign(client, partition, someBrokers(w, random), marks["reassigned"]));
    }
  }
}

Co<void> createTopics(Workload& w, wire::CreateTopicsRequest request) {
  ClusterClient client(w.shard, w.brokers);
  co_await patiently<bool>(w.shard, "CreateTopics", [&]() -> Co<std::optional<bool>> {
    Error error = errorOf((co_await client.call(request, 7, kPatience)).message);
    co_return error == Error::none || error == Error::topicAlreadyExists ? std::optional(true) : std::nullopt;
  });
}

std::vector<wire::CreateTopicsRequest::CreatableTopicConfig> expiringConfigs(Prng& random) {
  return {{.name = "delete.retention.ms", .value = std::to_string(random.between(0, 1000))},
          {.name = "segment.ms", .value = std::to_string(random.between(300, 1500))},
          {.name = "min.cleanable.dirty.ratio", .value = "0.001"}};
}

Co<void> createLooseTopic(Workload& w) {
  wire::CreateTopicsRequest::CreatableTopic topic{
      .name = std::string(kLooseTopic),
      .numPartitions = kLoosePartitions,
      .replicationFactor = 2,
      .configs = {{.name = "unclean.leader.election.enable", .value = "true"}}};
  if (w.isTiered) {
    addTierConfigs(topic, w.random);
    topic.configs.push_back({.name = "internal.segment.bytes", .value = "1024"});
  }
  return createTopics(w, {.topics = {std::move(topic)}});
}

Co<void> createCachedTopic(Workload& w) {
  return createTopics(w, {.topics = {{.name = std::string(kCachedTopic),
                                      .numPartitions = kLoosePartitions,
                                      .replicationFactor = w.replicas,
                                      .configs = {{.name = "durability", .value = "page-cache"}}}}});
}

Co<void> produceLooselyUntilStopped(Workload& w, std::string_view topic) {
  ClusterClient client(w.shard, w.brokers);
  record::Workspace workspace;
  for (int32_t number = 0; !w.stopping && !w.isQuiet; ++number) {
    record::BatchBuilder builder({});
    builder.add({.timestamp = w.shard.wallNow(), .value = asBytes(std::to_string(number))});
    const Buffer batch = builder.build(workspace);
    wire::ProduceRequest request{.acks = 1, .timeoutMs = 1000};
    request.topicData = {{.name = std::string(topic),
                          .partitionData = {{.index = number % kLoosePartitions, .records = wire::Blob(batch)}}}};
    co_await attempted(client.call(std::move(request), 9, 500ms).ignoreResult());
    co_await w.shard.after(100ms);
  }
}

Co<void> createWideTopics(Workload& w, int32_t partitions) {
  for (int32_t i = 0; i < partitions / kWidePartitions; ++i) {
    wire::CreateTopicsRequest request;
    request.topics = {{.name = fmt::format("{}{}", kWideTopics, i),
                       .numPartitions = kWidePartitions,
                       .replicationFactor = w.replicas}};
    co_await createTopics(w, std::move(request));
  }
}

}  // namespace mq::sim
