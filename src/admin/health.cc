#include "admin/health.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "admin/topic_order.h"

namespace mq::admin {
namespace {

void addPartitionHealth(const Facts& facts, ClusterHealth& health) {
  std::set<int32_t> online;
  for (const NodeFacts& node : facts.nodes)
    if (!node.isFenced) online.insert(node.id);
  const auto reasons = leaderlessReasons(facts);
  for (const TopicFacts& topic : facts.topics) {
    for (const PartitionFacts& partition : topic.partitions) {
      for (int32_t node : partition.replicas)
        if (!online.contains(node)) health.brokersDown.insert(node);
      if (partition.leader >= 0 && partition.inSync.size() >= partition.replicas.size()) continue;
      UnhealthyPartition row{
          fmt::format("{}-{}", topic.name, partition.index),
          fmt::format("replicas {}, in sync {}", fmt::join(partition.replicas, ","),
                      partition.inSync.empty() ? "none" : fmt::to_string(fmt::join(partition.inSync, ",")))};
      if (auto reason = reasons.find(row.name); reason != reasons.end()) row.detail += "; " + reason->second;
      (partition.leader < 0 ? health.offline : health.underReplicated).push_back(std::move(row));
    }
  }
}

// An active controller of an older release does not report its voters, and a rolling upgrade relies on this check.
void addSilentVoters(const QuorumFacts& quorum, ClusterHealth& health) {
  if (quorum.leaderNow < 0 || std::ranges::count(health.conditions, kVoterCondition, &metrics::Condition::name) > 0)
    return;
  metrics::Condition silent{.name = std::string(kVoterCondition),
                            .summary = "voters do not respond to the active controller"};
  for (const QuorumFacts::Voter& voter : quorum.voters)
    if (quorum.isSilent(voter)) silent.items.push_back(fmt::format("node {}", voter.id));
  if (!silent.items.empty()) health.conditions.push_back(std::move(silent));
}

}  // namespace

ClusterHealth healthOf(const Facts& facts) {
  ClusterHealth health{.conditions = mergedConditions(facts)};
  metrics::Condition silent{.name = "broker-unreachable", .summary = "brokers cannot be reached from this machine"};
  for (const NodeFacts& node : facts.nodes)
    if (node.unreachable && !node.isFenced)
      silent.items.push_back(fmt::format("broker {} at {}: {}", node.id, node.address, *node.unreachable));
  if (!silent.items.empty()) health.conditions.push_back(std::move(silent));
  if (facts.quorum) addSilentVoters(*facts.quorum, health);
  addPartitionHealth(facts, health);
  return health;
}

metrics::Condition deniedConditions() {
  return {.name = "conditions-denied",
          .isProblem = false,
          .summary = "the brokers' own findings are not shown, because this user lacks Describe on the cluster"};
}

std::vector<metrics::Condition> mergedConditions(const Facts& facts) {
  std::vector<metrics::Condition> merged;
  std::set<std::pair<std::string_view, std::string_view>> seen;  // every broker repeats the cluster-wide items
  for (const NodeFacts& node : facts.nodes) {
    for (const metrics::Condition& condition : node.conditions) {
      const std::string& name = condition.name;
      if (name == "partitions-offline" || name == "partitions-under-min-isr" || name == "broker-fenced") continue;
      auto into = std::ranges::find(merged, name, &metrics::Condition::name);
      if (into == merged.end()) into = merged.insert(into, {name, condition.isProblem, condition.summary});
      for (const std::string& item : condition.items)
        if (seen.emplace(name, item).second) into->items.push_back(item);
    }
  }
  if (facts.noQuorum && std::ranges::count(merged, kNoQuorumCondition, &metrics::Condition::name) == 0)
    merged.insert(merged.begin(),
                  {std::string(kNoQuorumCondition), true, "no controller quorum is available", {*facts.noQuorum}});
  for (metrics::Condition& condition : merged)
    moveInternalLast(condition.items, [](const std::string& item) { return item.starts_with("__"); });
  return merged;
}

std::map<std::string, std::string> leaderlessReasons(const Facts& facts) {
  std::map<std::string, std::string> reasons;
  for (const NodeFacts& node : facts.nodes) {
    auto offline = std::ranges::find(node.conditions, "partitions-offline", &metrics::Condition::name);
    if (offline == node.conditions.end()) continue;
    for (const std::string& item : offline->items)
      if (size_t colon = item.find(": "); colon != item.npos)
        reasons.emplace(item.substr(0, colon), item.substr(colon + 2));
  }
  return reasons;
}

}  // namespace mq::admin
