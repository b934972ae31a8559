#include "monitor/rules/racks.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/escape.h"

namespace mq::monitor {
namespace {

using admin::Facts, admin::NodeFacts;
using CountByRack = std::map<Rack, size_t>;

enum class Harm : uint8_t { none, refusing, offline };

Harm harmOf(const admin::TopicFacts& topic, size_t replicas, size_t failed) {
  return failed == replicas                                 ? Harm::offline
         : replicas - failed < topic.inSyncNeeded(replicas) ? Harm::refusing
                                                            : Harm::none;
}

bool mayTakeWork(const NodeFacts& node) { return !node.isFenced && !node.isShutDown && !node.isDrained; }

bool mayTakeReplicas(const NodeFacts& node) { return mayTakeWork(node) && !node.isCordoned; }

std::map<int32_t, Rack> racksByNode(const Facts& facts) {
  std::map<int32_t, Rack> racks;
  for (const auto* nodes : {&facts.nodes, &facts.controllers})
    for (const NodeFacts& node : *nodes) racks[node.id] = node.rack;
  return racks;
}

CountByRack votersByRack(const Facts& facts, int32_t leaving = -1) {
  CountByRack voters;
  if (!facts.quorum) return voters;
  std::map<int32_t, Rack> racks = racksByNode(facts);
  for (const auto& voter : facts.quorum->voters)
    if (voter.id != leaving && racks[voter.id]) ++voters[racks[voter.id]];
  return voters;
}

// Calls visit(topic, partition, rack, its replicas in that rack, all its replicas).
void visitRacksOfPartitions(const Facts& facts, const auto& visit) {
  std::map<int32_t, Rack> racks = racksByNode(facts);
  for (const admin::TopicFacts& topic : facts.topics) {
    for (const admin::PartitionFacts& partition : topic.partitions) {
      CountByRack held;
      for (const int32_t id : partition.replicas)
        if (std::ranges::count(partition.removing, id) == 0) ++held[racks[id]];
      for (const auto& [rack, count] : held)
        visit(topic, partition.index, rack, count, partition.replicas.size() - partition.removing.size());
    }
  }
}

// What the fullest rack has if so many replicas or votes are spread as evenly as these nodes allow.
size_t leastInOneRack(const CountByRack& nodes, size_t count) {
  for (size_t most = 1; most < count; ++most) {
    size_t room = 0;
    for (const auto& [rack, inRack] : nodes) room += std::min(inRack, most);
    if (room >= count) return most;
  }
  return count;
}

std::string rackText(const Rack& rack) { return rack ? "rack " + escapeText(*rack) : "the brokers that have no rack"; }

void warnOfPartitions(const Facts& facts, std::vector<Finding>& into) {
  CountByRack registered, usable;
  for (const NodeFacts& node : facts.nodes) {
    ++registered[node.rack];
    usable[node.rack] += mayTakeReplicas(node) ? 1 : 0;
  }
  if (registered.size() < 2) return;
  std::map<std::tuple<const admin::TopicFacts*, Rack, Harm>, std::vector<int32_t>>
      stopped;  // in the order of the topics
  std::set<std::pair<const admin::TopicFacts*, int32_t>> partitions;
  bool isRepairable = false;
  visitRacksOfPartitions(facts,
                         [&](const auto& topic, int32_t index, const Rack& rack, size_t failed, size_t replicas) {
                           const Harm harm = harmOf(topic, replicas, failed);
                           if (harm <= harmOf(topic, replicas, leastInOneRack(registered, replicas))) return;
                           stopped[{&topic, rack, harm}].push_back(index);
                           partitions.emplace(&topic, index);
                           isRepairable |= harm > harmOf(topic, replicas, leastInOneRack(usable, replicas));
                         });
  if (stopped.empty()) return;
  Finding finding{.cause = "rack-stops-partitions",
                  .summary = fmt::format("{} if one rack fails, although the brokers allow a layout that does better",
                                         counted(partitions.size(), "partition stops", "partitions stop")),
                  .next = "mq cluster balance --dry-run",
                  .subject = Subject(),
                  .advice = "spread their replicas over the racks",
                  .adviceCommand = facts.suggest("cluster balance")};
  for (const auto& [key, indexes] : stopped) {
    const auto& [topic, rack, harm] = key;
    finding.evidence.push_back(fmt::format("{}: without {}, {} of {} {}", topic->name, rackText(rack), indexes.size(),
                                           counted(topic->partitions.size(), "partition"),
                                           harm == Harm::offline ? "would be offline" : "would reject acks=all"));
  }
  if (!isRepairable) {
    const NodeFacts& needed = *std::ranges::min_element(facts.nodes, {}, [&](const NodeFacts& node) {
      return std::tuple(mayTakeReplicas(node), usable[node.rack], node.isDrained);
    });
    finding.advice = fmt::format("if broker {} stays in the cluster, {} once it {}", needed.id, finding.advice,
                                 needed.isCordoned  ? "no longer has cordoned.log.dirs=*"
                                 : needed.isDrained ? "is resumed"
                                                    : "runs");
    if (needed.isDrained)
      finding.adviceCommand =
          facts.suggest(fmt::format("broker resume {}", needed.id)) + " && " + finding.adviceCommand;
  }
  into.push_back(std::move(finding));
}

void warnOfQuorum(const Facts& facts, const Rack& rack, std::vector<Finding>& into) {
  std::map<int32_t, Rack> racks = racksByNode(facts);
  CountByRack nodes;
  for (const NodeFacts& broker : facts.nodes) ++nodes[broker.rack];
  for (const NodeFacts& controller : facts.controllers)
    if (controller.rack) ++nodes[controller.rack];  // a silent one may be in any
  const size_t voters = facts.quorum->voters.size(), tolerated = (voters - 1) / 2;
  if (leastInOneRack(nodes, voters) > tolerated) return;
  std::vector<int32_t> inRack;
  for (const auto& voter : facts.quorum->voters)
    if (racks[voter.id] == rack) inRack.push_back(voter.id);
  Finding finding{.cause = "rack-stops-quorum",
                  .summary = fmt::format("the quorum is lost if {} fails, because it has {} of the {} voters",
                                         rackText(rack), inRack.size(), voters),
                  .evidence = {fmt::format("nodes {} are in {}", fmt::join(inRack, ", "), rackText(rack))},
                  .next = "mq cluster quorum",
                  .subject = Subject(),
                  .advice = "give one of these votes to a node in another rack"};
  const int32_t leaving = inRack.back() == facts.quorum->leader ? inRack.front() : inRack.back();
  if (const auto next = proposeVoter(facts, leaving); next && next->votersInRack < tolerated && racks[next->id] != rack)
    finding.adviceCommand = facts.suggest(fmt::format("cluster join {}", next->id)) + " && " +
                            facts.suggest(fmt::format("cluster leave {}", leaving));
  else
    finding.advice += "; see: mq help cluster";
  into.push_back(std::move(finding));
}

std::vector<Rack> racksThatLoseQuorum(const Facts& facts) {
  std::vector<Rack> racks;
  for (const auto& [rack, voters] : votersByRack(facts))
    if (2 * voters >= facts.quorum->voters.size()) racks.push_back(rack);
  return racks;
}

}  // namespace

std::map<Rack, RackLoss> lossesByRack(const Facts& facts) {
  std::map<Rack, RackLoss> losses;
  visitRacksOfPartitions(
      facts, [&](const auto& topic, int32_t index, const Rack& rack, size_t failed, size_t replicas) {
        if (const Harm harm = harmOf(topic, replicas, failed); harm != Harm::none)
          (harm == Harm::offline ? losses[rack].offline : losses[rack].refusing).push_back({topic.name, index});
      });
  for (const Rack& rack : racksThatLoseQuorum(facts)) losses[rack].losesQuorum = true;
  return losses;
}

std::vector<Finding> avoidableRackLosses(const Facts& facts) {
  std::vector<Finding> findings;
  for (const Rack& rack : racksThatLoseQuorum(facts)) warnOfQuorum(facts, rack, findings);
  warnOfPartitions(facts, findings);
  return findings;
}

std::optional<ProposedVoter> proposeVoter(const Facts& facts, int32_t leaving) {
  CountByRack voters = votersByRack(facts, leaving);
  const NodeFacts* best = nullptr;
  // Among equals, a dedicated controller comes first, and a node whose rack is known.
  const auto rankOf = [&](const NodeFacts& node) { return std::pair(voters[node.rack], !node.rack); };
  for (const auto* nodes : {&facts.controllers, &facts.nodes}) {
    for (const NodeFacts& node : *nodes) {
      if (!mayTakeWork(node) || std::ranges::count(facts.quorum->voters, node.id, &admin::QuorumFacts::Voter::id) > 0)
        continue;
      if (best == nullptr || rankOf(node) < rankOf(*best)) best = &node;
    }
  }
  if (best == nullptr) return std::nullopt;
  return ProposedVoter{best->id, voters[best->rack], voters[best->rack] > voters[racksByNode(facts)[leaving]]};
}

}  // namespace mq::monitor
