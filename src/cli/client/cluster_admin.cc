#include "cli/client/cluster_admin.h"

#include "controller/requests.h"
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

std::string stepToThirdVoter(Client& client, const Quorum& quorum, int32_t leaving) {
  const controller::QuorumState state = stateOf(quorum);
  using Replica = controller::QuorumState::Replica;
  if (state.voters.size() != 3 || std::ranges::count(state.voters, NodeId(leaving), &Replica::id) == 0) return "";
  const auto heard = std::ranges::max_element(state.observers, {}, &Replica::lastFetch);
  constexpr int64_t kLiveWithinMs = 10'000;
  const WallMs now = std::ranges::max(state.voters, {}, &Replica::lastFetch).lastFetch;
  if (heard == state.observers.end() || now - heard->lastFetch > kLiveWithinMs)
    return "start another node and make it a voter; see: mq help cluster";
  return "make another node a voter: " + client.suggest(fmt::format("cluster join {}", heard->id));
}

controller::QuorumState stateOf(const Quorum& quorum) {
  auto contactOf = [](const auto& member) -> controller::QuorumState::Replica {
    return {.id = NodeId(member.replicaId),
            .lastFetch = WallMs(member.lastFetchTimestamp),
            .lastCaughtUp = WallMs(member.lastCaughtUpTimestamp)};
  };
  controller::QuorumState state;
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
