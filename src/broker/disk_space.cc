#include "broker/disk_space.h"

#include <algorithm>

#include "admin/plans/disk_moves.h"
#include "planner/dynamic_config.h"
#include "replica/partitions.h"

namespace mq::broker {
namespace {

constexpr Duration kLogSizesWithin = 2s;
constexpr Duration kReliefPause = 1s, kReliefPauseMax = 8s;
constexpr Duration kFailedMovesRetriedEvery = 60s;

struct LocalLog {
  Offset end{0};
  uint64_t bytes = 0;
  uint64_t bytesFrom = 0;  // the offset that was asked for
};
using LocalLogs = std::map<TopicIdPartition, LocalLog>;

// Without those that this node does not serve.
Co<LocalLogs> measureLogs(NodeParts& node, std::vector<replica::CopyRequest> asked) {
  LocalLogs logs;
  std::map<uint32_t, std::vector<replica::CopyRequest>> byShard;
  for (const replica::CopyRequest& log : asked) byShard[node.partitions[0]->shardOf(log.id)].push_back(log);
  for (const auto& entry : byShard) {
    auto measure = [partitions = node.partitions[entry.first], own = entry.second] {
      LocalLogs found;
      for (const replica::CopyRequest& log : own)
        if (replica::Partition* partition = partitions->find(log.id);
            partition != nullptr && !partition->offlineReason())
          found[log.id] = {partition->logEnd(), partition->sizeBytes(), partition->bytesFrom(log.from)};
      return found;
    };
    LocalLogs found = co_await node.first.call(entry.first, std::move(measure));
    logs.merge(found);
  }
  co_return logs;
}

// The leader's whole size would mislead: compaction and retention may have left much less here than there.
Co<void> askOneLeader(NodeParts& node, NodeId leader, std::vector<TopicIdPartition> ids, storage::LeaderSizes& into) {
  std::vector<replica::CopyRequest> asked;
  asked.reserve(ids.size());
  for (const TopicIdPartition& id : ids) asked.push_back({id, Offset(INT64_MAX)});
  LocalLogs own = co_await measureLogs(node, asked);
  for (replica::CopyRequest& log : asked) log.from = own[log.id].end;
  const Result<std::vector<int64_t>> lacking =
      co_await node.neighbours->call(peer::kLogSizes, leader, std::move(asked), kLogSizesWithin);
  for (size_t i = 0; i < ids.size(); ++i) {
    if (lacking && i < lacking->size() && (*lacking)[i] >= 0)
      into[ids[i]] = std::max<uint64_t>(own[ids[i]].bytes + static_cast<uint64_t>((*lacking)[i]), 1);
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

Co<Result<std::vector<int64_t>>> localLogSizes(NodeParts& node, std::vector<replica::CopyRequest> logs) {
  const LocalLogs own = co_await measureLogs(node, logs);
  std::vector<int64_t> sizes;
  sizes.reserve(logs.size());
  for (const replica::CopyRequest& log : logs)
    sizes.push_back(own.contains(log.id) ? static_cast<int64_t>(own.at(log.id).bytesFrom) : -1);
  co_return sizes;
}

Co<Result<balance::SpaceReport>> measureSpace(NodeParts& node) {
  const Failure notServing = failure(Error::brokerNotAvailable, "Broker {} is starting or stopping.", node.id);
  if (node.phase != Phase::serving) co_return notServing;
  const std::vector<storage::ReplicaOnDisk> replicas = co_await node.disks->replicas();
  std::map<DiskIndex, uint64_t> hidden;
  for (uint32_t i = 0; node.phase == Phase::serving && i < node.partitions.size(); ++i) {
    const auto part =
        co_await node.first.call(i, [partitions = node.partitions[i]] { return partitions->hiddenBytes(); });
    for (const auto& [disk, bytes] : part) hidden[disk] += bytes;
  }
  if (node.phase != Phase::serving) co_return notServing;
  const int32_t keptUpTo =
      planner::configOf(node.id, node.options.config, *node.controller->image()).settings().restoreDiskPercent;
  balance::SpaceReport report{.broker = node.id};
  struct FileSystemRoom {
    int64_t free = 0, kept = 0, spare = 0;
  };
  std::map<std::pair<uint64_t, DiskIndex>, FileSystemRoom> rooms;
  std::set<DiskIndex> online;
  for (const storage::DiskStatus& disk : node.disks->status()) {
    if (disk.state != storage::DiskState::online) continue;
    online.insert(disk.index);
    report.logBytes -= static_cast<int64_t>(hidden[disk.index]);
    if (!disk.isConfigured) continue;
    FileSystemRoom& room = rooms[{disk.fileSystem, disk.fileSystem == 0 ? disk.index : DiskIndex(0)}];
    const auto available = static_cast<int64_t>(std::min<uint64_t>(disk.usage.availableBytes, INT64_MAX >> 8));
    room.free = available - static_cast<int64_t>(disk.floorBytes);
    // A full disk takes writes again only a little above its floor.
    if (disk.shortage != DiskShortage::none) room.free = std::min<int64_t>(room.free, 0);
    room.kept += static_cast<int64_t>(disk.keptBytes + hidden[disk.index]);
    room.spare = available - static_cast<int64_t>(disk.usage.totalBytes / 100) * (100 - keptUpTo);
  }
  bool keepsAny = false;
  for (const auto& [key, room] : rooms) {
    report.freeBytes += std::max<int64_t>(room.free + room.kept, 0);
    report.diskFreeBytes = std::max(report.diskFreeBytes, room.free + room.kept);
    report.spareBytes += std::max<int64_t>(room.spare, 0);
    keepsAny |= room.kept > 0;
  }
  if (!keepsAny) report.spareBytes = INT64_MAX;
  for (const storage::ReplicaOnDisk& replica : replicas) {
    if (replica.isPlaced && !online.contains(replica.disk)) continue;
    report.replicas.push_back({replica.id, static_cast<int64_t>(replica.bytes)});
    report.logBytes += static_cast<int64_t>(replica.bytes);
  }
  report.logBytes = std::max<int64_t>(report.logBytes, 0);
  co_return report;
}

Co<void> relieveFullDisks(NodeParts& node) {
  storage::Disks& disks = *node.disks;
  Instant retriedAt = node.first.now();
  for (Duration pause = kReliefPause;;) {
    co_await node.first.after(pause);
    if (std::ranges::none_of(disks.status(), [](const auto& disk) { return admin::bytesTooNearFloor(disk) > 0; })) {
      pause = kReliefPause;
      continue;
    }
    admin::DiskLayout layout;
    layout.moves = disks.moves();
    if (node.first.now() - retriedAt >= kFailedMovesRetriedEvery) {
      std::erase_if(layout.moves, [](const storage::MoveStatus& move) { return move.failure.has_value(); });
      retriedAt = node.first.now();
    }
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
