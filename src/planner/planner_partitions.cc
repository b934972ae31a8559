// Decisions about single partitions: proposals of their leaders, elections that somebody asks for, reassignments.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <fmt/ranges.h>

#include "balance/placement.h"
#include "base/wording.h"
#include "elections/elections.h"
#include "elections/partition_invariants.h"
#include "planner/impaired_replicas.h"
#include "planner/planner.h"
#include "planner/topic_limits.h"

namespace mq::planner {

using metadata::Broker;
using metadata::Image;
using metadata::Partition;
using metadata::TopicRef;

namespace {

bool has(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

// In the order of topics and partitions, whatever the order of a request: what is decided of each.
using Decided = std::map<std::pair<std::string, int32_t>, Partition>;

Result<void> keepDecision(Decided& decided, const metadata::Topic& topic, int32_t index, Partition next) {
  if (auto ok = elections::checkChange(topic, index, next); !ok) return ok;
  decided[{topic.name, index}] = std::move(next);
  return {};
}

std::vector<metadata::Record> recordsOf(const Image& image, Decided decided, bool always = false) {
  elections::PartitionChanges changes;
  for (auto& [name, next] : decided) changes.add(*image.topic(name.first), name.second, std::move(next), always);
  return std::move(changes).take();
}

Result<void> checkProposal(const Image& image, NodeId leader, const Partition& now,
                           const AlterPartitionsRequest::Partition& asked) {
  if (now.leader != leader || asked.leaderEpoch < now.leaderEpoch)
    return failure(Error::fencedLeaderEpoch, "broker {} is the leader in epoch {}", now.leader, now.leaderEpoch);
  if (asked.leaderEpoch > now.leaderEpoch || asked.partitionEpoch > now.partitionEpoch)
    return failure(Error::notController, "this controller knows leader epoch {}, partition epoch {}", now.leaderEpoch,
                   now.partitionEpoch);
  if (asked.partitionEpoch < now.partitionEpoch)
    return failure(Error::invalidUpdateVersion, "the partition epoch is {}", now.partitionEpoch);
  std::set<NodeId> seen;
  for (const InSyncReplica& member : asked.isr) {
    if (!has(now.replicas, member.node) || !seen.insert(member.node).second)
      return failure(Error::invalidRequest, "broker {} is not a replica, or is named twice", member.node);
    if (member.node == leader) continue;
    const Broker* broker = image.broker(member.node);
    // Nothing is committed until this proposal is granted, so a member that the controller has left in may stay.
    const bool mayStay = has(now.isr, member.node) && !now.eligibleLeaders.empty();
    if (!broker || !(broker->mayHold() || mayStay) || broker->epoch != member.brokerEpoch)
      return failure(Error::ineligibleReplica, "broker {} is fenced, is stopping, or has restarted", member.node);
    if (now.isAway(member.node))
      return failure(Error::ineligibleReplica, "the disk of broker {} has failed", member.node);
  }
  if (!seen.contains(leader)) return failure(Error::invalidRequest, "the leader is missing in its own ISR");
  return {};
}

// Whether a live replica has not just lost an unclean election against the leader.
bool hasChallenger(Now now, const Partition& partition, const TopicIdPartition& id) {
  return std::ranges::any_of(partition.replicas, [&](NodeId node) {
    const bool hasLost =
        has(partition.diverged, node) && now.logs != nullptr &&
        elections::reportOf(*now.logs, node, id, LeaderEpoch(partition.leaderEpoch.value() - 1)) != nullptr;
    return node != partition.leader && elections::mayLead(now.image, node) != elections::MayLead::no && !hasLost &&
           !partition.isAway(node);
  });
}

// The replicas before the reassignment. The removed ones take the places of the added ones, which gives the former
// order if the reassignment only replaces replicas.
std::vector<NodeId> originalReplicas(const Partition& partition) {
  std::vector<NodeId> original;
  auto removed = partition.removing.begin();
  for (const NodeId node : partition.replicas) {
    if (has(partition.adding, node) && removed != partition.removing.end()) original.push_back(*removed++);
    if (!has(partition.adding, node) && !has(partition.removing, node)) original.push_back(node);
  }
  original.insert(original.end(), removed, partition.removing.end());
  return original;
}

bool isVerifiedInSync(const Partition& partition, NodeId node) {
  return has(partition.isr, node) && !partition.unverified.contains(node);
}

// The number of in-sync replicas that must be among `staying` if the others go at once.
size_t copiesNeeded(const Partition& partition, const std::vector<NodeId>& staying,
                    const elections::PartitionRules& rules) {
  const bool dropsCopy = std::ranges::any_of(candidatesOf(partition), [&](NodeId node) { return !has(staying, node); });
  return dropsCopy ? std::max(rules.minInSync, std::min<size_t>(2, partition.replicationFactor())) : 1;
}

size_t copiesAmong(const Partition& partition, const std::vector<NodeId>& nodes) {
  return static_cast<size_t>(
      std::ranges::count_if(nodes, [&](NodeId node) { return isVerifiedInSync(partition, node); }));
}

// A cancelled or replaced reassignment deletes at once the replicas that it has added and that do not stay.
Result<void> checkCopiesLeft(const Partition& partition, const std::vector<NodeId>& staying,
                             const elections::PartitionRules& rules) {
  const size_t left = copiesAmong(partition, staying), needed = copiesNeeded(partition, staying, rules);
  if (left >= needed) return {};
  std::vector<NodeId> best = partition.replicas;
  std::ranges::stable_sort(best, {}, [&](NodeId node) {
    return std::tuple(!isVerifiedInSync(partition, node), has(partition.adding, node));
  });
  best.resize(partition.replicationFactor());
  // A move with a replica that is not in sync ends only if an original replica is (Elections::finishReassignment).
  const auto isAdded = [&](NodeId node) { return has(partition.adding, node); };
  const auto lags = [&](NodeId node) { return !isVerifiedInSync(partition, node); };
  if (std::ranges::all_of(best, [&](NodeId node) { return isAdded(node) || lags(node); })) std::erase_if(best, lags);
  std::string advice = "Wait until more replicas are in sync";
  if (copiesAmong(partition, best) >= needed)
    advice = fmt::format("Reassign the partition to {} instead", fmt::join(best, ","));
  else if (copiesAmong(partition, best) > 0)
    advice += fmt::format(
        ", or first reassign the partition to {} and a running broker, and repeat this once that broker is in sync",
        fmt::join(candidatesOf(partition), ","));
  return failure(Error::invalidReplicaAssignment, "That would leave {} in sync, and {} needed. {}.",
                 counted(left, "replica"), counted(needed, "is", "are"), advice);
}

}  // namespace

Plan<AlterPartitionsResponse> Planner::alterPartitions(Now now, const AlterPartitionsRequest& request) const {
  Plan<AlterPartitionsResponse> plan;
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  const Broker* broker = now.image.broker(request.broker);
  Decided decided;
  for (const AlterPartitionsRequest::Partition& asked : request.partitions) {
    auto decide = [&]() -> Result<void> {
      if (!broker || broker->epoch != request.brokerEpoch || broker->fenced)
        return failure(Error::staleBrokerEpoch, "broker {} is not registered with epoch {}, or fenced", request.broker,
                       request.brokerEpoch);
      TopicRef topic = now.image.topic(asked.id.topic);
      const Partition* present = topic ? topic->partition(asked.id.partition) : nullptr;
      if (!present) return failure(Error::unknownTopicId, "there is no such partition");
      std::pair key(topic->name, asked.id.partition);
      if (decided.contains(key)) return failure(Error::invalidRequest, "the partition is named twice");
      if (auto ok = checkProposal(now.image, request.broker, *present, asked); !ok) return ok;
      if (now.space == Space::none) return noSpace();
      Partition next = *present;
      elections::PartitionRules rules = elections.rulesOf(*topic, next.replicationFactor());
      std::vector<NodeId> isr;
      for (const InSyncReplica& member : asked.isr) isr.push_back(member.node);
      // A replica on a slow disk catches up whenever the partition is idle. It returns only where it is needed.
      auto staysOut = [&](NodeId node) { return !has(present->isr, node) && isOnSlowDisk(now, node, asked.id); };
      const auto slow = static_cast<size_t>(std::ranges::count_if(isr, staysOut));
      if (slow > 0 && isr.size() - slow >= rules.minInSync) {
        std::erase_if(isr, staysOut);
        if (std::ranges::is_permutation(isr, present->isr) && present->eligibleLeaders.empty())
          return failure(Error::ineligibleReplica, "the disk of the new replica is slow");
      }
      if (isr.size() >= rules.minInSync) next.eligibleLeaders.clear();
      elections::Elections::setInSync(next, std::move(isr), rules);
      elections::Elections::finishReassignment(
          next, [&](NodeId node) { return elections::mayLead(now.image, node); }, rules);
      if (auto ok = elections::checkHandOver(now.prepared, asked.id, *present, next.leader); !ok) return ok;
      return keepDecision(decided, *topic, key.second, std::move(next));
    };
    plan.response.partitions.push_back({asked.id, decide()});
  }
  // Also where nothing changes: with the new partition epoch the leader knows that no earlier proposal can be taken.
  plan.records = recordsOf(now.image, std::move(decided), true);
  return plan;
}

// A forgotten last candidate stays one, with an empty log. That log leads unless another replica has a better one.
static Partition withoutDisk(const Now& now, const Partition& present, NodeId broker, bool isForgotten,
                             const elections::PartitionRules& rules) {
  Partition next = present;
  elections::Elections::markAway(next, broker);
  if (isForgotten) {
    std::erase(next.away, broker);
    if (candidatesOf(next) == std::vector{broker})
      metadata::doubtSoleCandidate(next);
    else
      elections::Elections::doubt(next, broker);
    metadata::doubtOlderCopyIfAlone(next);
  }
  elections::Elections::elect(next, [&](NodeId node) { return elections::mayLead(now.image, node); }, rules);
  elections::Elections::setLeader(next, next.leader);
  return next;
}

Plan<AlterPartitionsResponse> Planner::withdrawReplicas(Now now, const WithdrawReplicasRequest& request) const {
  Plan<AlterPartitionsResponse> plan;
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  auto others = [&](NodeId node) {
    return node == request.broker ? elections::MayLead::no : elections::mayLead(now.image, node);
  };
  Decided decided;
  auto withdraw = [&](const WithdrawReplicasRequest::Partition& asked) -> Result<void> {
    const Broker* broker = now.image.broker(request.broker);
    if (!broker || broker->epoch != request.brokerEpoch) return Error::staleBrokerEpoch;
    const Partition* present = now.image.partition(asked.id);
    if (!present || !has(present->replicas, request.broker)) return Error::notLeaderOrFollower;
    if (now.space == Space::none) return noSpace();
    TopicRef topic = now.image.topic(asked.id.topic);
    const elections::PartitionRules rules = elections.rulesOf(*topic, present->replicationFactor());
    if (asked.leaderEpoch != kNoLeaderEpoch && asked.leaderEpoch != present->leaderEpoch)
      return Error::fencedLeaderEpoch;
    if (asked.isAway || asked.isForgotten)
      return keepDecision(decided, *topic, asked.id.partition,
                          withoutDisk(now, *present, request.broker, asked.isForgotten, rules));
    if (present->isAway(request.broker) && present->leader == kNoNode)
      return failure(Error::leaderNotAvailable, "the partition has no leader to copy from");
    if (!asked.isDamaged) {
      Result<Partition> relieved = withoutFullReplica(now, asked.id, request.broker, rules);
      if (!relieved) return relieved.failure();
      return keepDecision(decided, *topic, asked.id.partition, std::move(*relieved));
    }
    Partition next = *present;
    elections::Elections::doubt(next, request.broker);
    metadata::doubtOlderCopyIfAlone(next);
    std::erase(next.away, request.broker);
    if (!elections::Elections::elect(next, others, rules)) {
      // Without a leader the replicas report their logs, and the unclean election follows. The files stay until then.
      if (rules.unclean && present->leader == request.broker && hasChallenger(now, *present, asked.id))
        std::ignore = keepDecision(decided, *topic, asked.id.partition, std::move(next));
      return failure(Error::eligibleLeadersNotAvailable,
                     "no other replica that holds all committed records is alive: start one, or accept the loss "
                     "(mq help recovery)");
    }
    elections::Elections::setLeader(next, next.leader);
    return keepDecision(decided, *topic, asked.id.partition, std::move(next));
  };
  for (const auto& asked : request.partitions) plan.response.partitions.push_back({asked.id, withdraw(asked)});
  plan.records = recordsOf(now.image, std::move(decided));
  return plan;
}

Plan<ElectLeadersResponse> Planner::electLeaders(Now now, const ElectLeadersRequest& request) const {
  Plan<ElectLeadersResponse> plan;
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  Decided decided;
  auto elect = [&](const metadata::Topic& topic, int32_t index, std::string& loss) -> Result<void> {
    const Partition& present = *topic.partition(index);
    Partition next = present;
    elections::PartitionRules rules = elections.rulesOf(topic, next.replicationFactor());
    if (request.unclean) {
      if (present.leader != kNoNode)
        return failure(Error::electionNotNeeded, "Leader election not needed for topic partition.");
      const metadata::TierHead& head = *now.image.tierHead({topic.id, index});
      rules.wasTiered = head.sequence > 0 && head.isEmpty();
      auto alive = [&](NodeId node) { return elections::mayLead(now.image, node); };
      const elections::ReplicaLogs none;
      Result<std::string> elected =
          elections::electBestLog(next, {topic.id, index}, now.logs ? *now.logs : none, alive, rules);
      if (!elected) return elected.failure();
      loss = std::move(*elected);
    } else {
      NodeId preferred = present.replicas.front();
      if (present.leader == preferred)
        return failure(Error::electionNotNeeded, "Leader election not needed for topic partition.");
      if (elections::mayLead(now.image, preferred) != elections::MayLead::yes ||
          !elections::Elections::electThis(next, preferred))
        return failure(Error::preferredLeaderNotAvailable,
                       "The preferred leader was not available. Broker {} is down, drained, or not in sync.",
                       preferred);
    }
    if (now.space == Space::none) return noSpace();
    if (auto ok = elections::checkHandOver(now.prepared, {topic.id, index}, present, next.leader); !ok) return ok;
    return keepDecision(decided, topic, index, std::move(next));
  };
  auto decide = [&](const metadata::Topic& topic, int32_t index) {
    ElectLeadersResponse::Partition row{{topic.name, index}, {}};
    row.result = elect(topic, index, row.loss);
    if (!request.all || row.result.errorCode() != Error::electionNotNeeded)
      plan.response.partitions.push_back(std::move(row));
  };
  if (request.all) {
    for (const auto& [name, topic] : now.image.topics())
      for (int32_t i = 0; i < topic->partitionCount(); ++i) decide(*topic, i);
  }
  for (const TopicPartition& asked : request.partitions) {
    TopicRef topic = now.image.topic(asked.topic);
    if (!topic) {
      plan.response.partitions.push_back(
          {asked, failure(Error::unknownTopicOrPartition, "No such topic as {:.249}", asked.topic)});
    } else if (!topic->partition(asked.partition)) {
      plan.response.partitions.push_back(
          {asked, failure(Error::unknownTopicOrPartition, "There is no such partition.")});
    } else {
      decide(*topic, asked.partition);
    }
  }
  if (!request.isPreview) plan.records = recordsOf(now.image, std::move(decided));
  return plan;
}

// Whether the new replica of the controller's own move shares a rack, although its predecessor did not have to.
static bool isSubstitute(const Image& image, const Partition& moving, NodeId added) {
  const auto isRackMate = [&](NodeId other) {
    const Broker *one = image.broker(added), *mate = image.broker(other);
    return other != added && one != nullptr && mate != nullptr && one->rack && one->rack == mate->rack;
  };
  const auto stays = [&](NodeId other) { return !has(moving.removing, other) && isRackMate(other); };
  const auto wasCrowdedAlike = [&](NodeId removed) { return isRackMate(removed) && !has(moving.substitutes, removed); };
  return std::ranges::any_of(moving.replicas, stays) && std::ranges::none_of(moving.removing, wasCrowdedAlike);
}

Plan<AlterReassignmentsResponse> Planner::alterReassignments(Now now, const AlterReassignmentsRequest& request) const {
  Plan<AlterReassignmentsResponse> plan;
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  balance::Placement placement(now.image, settings.partitionsMax);
  TopicLimits limits = limitsAt(now, options_.config);
  auto alive = [&](NodeId node) { return elections::mayLead(now.image, node); };
  Decided decided;

  auto cancel = [&](Partition& next, const elections::PartitionRules& rules) -> Result<void> {
    if (next.adding.empty() && next.removing.empty())
      return failure(Error::noReassignmentInProgress, "No partition reassignment is in progress.");
    const std::vector<NodeId> back = originalReplicas(next);
    if (auto ok = checkCopiesLeft(next, back, rules); !ok) return ok;
    std::vector<NodeId> isr;
    for (NodeId node : next.isr)
      if (has(back, node)) isr.push_back(node);
    next.replicas = back;
    next.adding.clear();
    next.removing.clear();
    next.moveGoal = metadata::MoveGoal::none;
    elections::Elections::setInSync(next, isr, rules);
    if (next.leader != kNoNode && !has(back, next.leader)) elections::Elections::setLeader(next, kNoNode);
    elections::Elections::elect(next, alive, rules);
    return {};
  };
  auto reassign = [&](Partition& next, const std::vector<NodeId>& target, metadata::MoveGoal goal,
                      const elections::PartitionRules& rules) -> Result<void> {
    const std::vector<NodeId> present = originalReplicas(next);
    if (target.empty()) return failure(Error::invalidReplicaAssignment, "The replica list is empty.");
    std::set<NodeId> seen;
    for (NodeId node : target) {
      if (!seen.insert(node).second)
        return failure(Error::invalidReplicaAssignment, "Broker {} is named more than once.", node);
      if (!has(next.replicas, node) && !placement.isUsable(node))
        return failure(Error::invalidReplicaAssignment, "Broker {} is fenced or not registered.", node);
    }
    if (!request.mayChangeFactor && target.size() != present.size())
      return failure(Error::invalidReplicationFactor, "The replication factor is changed from {} to {}", present.size(),
                     target.size());
    std::vector<NodeId> added;
    for (NodeId node : target)
      if (!has(next.replicas, node)) added.push_back(node);
    if (auto ok = placement.take({added}); !ok) return ok;
    // The controller chooses a broker that has long heard of its removal. That has set its former log aside, unless it
    // lies on a disk that is away.
    const auto beginsAnew = [&](NodeId node) { return has(added, node) && !now.image.broker(node)->hasSeveralDisks; };
    if (goal != metadata::MoveGoal::none) std::erase_if(next.diverged, beginsAnew);
    std::vector<NodeId> all = target, adding, removing;
    for (NodeId node : target)
      if (!has(present, node)) adding.push_back(node);
    for (NodeId node : present) {
      if (has(target, node)) continue;
      removing.push_back(node);
      all.push_back(node);
    }
    if (auto ok = checkCopiesLeft(next, all, rules); !ok) return ok;
    std::vector<NodeId> isr;
    for (NodeId node : next.isr)
      if (has(all, node)) isr.push_back(node);
    next.replicas = all;
    next.adding = adding;
    next.removing = removing;
    next.moveGoal = adding.empty() ? metadata::MoveGoal::none : goal;
    if (goal != metadata::MoveGoal::none)
      for (const NodeId node : adding)
        if (!has(next.substitutes, node) && isSubstitute(now.image, next, node)) next.substitutes.push_back(node);
    elections::Elections::setInSync(next, isr, rules);
    if (next.leader != kNoNode && !has(all, next.leader)) elections::Elections::setLeader(next, kNoNode);
    elections::Elections::elect(next, alive, rules);
    if (adding.empty() && removing.empty()) return {};  // another order only
    elections::Elections::finishReassignment(next, alive, rules);
    return {};
  };

  for (const AlterReassignmentsRequest::Partition& asked : request.partitions) {
    auto decide = [&]() -> Result<void> {
      TopicRef topic = now.image.topic(asked.partition.topic);
      const Partition* present = topic ? topic->partition(asked.partition.partition) : nullptr;
      if (!present) return failure(Error::unknownTopicOrPartition, "There is no such partition.");
      std::pair key(topic->name, asked.partition.partition);
      if (decided.contains(key)) return failure(Error::invalidRequest, "The partition is named twice.");
      if (now.space != Space::plenty && asked.replicas) return noSpace();
      if (asked.replicas && !asked.replicas->empty())
        if (auto ok = limits.checkReplicas(*topic, present->replicationFactor(), asked.replicas->size()); !ok)
          return ok;
      Partition next = *present;
      elections::PartitionRules rules = elections.rulesOf(*topic, next.replicationFactor());
      if (auto ok = asked.replicas ? reassign(next, *asked.replicas, asked.goal, rules) : cancel(next, rules); !ok)
        return ok;
      if (auto ok = elections::checkHandOver(now.prepared, {topic->id, key.second}, *present, next.leader); !ok)
        return ok;
      return keepDecision(decided, *topic, key.second, std::move(next));
    };
    plan.response.partitions.push_back({asked.partition, decide()});
  }
  plan.records = recordsOf(now.image, std::move(decided));
  return plan;
}

}  // namespace mq::planner
