#include "monitor.h"

#include "cluster_client.h"
#include "monitor/rules/diagnosis.h"
#include "record/builder.h"
#include "wire/add_raft_voter_request.h"
#include "wire/add_raft_voter_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_cluster_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/metadata_request.h"
#include "wire/metadata_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/remove_raft_voter_request.h"
#include "wire/remove_raft_voter_response.h"

namespace mq::sim {

template <class Request>
Co<std::optional<typename Request::Response>> Monitor::call(Address broker, Request request, int16_t version,
                                                            Duration limit) {
  KafkaClient client(shard_, std::move(broker));
  std::optional<typename Request::Response> response;
  co_await attempted(client.call(std::move(request), version, limit).then([&](auto&& answer) {
    response = std::move(answer.message);
  }));
  co_return response;
}

Co<std::optional<wire::MetadataResponse>> Monitor::metadataAt(Address broker) {
  return call(std::move(broker), wire::MetadataRequest{.topics = std::nullopt}, 9);
}

Co<bool> Monitor::createTopic() {
  wire::CreateTopicsRequest request;
  request.topics = {{.name = kTopic, .numPartitions = kPartitions, .replicationFactor = 3}};
  const auto response = co_await call(anyBroker(), std::move(request), 7);
  co_return response && (errorOf(*response) == Error::none || errorOf(*response) == Error::topicAlreadyExists);
}

Co<bool> Monitor::changeMetadata(size_t bytes) {
  std::string value = fmt::format("{}:99", ++changes_);
  while (value.size() < bytes) value += fmt::format(",{}:999999999", 100'000'000 + value.size());
  wire::IncrementalAlterConfigsRequest request;
  request.resources = {{.resourceType = std::to_underlying(metadata::ResourceType::topic),
                        .resourceName = kTopic,
                        .configs = {{.name = "leader.replication.throttled.replicas", .value = value}}}};
  const auto response = co_await call(anyBroker(), std::move(request), 1);
  co_return response && response->responses.at(0).errorCode == Error::none;
}

Co<bool> Monitor::produceToAll() {
  const auto view = co_await metadataAt(anyBroker());
  if (!view || view->topics.empty()) co_return false;
  record::Workspace workspace;
  record::BatchBuilder builder({});
  builder.add({.timestamp = shard_.wallNow(), .value = asBytes("v")});
  const Buffer batch = builder.build(workspace);
  for (const auto& partition : view->topics[0].partitions) {
    const auto leader =
        std::ranges::find_if(view->brokers, [&](auto& one) { return one.nodeId == partition.leaderId; });
    if (leader == view->brokers.end()) co_return false;
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 1000};
    request.topicData = {
        {.name = kTopic, .partitionData = {{.index = partition.partitionIndex, .records = wire::Blob(batch)}}}};
    const Address address{leader->host, static_cast<uint16_t>(leader->port)};
    const auto response = co_await call(address, std::move(request), 9);
    if (!response || errorOf(*response) != Error::none) co_return false;
    const int64_t offset = response->responses.at(0).partitionResponses.at(0).baseOffset;
    if (offset < std::exchange(nextOffsets_[partition.partitionIndex], offset + 1))
      violated("offsets-grow: partition {} has acknowledged offset {} again", partition.partitionIndex, offset);
  }
  co_return true;
}

Co<bool> Monitor::isGreen() {
  const auto view = co_await metadataAt(anyBroker());
  if (!view) co_return false;
  admin::Facts facts;
  for (const auto& topic : view->topics) {
    auto& partitions = facts.topics.emplace_back().partitions;
    for (const auto& one : topic.partitions)
      partitions.push_back({one.partitionIndex, one.leaderId, one.replicaNodes, one.isrNodes, {}});
  }
  const wire::DescribeClusterRequest request{.includeConditions = true};
  for (const auto& broker : view->brokers) {
    const Address address{broker.host, static_cast<uint16_t>(broker.port)};
    const auto response = co_await call(address, request, 1, 5s);
    if (!response) co_return false;
    admin::NodeFacts& node = facts.nodes.emplace_back();
    node.id = broker.nodeId;
    for (const auto& one : response->conditions)
      node.conditions.push_back({one.name, one.isProblem, one.summary, one.items});
  }
  co_return monitor::diagnose(facts).isHealthy();
}

Co<bool> Monitor::isLive(Address http) {
  constexpr std::string_view kRequest = "GET /livez HTTP/1.1\r\nHost: node\r\n\r\n", kLive = "HTTP/1.1 200";
  kj::Own<Stream> stream = co_await shard_.network().connect(http);
  co_await stream->write(kRequest.data(), kRequest.size());
  std::string status(kLive.size(), ' ');
  co_await stream->read(status.data(), status.size());
  co_return status == kLive;
}

Co<Error> Monitor::changeVoter(metadata::Voter member, bool becomesVoter) {
  auto send = [&](auto request) {
    request.clusterId.reset();
    request.voterId = member.id.value();
    request.voterDirectoryId = member.directory;
    return call(anyBroker(), std::move(request), 0, 20s).then([](auto&& response) {
      return response ? response->errorCode : Error::networkException;
    });
  };
  if (becomesVoter) co_return co_await send(wire::AddRaftVoterRequest());
  co_return co_await send(wire::RemoveRaftVoterRequest());
}

}  // namespace mq::sim
