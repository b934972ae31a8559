#include "cli/client/partition_sizes.h"

#include <future>

#include "base/address.h"
#include "cli/client/cluster_admin.h"
#include "metadata/acl.h"
#include "tier/actions.h"
#include "wire/describe_cluster_request.h"
#include "wire/tier_request.h"
#include "wire/tier_response.h"

namespace mq::cli {
namespace {

using BytesByPartition = std::map<TopicPartition, int64_t>;
constexpr std::chrono::seconds kSizesTimeout{2};

BytesByPartition requestSizes(Client& client, const wire::DescribeLogDirsRequest& request) try {
  BytesByPartition bytes;
  for (const LogDirectory& directory : logDirectories(client, Client::kAnyBroker, request))
    for (const auto& topic : directory.topics)
      for (const auto& partition : topic.partitions)
        if (!partition.isFutureKey) bytes[{topic.name, partition.partitionIndex}] = partition.partitionSize;
  return bytes;
} catch (const CommandError&) {
  return {};
}

// Every broker has them in its metadata. With validateOnly, a broker without a store returns no error.
std::map<std::string, int64_t> requestTieredSizes(Client& client) try {
  std::map<std::string, int64_t> bytes;
  if (client.versionOf<wire::TierRequest>() < 0) return bytes;
  const auto response =
      client.call(wire::TierRequest{.action = std::to_underlying(tier::Action::status), .validateOnly = true});
  for (const auto& partition : response.partitions) bytes[partition.topic] += partition.tieredBytes;
  return bytes;
} catch (const CommandError&) {
  return {};
}

}  // namespace

bool mayDescribeCluster(Client& client) try {
  const auto cluster = client.call(wire::DescribeClusterRequest{.includeClusterAuthorizedOperations = true});
  return (cluster.clusterAuthorizedOperations & 1 << static_cast<int>(metadata::AclOperation::describe)) != 0;
} catch (const CommandError&) {
  return false;
}

PartitionSizes::PartitionSizes(Client& client, const Arguments& arguments, const wire::MetadataResponse& metadata) {
  std::map<int32_t, wire::DescribeLogDirsRequest> requests;  // by leader
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      auto& topics = requests[partition.leaderId].topics;
      if (topics) topicEntry(*topics, topic.name.value_or("")).partitions.push_back(partition.partitionIndex);
    }
  }
  if (requests.empty() || !mayDescribeCluster(client)) return;
  tiered_ = requestTieredSizes(client);
  // The only broker is asked where it was reached: inside a container its advertised address may not work.
  if (metadata.brokers.size() == 1) {
    bytes_ = requestSizes(client, requests[metadata.brokers[0].nodeId]);
    return;
  }
  ClientOptions options = clientOptions(arguments);
  if (!arguments.has("request-timeout")) options.timeout = kSizesTimeout;
  std::vector<std::future<BytesByPartition>> running;
  for (const auto& broker : metadata.brokers) {
    if (!requests.contains(broker.nodeId)) continue;
    const ClientOptions own = options.forBroker(Address{broker.host, static_cast<uint16_t>(broker.port)}.toString());
    running.push_back(std::async(std::launch::async | std::launch::deferred, [own, &request = requests[broker.nodeId]] {
      Client leader(own);
      return requestSizes(leader, request);
    }));
  }
  for (auto& one : running) bytes_.merge(one.get());
}

int64_t PartitionSizes::of(const wire::MetadataResponse::MetadataResponseTopic& topic) const {
  int64_t total = 0;
  for (const auto& partition : topic.partitions) {
    const int64_t bytes = of({topic.name.value_or(""), partition.partitionIndex});
    if (bytes < 0) return -1;
    total += bytes;
  }
  return topic.partitions.empty() ? -1 : total;
}

}  // namespace mq::cli
