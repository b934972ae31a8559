#include "outages.h"

#include <cerrno>

#include "answers.h"

namespace mq::sim {
namespace {

constexpr Duration kLeadersWithin = 120s;

// A reassignment that is on its way to the controller may leave any three of the replicas.
bool leavesIntactReplicas(const Fleet& fleet, const std::set<NodeId>& withoutPower) {
  return !fleet.anyPartition([&](const metadata::Partition& partition) {
    const auto lost = std::ranges::count_if(partition.isr, [&](NodeId node) { return withoutPower.contains(node); });
    return static_cast<size_t>(lost) >= std::min<size_t>(partition.isr.size(), 3);
  });
}

Co<void> awaitLeaders(Fleet& fleet) {
  const uint64_t resets = std::exchange(fleet.world.network().options().resetOneIn, 0);
  KJ_DEFER(fleet.world.network().options().resetOneIn = resets);
  co_await fleet.ensureServing();
  const Instant limit = fleet.world.now() + kLeadersWithin;
  while (fleet.anyPartition([](const metadata::Partition& partition) { return partition.leader == kNoNode; })) {
    if (fleet.world.now() > limit) violated("leads-again: all nodes are back, and a partition has no leader");
    co_await fleet.world.sleep(100ms);
  }
}

}  // namespace

Co<void> strandLeaders(Fleet& fleet, Broker& kept) {
  fleet.world.tell("the followers of node {} cannot append", kept.node.id());
  std::set<std::string> directories;
  for (const auto& [name, topic] : fleet.metadata.latest().topics())
    for (int32_t index = 0; index < topic->partitionCount(); ++index)
      if (topic->partition(index)->leader == kept.id()) directories.insert(fmt::format("/data/{}-{}", name, index));
  for (auto& broker : fleet.brokers) {
    if (broker.get() == &kept) continue;
    broker->node.disk().setFault([directories](DiskOperation operation, const std::string& path) {
      if (operation != DiskOperation::write || !path.ends_with(".log")) return 0;
      return directories.contains(path.substr(0, path.rfind('/'))) ? ENOSPC : 0;
    });
  }
  co_await fleet.sleepMs(4000, 9000);
  fleet.marks["leader-stranded"] += fleet.anyPartition([&](const metadata::Partition& partition) {
    return partition.replicas.size() >= 3 && partition.isr == std::vector{kept.id()};
  });
  for (auto& broker : fleet.brokers) broker->node.disk().setFault(nullptr);
}

Co<void> loseStrandedLeaders(Fleet& fleet) {
  fleet.world.network().heal();
  fleet.startAll();
  Broker& broker = fleet.anyBroker();
  Broker& lagging = fleet.anyBroker();
  if (&lagging != &broker) {
    fleet.takeDown(lagging, false);
    co_await fleet.sleepMs(3000, 6000);
    fleet.start(lagging);
  }
  co_await strandLeaders(fleet, broker);
  fleet.takeDown(broker, fleet.isSynced && fleet.random.chance(1, 2));
  co_await fleet.sleepMs(1000, 6000);
  fleet.start(broker);
}

Co<void> crashAll(Fleet& fleet) {
  const bool isSettled = co_await fleet.settle();
  std::set<NodeId> withoutPower;
  for (Broker* broker : fleet.shuffled()) {
    withoutPower.insert(broker->id());
    const bool mayLosePower = fleet.isSynced || (isSettled && leavesIntactReplicas(fleet, withoutPower));
    if (!mayLosePower || fleet.random.chance(1, 5)) withoutPower.erase(broker->id());
    fleet.takeDown(*broker, withoutPower.contains(broker->id()));
  }
  for (Broker* broker : fleet.shuffled()) {
    co_await fleet.world.sleep(fleet.downTime());
    fleet.start(*broker);
  }
  co_await awaitLeaders(fleet);
  ++fleet.marks["crash-all"];
  if (!fleet.isSynced) fleet.marks["page-cache-lost"] += withoutPower.size();
}

Co<void> stayAway(Fleet& fleet) {
  fleet.world.network().heal();
  fleet.startAll();
  Broker& broker = fleet.anyBroker();
  if (fleet.random.chance(1, 2) || !co_await fleet.stop(broker)) fleet.takeDown(broker, fleet.isSynced);
  co_await fleet.sleepMs(6000, 12'000);
  fleet.start(broker);
  ++fleet.marks["stayed-away"];
}

Co<void> hangOnePart(Fleet& fleet) {
  fleet.startAll();
  Broker& broker = fleet.anyBroker();
  const bool isShard = broker.node.shard(0).count() > 1 && fleet.random.chance(1, 2);
  fleet.world.tell("{} of node {} hangs", isShard ? "shard 1" : "the disk", broker.node.id());
  ++fleet.marks[isShard ? "shard-hung" : "disk-hung"];
  isShard ? broker.node.hangShard(1) : broker.node.hangDisk(true);
  co_await fleet.sleepMs(1000, 9000);
  fleet.marks["broker-relieved"] += !fleet.metadata.latest().broker(broker.id())->whyStalled.empty();
  broker.node.hangShard(std::nullopt);
  broker.node.hangDisk(false);
}

}  // namespace mq::sim
