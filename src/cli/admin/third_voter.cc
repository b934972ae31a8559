#include "cli/admin/third_voter.h"

#include "cli/admin/survey.h"
#include "cli/client/config_admin.h"
#include "monitor/rules/racks.h"

namespace mq::cli {

std::string stepToThirdVoter(Client& client, const Quorum& quorum, int32_t leaving) {
  using Member = wire::DescribeQuorumResponse::ReplicaState;
  const auto& voters = quorum.currentVoters;
  if (voters.size() != 3 || std::ranges::count(voters, leaving, &Member::replicaId) == 0) return "";
  constexpr int64_t kLiveWithinMs = 10'000;
  const int64_t now = std::ranges::max(voters, {}, &Member::lastFetchTimestamp).lastFetchTimestamp;
  Facts facts{.quorum = QuorumFacts(), .controllers = surveyControllers(client)};
  for (const Member& voter : voters) facts.quorum->voters.push_back({.id = voter.replicaId});
  for (const auto& broker : describeCluster(client).brokers)
    facts.nodes.push_back({.id = broker.brokerId, .isFenced = broker.isFenced, .rack = broker.rack});
  const std::string first = client.where();
  for (NodeFacts& node : facts.nodes) {
    const auto observer = std::ranges::find(quorum.observers, node.id, &Member::replicaId);
    node.isFenced |= observer == quorum.observers.end() || now - observer->lastFetchTimestamp > kLiveWithinMs;
    if (!node.isFenced) node.isDrained = isKnownDrained(client, node.id);
  }
  client.returnTo(first);
  const auto next = monitor::proposeVoter(facts, leaving);
  const bool hasRacks = std::ranges::any_of(facts.nodes, [](const NodeFacts& node) { return node.rack.has_value(); });
  const bool mayShareRack =
      hasRacks && std::ranges::any_of(voters, [&](const Member& voter) {
        const auto isKnown = [&](const NodeFacts& node) { return node.id == voter.replicaId && node.rack; };
        return voter.replicaId != leaving && std::ranges::none_of(facts.nodes, isKnown) &&
               std::ranges::none_of(facts.controllers, isKnown);
      });
  if (!next || next->isMoreCrowded || mayShareRack)
    return fmt::format("start {} and make it a voter; see: mq help cluster",
                       next ? "a node in another rack than those of the remaining voters" : "another node");
  return "make another node a voter: " + client.suggest(fmt::format("cluster join {}", next->id));
}

}  // namespace mq::cli
