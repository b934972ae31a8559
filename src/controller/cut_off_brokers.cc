#include "controller/cut_off_brokers.h"

#include <algorithm>

#include "controller/impaired_replicas.h"

namespace mq::controller {
namespace {

struct Contacts {
  std::set<NodeId> connected, behind;
};

Contacts contactsIn(const metadata::Image& image) {
  Contacts contacts;
  for (const auto& [name, topic] : image.topics()) {
    for (const metadata::PartitionRef& partition : topic->partitions) {
      if (partition->leader == kNoNode) continue;
      if (partition->isr.size() > 1) contacts.connected.insert(partition->isr.begin(), partition->isr.end());
      if (partition->isr.size() == partition->replicas.size()) continue;
      for (const NodeId node : partition->replicas) {
        if (std::ranges::count(partition->isr, node) + std::ranges::count(partition->adding, node) == 0 &&
            !partition->isAway(node))
          contacts.behind.insert(node);
      }
    }
  }
  return contacts;
}

}  // namespace

std::set<NodeId> cutOffBrokers(const metadata::Image& image) {
  Contacts contacts = contactsIn(image);
  std::erase_if(contacts.behind,
                [&](NodeId node) { return contacts.connected.contains(node) || mayLead(image, node) == MayLead::no; });
  return std::move(contacts.behind);
}

std::vector<metadata::Record> withoutCutOffLeaders(const Now& now, const Elections& elections,
                                                   const std::set<NodeId>& brokers) {
  const Contacts contacts = contactsIn(now.image);
  const auto isLedAlone = [&](const metadata::Partition& partition) {
    return brokers.contains(partition.leader) && !contacts.connected.contains(partition.leader);
  };
  const auto handOver = [&](metadata::Partition& partition, const PartitionRules& rules, const TopicIdPartition& id) {
    const auto successor = std::ranges::find_if(partition.eligibleLeaders, [&](NodeId node) {
      return contacts.connected.contains(node) && mayLead(now.image, node) != MayLead::no &&
             isUnimpaired(now, node, id) && !partition.unverified.contains(node) && !partition.isAway(node);
    });
    if (partition.isr.size() < rules.minInSync && successor != partition.eligibleLeaders.end())
      Elections::lead(partition, *successor, {*successor});
  };
  return elections.change(isLedAlone, handOver);
}

}  // namespace mq::controller
