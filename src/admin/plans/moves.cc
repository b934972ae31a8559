#include "admin/plans/moves.h"

#include <algorithm>

#include "base/escape.h"
#include "base/wording.h"
#include "quorum/live_majority.h"
#include "quorum/requests.h"

namespace mq::admin {
namespace {

bool listsBroker(const Replicas& replicas, int32_t broker) { return std::ranges::count(replicas, broker) > 0; }

Failure missingPartition(const TopicPartition& name) {
  return failure(Error::unknownTopicOrPartition, "partition {} does not exist; nothing was changed", name);
}

Failure unusableBroker(int32_t broker, std::string_view state = "not online") {
  return failure(Error::invalidReplicaAssignment, "broker {} is {}; nothing was changed", broker, state);
}

// Every plan comes from here.
Result<Assignment> planOnUndrained(const ClusterLayout& layout, const PlanWish& wish) {
  Racks usable = layout.alive, others;
  Replicas drained;
  for (const auto& [id, broker] : layout.brokers) {
    const bool isSpared = broker.isDrained == true || broker.isCordoned;
    if (isSpared && !wish.to && usable.erase(id) > 0 && !wish.away.contains(id)) drained.push_back(id);
    if (!usable.contains(id)) others[id] = broker.rack;
  }
  Result<Assignment> plan =
      planReassignment(usable, layout.assigned, wish, others, wish.to ? balance::Sizes() : layout.sizes);
  if (plan || drained.empty()) return plan;
  return failure(
      plan.errorCode(),
      "{}, and drained or cordoned brokers ({}) get no replicas until they are resumed or lose cordoned.log.dirs=*",
      plan.failure().message, fmt::join(drained, ", "));
}

// A broker that is not registered counts as a rack of its own, as in the plans.
std::set<std::string> rackNamesOf(const ClusterLayout& layout, const Replicas& replicas) {
  std::set<std::string> names;
  for (const int32_t id : replicas) {
    const auto broker = layout.brokers.find(id);
    names.insert(broker == layout.brokers.end() ? fmt::format("the rack of broker {}", id)
                 : broker->second.rack          ? "rack " + escapeText(*broker->second.rack)
                                                : "the brokers without a rack");
  }
  return names;
}

}  // namespace

void ClusterLayout::add(const TopicPartition& name, Partition partition, const Replicas& removing) {
  std::erase_if(assigned[name] = partition.replicas, [&](int32_t broker) { return listsBroker(removing, broker); });
  partitions[name] = std::move(partition);
}

Result<Assignment> proposeMoves(const ClusterLayout& layout, PlanWish wish) {
  wish.balance = wish.balance || wish.to || (wish.away.empty() && !wish.replicas);
  for (const int32_t broker : wish.to.value_or(std::set<int32_t>()))
    if (!layout.alive.contains(broker)) return unusableBroker(broker);
  return planOnUndrained(layout, wish);
}

Result<Assignment> planBalance(const ClusterLayout& layout) {
  for (const auto& [id, broker] : layout.brokers) {
    if (layout.alive.contains(id) && !broker.isDrained.has_value())
      return failure(Error::clusterAuthorizationFailed,
                     "cannot tell whether broker {} is drained; that needs DescribeConfigs on the cluster", id);
  }
  return planOnUndrained(layout, {.balance = true});
}

Result<Assignment> planMoves(const ClusterLayout& layout, Assignment wanted) {
  for (const auto& [name, replicas] : wanted) {
    if (!layout.partitions.contains(name)) return missingPartition(name);
    for (const int32_t broker : replicas) {
      if (std::ranges::count(replicas, broker) > 1)
        return unusableBroker(broker, fmt::format("listed twice for {}", name));
      if (!layout.alive.contains(broker) && !listsBroker(layout.partitions.at(name).replicas, broker))
        return unusableBroker(broker, fmt::format("not online, so it cannot take {}", name));
    }
  }
  std::erase_if(wanted, [&](const auto& change) { return layout.assigned.at(change.first) == change.second; });
  return wanted;
}

Result<Assignment> planCancel(const ClusterLayout& layout, const std::vector<TopicPartition>& chosen) {
  for (const TopicPartition& name : chosen)
    if (!layout.partitions.contains(name)) return missingPartition(name);
  Assignment changes;
  for (const auto& [name, partition] : layout.partitions)
    if (partition.isMoving && (chosen.empty() || std::ranges::binary_search(chosen, name))) changes[name] = {};
  return changes;
}

std::optional<std::string> racksLostBy(const ClusterLayout& layout, const Assignment& changes) {
  if (std::ranges::none_of(layout.brokers, [](const auto& one) { return one.second.rack.has_value(); })) return {};
  std::vector<TopicPartition> narrowed;
  std::set<std::string> lost;
  for (const auto& [name, replicas] : changes) {
    const auto before = rackNamesOf(layout, layout.assigned.at(name)), after = rackNamesOf(layout, replicas);
    if (after.size() >= before.size()) continue;
    narrowed.push_back(name);
    std::ranges::set_difference(before, after, std::inserter(lost, lost.end()));
  }
  if (narrowed.empty()) return {};
  return fmt::format(
      "{} fewer racks, such as {}, because replicas leave {}; the failure of one rack can then stop them. To keep a "
      "rack, start or resume another broker in it, and then balance the cluster",
      counted(narrowed.size(), "partition will span", "partitions will span"), narrowed.back(),
      fmt::join(lost, " and "));
}

std::vector<TopicPartition> shrunkBy(const ClusterLayout& layout, const Assignment& changes) {
  std::vector<TopicPartition> shrunk;
  for (const auto& [name, replicas] : changes)
    if (!replicas.empty() && replicas.size() < layout.assigned.at(name).size()) shrunk.push_back(name);
  return shrunk;
}

std::optional<std::string> replicasLostBy(const ClusterLayout& layout, const Assignment& changes) {
  const std::vector<TopicPartition> shrunk = shrunkBy(layout, changes);
  if (shrunk.empty()) return {};
  const TopicPartition& least =
      *std::ranges::min_element(shrunk, {}, [&](auto& name) { return changes.at(name).size(); });
  const size_t left = changes.at(least).size();
  std::string text = fmt::format("{} fewer replicas, such as {} with {} instead of {}",
                                 counted(shrunk.size(), "partition will have", "partitions will have"), least, left,
                                 layout.assigned.at(least).size());
  if (left == 1) text += "; the loss of one disk then loses records";
  if (std::ranges::any_of(shrunk, [](const TopicPartition& name) { return name.topic.starts_with("__"); }))
    text += ". This includes internal topics, which hold the state of groups and transactions";
  return text;
}

Result<LeaderTransfer> planLeaderTransfer(const ClusterLayout& layout, const std::vector<TopicPartition>& chosen,
                                          int32_t broker) {
  LeaderTransfer plan;
  for (const TopicPartition& name : chosen) {
    if (!layout.partitions.contains(name)) return missingPartition(name);
    const ClusterLayout::Partition& partition = layout.partitions.at(name);
    // The controller's own move gives way, unless its new replica counts already.
    if (partition.isMoving && (partition.balancingTo < 0 || listsBroker(partition.inSync, partition.balancingTo)))
      return failure(Error::reassignmentInProgress, "{} is being reassigned; nothing was changed", name);
    if (!listsBroker(partition.inSync, broker))
      return failure(Error::invalidReplicaAssignment,
                     "{} is in sync on [{}], but not on broker {}; nothing was changed", name,
                     fmt::join(partition.inSync, ","), broker);
    Replicas replicas = partition.replicas;
    std::erase(replicas, partition.balancingTo);
    std::erase(replicas, broker);
    replicas.insert(replicas.begin(), broker);
    if (replicas != partition.replicas) plan.changes[name] = std::move(replicas);
    if (partition.leader != broker) plan.elected.push_back(name);
  }
  if (!layout.alive.contains(broker)) return unusableBroker(broker);
  const std::optional<bool> isDrained = layout.brokers.at(broker).isDrained;
  if (isDrained == true) return unusableBroker(broker, "drained");
  if (!isDrained.has_value())
    plan.warning =
        fmt::format("cannot tell whether broker {} is drained; if so, the controller refuses to elect it", broker);
  return plan;
}

Result<Decommission> planDecommission(const ClusterLayout& layout, const quorum::QuorumState& quorum, int32_t broker,
                                      bool hasUnseenReplicas) {
  const auto refuse = [&](Error error, std::string_view reason) {
    return failure(error, "cannot decommission broker {}: {}", broker, reason);
  };
  Decommission plan;
  for (const auto& [name, partition] : layout.partitions)
    if (listsBroker(partition.replicas, broker)) plan.held.insert(name);
  const bool isRegistered = layout.brokers.contains(broker);
  if (!isRegistered && plan.held.empty())
    return failure(Error::brokerIdNotRegistered, "broker {} does not exist", broker);
  if (hasUnseenReplicas)
    return refuse(Error::topicAuthorizationFailed, "it holds topics that this user may not describe");
  const bool isOnline = isRegistered && layout.brokers.at(broker).isOnline;
  if (isOnline && std::ranges::count_if(layout.brokers, [](const auto& one) { return one.second.isOnline; }) == 1)
    return refuse(Error::invalidRequest, "it is the only broker online");
  plan.isVoter = std::ranges::count(quorum.voters, NodeId(broker), &quorum::QuorumState::Replica::id) > 0;
  if (isOnline && plan.isVoter) {
    if (const auto safe = quorum::predictLiveMajority(quorum, NodeId(broker), false); !safe)
      return refuse(safe.errorCode(), safe.failure().message);
  }
  auto changes = planOnUndrained(layout, {.away = {broker}});
  if (!changes) return refuse(changes.errorCode(), changes.failure().message + ". Add a broker first");
  plan.changes = std::move(*changes);
  if (plan.held.empty()) plan.step = isOnline ? Decommission::Step::stopProcess : Decommission::Step::unregister;
  return plan;
}

}  // namespace mq::admin
