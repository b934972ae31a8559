#include "elections/elections.h"

#include <algorithm>

#include "base/check.h"
#include "elections/partition_invariants.h"
#include "elections/safety_settings.h"
#include "elections/unsynced_brokers.h"

namespace mq::elections {
namespace {

using metadata::Partition;

bool has(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

void insert(std::vector<NodeId>& nodes, NodeId node) {
  if (!has(nodes, node)) nodes.push_back(node);
}

}  // namespace

bool isDrained(const metadata::Image& image, NodeId node) {
  for (const std::string& resource : {fmt::to_string(node.value()), std::string()}) {
    const auto& configs = *image.configs({metadata::ResourceType::broker, resource});
    auto drained = configs.find("broker.drained");
    if (drained != configs.end()) return config::isTrue(drained->second);
  }
  return false;
}

MayLead mayLead(const metadata::Image& image, const metadata::Broker& broker) {
  if (broker.fenced || broker.stopping) return MayLead::no;
  return isDrained(image, broker.id) || !broker.whyStalled.empty() ? MayLead::atNeed : MayLead::yes;
}

MayLead mayLead(const metadata::Image& image, NodeId node) {
  const metadata::Broker* broker = image.broker(node);
  return broker ? mayLead(image, *broker) : MayLead::no;
}

Elections::Elections(const metadata::Image& image, const config::BrokerSettings& settings)
    : image_(image), defaults_(enforcedTopicDefaults(settings.topicDefaults, image)) {}

void Elections::trimEligible(Partition& partition) {
  std::erase_if(partition.eligibleLeaders,
                [&](NodeId node) { return has(partition.isr, node) || !has(partition.replicas, node); });
  partition.unverified.eraseIf([&](NodeId node) {
    return node == partition.leader || (!has(partition.isr, node) && !has(partition.eligibleLeaders, node));
  });
  std::erase_if(partition.away, [&](NodeId node) { return !has(partition.replicas, node); });
  std::erase_if(partition.substitutes, [&](NodeId node) { return !has(partition.replicas, node); });
  if (partition.leader == kNoNode) return;
  partition.absentDirectories.clear();
  std::erase_if(partition.diverged,
                [&](NodeId node) { return has(partition.isr, node) && !partition.unverified.contains(node); });
}

void Elections::setLeader(Partition& partition, NodeId leader) {
  if (leader == kNoNode && partition.leader != kNoNode) partition.lastKnownEligible = {partition.leader};
  if (leader != kNoNode) partition.lastKnownEligible.clear();
  partition.leader = leader;
  partition.leaderEpoch = partition.leaderEpoch + 1;
}

void Elections::leave(Partition& partition, NodeId broker) {
  if (has(partition.isr, broker) && partition.isr.size() > 1) {
    std::erase(partition.isr, broker);
    insert(partition.eligibleLeaders, broker);
  }
  if (partition.leader == broker) setLeader(partition, kNoNode);
}

void Elections::doubt(Partition& partition, NodeId broker) {
  std::erase(partition.isr, broker);
  std::erase(partition.eligibleLeaders, broker);
  partition.unverified.erase(broker);
  if (partition.leader == broker) setLeader(partition, kNoNode);
  std::erase(partition.lastKnownEligible, broker);
}

void Elections::markAway(Partition& partition, NodeId broker) {
  insert(partition.away, broker);
  leave(partition, broker);
}

void Elections::lead(Partition& partition, NodeId leader, std::vector<NodeId> isr) {
  for (NodeId member : partition.isr) insert(partition.eligibleLeaders, member);
  partition.unverified.eraseIf([&](NodeId node) { return has(isr, node); });
  partition.isr = std::move(isr);
  setLeader(partition, leader);
  trimEligible(partition);
}

bool Elections::elect(Partition& partition, const Judge& judge, const PartitionRules& rules) {
  const NodeId leaderBefore = partition.leader;
  const bool hasLeader = findLeader(partition, judge);
  trimEligible(partition);
  // A leader that is alone in the ISR proposes nothing, so nothing else would end a reassignment to it.
  if (partition.leader != leaderBefore && partition.isr == std::vector{partition.leader})
    finishReassignment(partition, judge, rules);
  return hasLeader;
}

bool Elections::findLeader(Partition& partition, const Judge& judge) {
  if (partition.leader != kNoNode && judge(partition.leader) != MayLead::no) return true;
  // The first of these that may lead; else one at need.
  auto best = [&](const std::vector<NodeId>& among) {
    NodeId atNeed = kNoNode;
    for (NodeId node : partition.replicas) {
      if (!has(among, node) || partition.isAway(node)) continue;
      MayLead may = judge(node);
      if (may == MayLead::yes) return node;
      if (may == MayLead::atNeed && atNeed == kNoNode) atNeed = node;
    }
    return atNeed;
  };
  const bool hasOneCandidate = candidatesOf(partition).size() == 1 && !isSoleCandidateInDoubt(partition);
  auto trusted = [&](std::vector<NodeId> nodes) {
    std::erase_if(nodes, [&](NodeId node) { return !hasOneCandidate && partition.unverified.contains(node); });
    return nodes;
  };
  if (NodeId node = best(trusted(partition.isr)); node != kNoNode) {
    if (node != partition.leader) setLeader(partition, node);
    return true;
  }
  if (NodeId node = best(trusted(partition.eligibleLeaders)); node != kNoNode) {
    lead(partition, node, {node});
    return true;
  }
  if (partition.leader != kNoNode) setLeader(partition, kNoNode);
  return false;
}

bool Elections::electThis(Partition& partition, NodeId leader) {
  if (partition.leader == leader || !has(partition.isr, leader) || partition.unverified.contains(leader) ||
      partition.isAway(leader))
    return false;
  setLeader(partition, leader);
  return true;
}

void Elections::setInSync(Partition& partition, std::vector<NodeId> isr, const PartitionRules& rules) {
  std::vector<NodeId> before = std::exchange(partition.isr, std::move(isr));
  // A leader adds only a replica that has caught up with it.
  partition.unverified.eraseIf([&](NodeId node) { return has(partition.isr, node) && !has(before, node); });
  // In the order of the replicas: equal states look equal.
  std::vector<NodeId> ordered;
  for (NodeId node : partition.replicas)
    if (has(partition.isr, node)) ordered.push_back(node);
  partition.isr = std::move(ordered);
  if (partition.isr.size() < rules.minInSync) {
    for (NodeId node : before)
      if (!has(partition.isr, node)) insert(partition.eligibleLeaders, node);
  }
  trimEligible(partition);
}

bool Elections::finishReassignment(Partition& partition, const Judge& judge, const PartitionRules& rules) {
  if (partition.adding.empty() && partition.removing.empty()) return false;
  std::vector<NodeId> target;
  for (NodeId node : partition.replicas)
    if (!has(partition.removing, node)) target.push_back(node);
  auto isInSync = [&](NodeId node) {
    return has(partition.isr, node) && !partition.isAway(node) && !partition.unverified.contains(node);
  };
  // A replica that stays and is down does not hold up the move if each removed copy has an in-sync replacement. One of
  // those that stay must be in sync too: after an unclean election, the new ones may lack records.
  const auto isReplacedBy = [&](const auto& counts) {
    return partition.adding.size() >= partition.removing.size() && std::ranges::all_of(partition.adding, counts) &&
           std::ranges::count_if(target, counts) > std::ssize(partition.adding);
  };
  // The balancer cannot repair a partition before its move has ended, so that ends once all candidates stay.
  const auto isCandidate = [&](NodeId node) {
    return has(partition.isr, node) || has(partition.eligibleLeaders, node);
  };
  const bool dropsStaleOnly = partition.moveGoal == metadata::MoveGoal::repair && partition.leader != kNoNode &&
                              isReplacedBy(isCandidate) && std::ranges::none_of(partition.removing, isCandidate);
  if (!isReplacedBy(isInSync) && !dropsStaleOnly && !std::ranges::all_of(target, isInSync)) return false;
  // The one replica that the new ones were copied from may be a backup that nobody has noticed.
  const auto isSource = [&](NodeId node) { return isInSync(node) && !has(partition.adding, node); };
  if (!partition.adding.empty() && std::ranges::count_if(partition.replicas, isSource) <= 1) {
    for (const NodeId node : partition.removing)
      if (!isInSync(node) && judge(node) == MayLead::no) insert(partition.diverged, node);
  }
  partition.replicas = target;
  partition.adding.clear();
  partition.removing.clear();
  // An operator's move chooses all brokers of the partition.
  if (std::exchange(partition.moveGoal, metadata::MoveGoal::none) == metadata::MoveGoal::none)
    partition.substitutes.clear();
  PartitionRules fewer = rules;
  fewer.minInSync = std::min(rules.minInSync, target.size());
  setInSync(partition, partition.isr, fewer);
  std::erase_if(partition.lastKnownEligible, [&](NodeId node) { return !has(target, node); });
  if (!has(target, partition.leader)) {
    setLeader(partition, kNoNode);
    elect(partition, judge, rules);
  }
  return true;
}

config::TopicSettings Elections::settingsOf(const metadata::Topic& topic) const {
  auto overrides = image_.topicConfigs(topic.name);
  return overrides->empty() ? defaults_ : config::resolveTopic(defaults_, *overrides, nullptr);
}

PartitionRules Elections::rulesOf(const metadata::Topic& topic, size_t replicas) const {
  return rulesOf(settingsOf(topic), replicas);
}

PartitionRules Elections::rulesOf(const config::TopicSettings& settings, size_t replicas) const {
  PartitionRules rules;
  rules.minInSync = config::inSyncNeeded(settings, replicas);
  rules.unclean = settings.uncleanLeaderElection;
  rules.isSynced = settings.durability == config::Durability::fsync;
  return rules;
}

Partition Elections::edited(const metadata::Topic& topic, int32_t index, const config::TopicSettings& settings,
                            const Edit& edit) const {
  Partition next = *topic.partition(index);
  PartitionRules rules = rulesOf(settings, next.replicationFactor());
  const metadata::TierHead& head = *image_.tierHead({topic.id, index});
  rules.wasTiered = head.sequence > 0 && head.isEmpty();
  if (isUnsynced(image_, topic.id, next)) rules.isSynced = false;
  edit(next, rules, {topic.id, index});
  return next;
}

std::vector<metadata::Record> Elections::change(const Wanted& wanted, const Edit& edit) const {
  PartitionChanges changes;
  for (const auto& [name, topic] : image_.topics()) {
    std::optional<config::TopicSettings> settings;
    for (int32_t i = 0; i < topic->partitionCount(); ++i) {
      if (!wanted(*topic->partition(i))) continue;
      if (!settings) settings = settingsOf(*topic);
      changes.add(*topic, i, edited(*topic, i, *settings, edit));
    }
  }
  return std::move(changes).take();
}

std::vector<metadata::Record> Elections::change(const std::set<TopicIdPartition>& among, const Wanted& wanted,
                                                const Edit& edit) const {
  PartitionChanges changes;
  for (const TopicIdPartition& id : among) {
    const Partition* partition = image_.partition(id);
    if (partition == nullptr || !wanted(*partition)) continue;
    const metadata::TopicRef topic = image_.topic(id.topic);
    changes.add(*topic, id.partition, edited(*topic, id.partition, settingsOf(*topic), edit));
  }
  return std::move(changes).take();
}

// The rest of the entry still commits, and may register a broker that has lost its log.
static Partition awaitingComparison(Partition partition) {
  if (partition.leader != kNoNode) Elections::setLeader(partition, kNoNode);
  for (const NodeId node : candidatesOf(partition)) partition.unverified.lowerTrust(node, metadata::Trust::unverified);
  return partition;
}

void PartitionChanges::add(const metadata::Topic& topic, int32_t index, Partition next, bool always) {
  const Partition& now = *topic.partition(index);
  if (next != now && !checkChange(topic, index, next)) next = awaitingComparison(now);
  if (next == now && !always) return;
  next.partitionEpoch = now.partitionEpoch + 1;
  // A replica that goes deletes its log: should it be added again, nothing may count that it said before.
  const bool losesReplica = std::ranges::any_of(now.replicas, [&](NodeId node) { return !has(next.replicas, node); });
  if (losesReplica || next.leaderEpoch > now.leaderEpoch) next.leaderEpoch = now.leaderEpoch + 1;
  if (topic.id != topic_ || index != next_) {
    records_.push_back(metadata::PartitionsRecord{topic.id, index, {}, {}});
    topic_ = topic.id;
  }
  next_ = index + 1;
  std::get<metadata::PartitionsRecord>(records_.back()).partitions.push_back(metadata::recordOf(next));
}

}  // namespace mq::elections
