#include "planner/impaired_replicas.h"

#include <algorithm>

#include <fmt/ranges.h>

namespace mq::planner {
namespace {

const elections::ImpairedDisk* impairedDiskOf(const Now& now, NodeId broker, const TopicIdPartition& id) {
  const elections::Vitals* vitals = now.vitalsOf(broker);
  if (vitals == nullptr) return nullptr;
  for (const elections::ImpairedDisk& disk : vitals->disks)
    if (std::ranges::binary_search(disk.replicas, id)) return &disk;
  return nullptr;
}

DiskShortage shortageAt(const Now& now, NodeId broker, const TopicIdPartition& id) {
  if (const elections::ImpairedDisk* disk = impairedDiskOf(now, broker, id)) return disk->shortage;
  return now.vitalsOf(broker) != nullptr ? now.vitalsOf(broker)->shortage : DiskShortage::none;
}

Result<metadata::Partition> givingWay(const Now& now, const metadata::Partition& present, NodeId impaired,
                                      const std::function<bool(NodeId)>& isBetterOff,
                                      const elections::PartitionRules& rules) {
  auto isInSync = [&](NodeId node) { return std::ranges::count(present.isr, node) > 0; };
  auto mayTakeOver = [&](NodeId node) {
    return node != impaired && isInSync(node) && isBetterOff(node) ? elections::mayLead(now.image, node)
                                                                   : elections::MayLead::no;
  };
  const bool mayLeave = present.isr.size() > rules.minInSync;
  if (!isInSync(impaired) || (!mayLeave && present.leader != impaired))
    return failure(Error::notEnoughReplicas, "only the replicas {} are in sync", fmt::join(present.isr, ","));
  metadata::Partition next = present;
  if (mayLeave) elections::Elections::leave(next, impaired);
  if (!elections::Elections::elect(next, mayTakeOver, rules))
    return failure(Error::eligibleLeadersNotAvailable, "no other in-sync replica with more disk space can lead");
  elections::Elections::setLeader(next, next.leader);
  return next;
}

}  // namespace

bool isUnimpaired(const Now& now, NodeId broker, const TopicIdPartition& id) {
  return impairedDiskOf(now, broker, id) == nullptr && shortageAt(now, broker, id) == DiskShortage::none;
}

bool isOnSlowDisk(const Now& now, NodeId broker, const TopicIdPartition& id) {
  const elections::ImpairedDisk* disk = impairedDiskOf(now, broker, id);
  return disk != nullptr && disk->pace >= elections::Pace::slow;
}

Result<metadata::Partition> withoutFullReplica(const Now& now, const TopicIdPartition& id, NodeId full,
                                               const elections::PartitionRules& rules) {
  const DiskShortage own = std::max(shortageAt(now, full, id), DiskShortage::belowFloor);
  auto hasMoreSpace = [&](NodeId node) { return shortageAt(now, node, id) < own; };
  return givingWay(now, *now.image.partition(id), full, hasMoreSpace, rules);
}

std::vector<metadata::Record> withoutSlowReplicas(const Now& now, const elections::Elections& elections,
                                                  const elections::BrokerHeartbeat& beat) {
  std::set<TopicIdPartition> slow;
  for (const elections::ImpairedDisk& disk : beat.vitals.disks)
    if (disk.pace >= elections::Pace::slow) slow.insert(disk.replicas.begin(), disk.replicas.end());
  if (slow.empty()) return {};
  auto countsOnIt = [&](const metadata::Partition& partition) {
    return partition.leader != kNoNode && std::ranges::count(partition.isr, beat.id) > 0;
  };
  auto giveWay = [&](metadata::Partition& partition, const elections::PartitionRules& rules,
                     const TopicIdPartition& id) {
    auto isFaster = [&](NodeId node) {
      return now.vitalsOf(node) != nullptr && now.vitalsOf(node)->pace == elections::Pace::normal &&
             isUnimpaired(now, node, id);
    };
    if (auto next = givingWay(now, partition, beat.id, isFaster, rules)) partition = std::move(*next);
  };
  return elections.change(slow, countsOnIt, giveWay);
}

}  // namespace mq::planner
