#include "planner/cut_off_brokers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "planner/impaired_replicas.h"

namespace mq::planner {
namespace {

// Brokers that share an ISR are in one group, and so are their groups.
struct Contacts {
  std::map<NodeId, std::set<NodeId>> groups;  // each broker's own, unless it is alone
  std::map<NodeId, std::set<NodeId>> missed;  // the leaders with which a broker is out of sync

  size_t groupSize(NodeId node) const { return groups.contains(node) ? groups.at(node).size() : 1; }
  // Of two groups of one size, that which misses the leader of a larger one is the likelier to be cut off.
  std::pair<size_t, bool> standing(NodeId node) const {
    const auto isLarger = [&](NodeId leader) { return groupSize(leader) > groupSize(node); };
    return {groupSize(node), !missed.contains(node) || std::ranges::none_of(missed.at(node), isLarger)};
  }
  bool areJoined(NodeId one, NodeId other) const {
    return one == other || (groups.contains(one) && groups.at(one).contains(other));
  }
  void join(NodeId one, NodeId other) {
    if (areJoined(one, other)) return;
    std::set<NodeId> all = {one, other};
    for (const NodeId node : {one, other}) all.insert(groups[node].begin(), groups[node].end());
    for (const NodeId node : all) groups[node] = all;
  }
};

Contacts contactsIn(const metadata::Image& image) {
  Contacts contacts;
  for (const auto& [name, topic] : image.topics()) {
    for (const metadata::PartitionRef& partition : topic->partitions) {
      if (partition->leader == kNoNode) continue;
      for (const NodeId node : partition->isr) contacts.join(partition->leader, node);
      if (partition->isr.size() == partition->replicas.size()) continue;
      for (const NodeId node : partition->replicas) {
        if (std::ranges::count(partition->isr, node) + std::ranges::count(partition->adding, node) == 0 &&
            !partition->isAway(node))
          contacts.missed[node].insert(partition->leader);
      }
    }
  }
  return contacts;
}

}  // namespace

std::set<NodeId> cutOffBrokers(const metadata::Image& image) {
  const Contacts contacts = contactsIn(image);
  size_t largest = 2;
  for (const auto& [node, group] : contacts.groups) largest = std::max(largest, group.size());
  std::set<NodeId> brokers;
  for (const auto& [node, leaders] : contacts.missed)
    if (contacts.groupSize(node) != largest && elections::mayLead(image, node) != elections::MayLead::no)
      brokers.insert(node);
  return brokers;
}

std::vector<metadata::Record> withoutCutOffLeaders(const Now& now, const elections::Elections& elections,
                                                   const std::set<NodeId>& brokers) {
  const Contacts contacts = contactsIn(now.image);
  const auto isLedThere = [&](const metadata::Partition& partition) { return brokers.contains(partition.leader); };
  const auto handOver = [&](metadata::Partition& partition, const elections::PartitionRules& rules,
                            const TopicIdPartition& id) {
    const auto isBeyondCut = [&](NodeId node) {
      return !contacts.areJoined(partition.leader, node) &&
             elections::mayLead(now.image, node) != elections::MayLead::no;
    };
    if (std::cmp_less(std::ranges::count_if(partition.replicas, isBeyondCut), rules.minInSync)) return;
    const auto successor = std::ranges::find_if(partition.eligibleLeaders, [&](NodeId node) {
      return contacts.standing(node) > contacts.standing(partition.leader) && isBeyondCut(node) &&
             isUnimpaired(now, node, id) && !partition.unverified.contains(node) && !partition.isAway(node);
    });
    if (partition.isr.size() < rules.minInSync && successor != partition.eligibleLeaders.end())
      elections::Elections::lead(partition, *successor, {*successor});
  };
  return elections.change(isLedThere, handOver);
}

}  // namespace mq::planner
