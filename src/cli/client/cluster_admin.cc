#include "cli/client/cluster_admin.h"

#include "quorum/requests.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_quorum_request.h"

namespace mq::cli {

wire::DescribeClusterResponse describeCluster(Client& client) {
  auto answer = client.call(wire::DescribeClusterRequest{.includeFencedBrokers = true});
  failOnError(client.where(), answer.errorCode, answer.errorMessage);
  return answer;
}

Quorum describeQuorum(Client& client) {
  wire::DescribeQuorumRequest request;
  request.topics.push_back({.topicName = "__cluster_metadata", .partitions = {{.partitionIndex = 0}}});
  auto answer = client.call(request);
  failOnError(client.where(), answer.errorCode, answer.errorMessage);
  if (answer.topics.empty() || answer.topics[0].partitions.empty())
    fail(exitFailed, "{} returned no quorum information", client.where());
  const Quorum& quorum = answer.topics[0].partitions[0];
  failOnError(client.where(), quorum.errorCode, quorum.errorMessage);
  return quorum;
}

quorum::QuorumState stateOf(const Quorum& quorum) {
  auto contactOf = [](const auto& member) -> quorum::QuorumState::Replica {
    return {.id = NodeId(member.replicaId),
            .lastFetch = WallMs(member.lastFetchTimestamp),
            .lastCaughtUp = WallMs(member.lastCaughtUpTimestamp)};
  };
  quorum::QuorumState state;
  std::ranges::transform(quorum.currentVoters, std::back_inserter(state.voters), contactOf);
  std::ranges::transform(quorum.observers, std::back_inserter(state.observers), contactOf);
  return state;
}

std::vector<LogDirectory> logDirectories(Client& client, int32_t broker, const wire::DescribeLogDirsRequest& request) {
  auto answer = client.call(request, broker);
  failOnError("cannot describe the log directories of " + client.where(), answer.errorCode);
  return std::move(answer.results);
}

}  // namespace mq::cli
