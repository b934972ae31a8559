#include "broker/disk_space.h"

#include <algorithm>

#include "admin/plans/disk_moves.h"
#include "replica/partitions.h"

namespace mq::broker {
namespace {

constexpr Duration kLogSizesWithin = 2s;
constexpr Duration kReliefPause = 1s, kReliefPauseMax = 8s;

Co<void> askOneLeader(NodeParts& node, NodeId leader, std::vector<TopicIdPartition> ids, storage::LeaderSizes& into) {
  const Result<std::vector<int64_t>> sizes =
      co_await node.neighbours->call(peer::kLogSizes, leader, ids, kLogSizesWithin);
  for (size_t i = 0; i < ids.size(); ++i) {
    if (sizes.errorCode() == Error::unsupportedVersion) into[ids[i]] = 0;
    if (sizes && i < sizes->size() && (*sizes)[i] >= 0) into[ids[i]] = std::max<uint64_t>((*sizes)[i], 1);
  }
}

}  // namespace

Co<storage::LeaderSizes> askLeadersForSizes(NodeParts& node, std::vector<TopicIdPartition> ids) {
  storage::LeaderSizes sizes;
  std::map<NodeId, std::vector<TopicIdPartition>> byLeader;
  const metadata::ImageRef image = node.controller->image();
  for (const TopicIdPartition& id : ids) {
    const metadata::Partition* partition = image->partition(id);
    if (partition == nullptr || std::ranges::count(partition->replicas, node.id) == 0 ||
        std::ranges::count(partition->isr, node.id) > 0)
      continue;
    sizes[id] = std::nullopt;
    if (partition->leader != kNoNode) byLeader[partition->leader].push_back(id);
  }
  std::vector<kj::Promise<void>> asking;
  asking.reserve(byLeader.size());
  for (auto& [leader, led] : byLeader) asking.push_back(askOneLeader(node, leader, std::move(led), sizes));
  for (auto& promise : asking) co_await promise;
  co_return sizes;
}

Co<Result<std::vector<int64_t>>> localLogSizes(NodeParts& node, std::vector<TopicIdPartition> ids) {
  std::vector<int64_t> sizes(ids.size(), -1);
  std::map<uint32_t, std::map<size_t, TopicIdPartition>> byShard;
  for (size_t i = 0; i < ids.size(); ++i) byShard[node.partitions[0]->shardOf(ids[i])].emplace(i, ids[i]);
  for (const auto& entry : byShard) {
    auto measure = [partitions = node.partitions[entry.first], own = entry.second] {
      std::map<size_t, uint64_t> found;
      for (const auto& [index, id] : own)
        if (const replica::Partition* partition = partitions->find(id);
            partition != nullptr && !partition->offlineReason())
          found[index] = partition->sizeBytes();
      return found;
    };
    const std::map<size_t, uint64_t> found = co_await node.first.call(entry.first, std::move(measure));
    for (const auto& [index, bytes] : found) sizes[index] = static_cast<int64_t>(bytes);
  }
  co_return sizes;
}

Co<void> relieveFullDisks(NodeParts& node) {
  storage::Disks& disks = *node.disks;
  for (Duration pause = kReliefPause;;) {
    co_await node.first.after(pause);
    if (std::ranges::none_of(disks.status(), [](const auto& disk) { return admin::bytesTooNearFloor(disk) > 0; })) {
      pause = kReliefPause;
      continue;
    }
    admin::DiskLayout layout;
    layout.moves = disks.moves();
    layout.replicas = co_await disks.replicas();
    layout.disks = disks.status();
    const std::vector<admin::DiskMove> plan = admin::planDiskRelief(layout);
    pause = plan.empty() && layout.moves.empty() ? std::min<Duration>(2 * pause, kReliefPauseMax) : 2 * kReliefPause;
    for (const admin::DiskMove& move : plan) {
      const Result<void> accepted = co_await disks.move(move.replica.id, layout.pathOf(move.to));
      if (!accepted) continue;  // the next plan knows why
      node.first.log().info("disk-space", "{} is nearly full, so {} moves to {}", layout.pathOf(move.replica.disk),
                            move.replica.name, layout.pathOf(move.to));
    }
  }
}

}  // namespace mq::broker
