// Disks: which disk a log is opened on, and which one it gets at its first append.
#include <algorithm>
#include <tuple>

#include "storage/disks/shard_disks.h"
#include "storage/disks/state.h"

namespace mq::storage {
namespace {

constexpr Duration kReplicaYoungFor = 3600s;
constexpr uint64_t kYoungReplicaBytes = 1_GiB;  // by which such a replica is expected to grow
constexpr double kCrowdedShare = 0.8;
constexpr Duration kRefillReservedFor = 3s;  // longer than the free space takes to show the copy

uint64_t usedBytesOf(const DiskParts& disk) {
  const DiskSpace& space = disk.directory->space;
  return space.total - std::min(space.available, space.total);
}

double usedShare(const DiskParts& disk, uint64_t moreBytes) {
  return static_cast<double>(usedBytesOf(disk) + moreBytes) /
         static_cast<double>(std::max<uint64_t>(disk.directory->space.total, 1));
}

}  // namespace

bool Disks::State::isCordoned(const DiskParts& disk) const {
  return !disk.isConfigured || std::ranges::any_of(tuning.cordoned, [&](const std::string& path) {
    return path == "*" || path == disk.path() || path == disk.path() + "/";
  });
}

bool Disks::State::takesReplicas(const DiskParts& disk) const {
  return disk.isOnline() && !isCordoned(disk) && disk.directory->shortage == DiskShortage::none;
}

// A cordoned or full disk is the last resort: the replica is assigned to this node, and must be somewhere.
DiskParts* Disks::State::choose(const TopicIdPartition& id, const TopicPartition& name) {
  const auto requested = requestedDisks.find(id);
  auto rank = [&](const DiskParts& disk) {
    return std::tuple(disk.directory->shortage, isCordoned(disk),
                      requested == requestedDisks.end() || requested->second != disk.index,
                      usedShare(disk, 0) >= kCrowdedShare, table.countOn(disk.id, id.topic),
                      usedShare(disk, disk.placements.size() * kYoungReplicaBytes));
  };
  DiskParts* best = nullptr;
  for (const auto& disk : disks) {
    if (!disk->isOnline() || !disk->isConfigured || (disk->index != kHomeDisk && disk->directory->knows(name)))
      continue;
    while (!disk->placements.empty() && shard.now() - disk->placements.front() > kReplicaYoungFor)
      disk->placements.pop_front();
    if (best == nullptr || rank(*disk) < rank(*best)) best = disk.get();
  }
  return best;
}

bool Disks::State::reserveForRefill(const TopicIdPartition& id, uint64_t bytes) {
  const Instant now = shard.now();
  const DiskParts* present = find(table.replica(id).disk);
  if (present == nullptr || present->isOnline()) {  // it has begun
    if (present != nullptr || requestedDisks.contains(id))
      refills[id] = {present != nullptr ? present->index : requestedDisks.at(id), bytes, now + kRefillReservedFor};
    return true;
  }
  std::erase_if(refills, [&](const auto& entry) { return entry.first == id || entry.second.until < now; });
  uint64_t usedBytes = 0;
  size_t replicaCount = 0;
  for (const auto& disk : disks) {
    if (!disk->isOnline() || !disk->isConfigured) continue;
    usedBytes += usedBytesOf(*disk);
    replicaCount += table.countOn(disk->id);
  }
  const uint64_t meanBytes = usedBytes / std::max<size_t>(replicaCount, 1);
  std::vector<uint64_t> due(disks.size(), bytes);
  for (const auto& [other, refill] : refills) due[refill.disk] += refill.bytes > 0 ? refill.bytes : meanBytes;

  // Until then, a new disk is expected at its path.
  const bool isReplaced = present->state == DiskState::forgotten && !present->isConfigured;
  const DiskParts* best = nullptr;
  for (const auto& disk : disks) {
    if (!takesReplicas(*disk)) continue;
    const DiskSpace& space = disk->directory->space;
    const double share = usedShare(*disk, due[disk->index]);
    if (space.available < disk->directory->floorBytes(space) + due[disk->index]) continue;
    if (share >= kCrowdedShare && !isReplaced) continue;
    if (best == nullptr || share < usedShare(*best, due[best->index])) best = disk.get();
  }
  if (best == nullptr) return false;
  refills[id] = {best->index, bytes, now + kRefillReservedFor};
  requestedDisks[id] = best->index;
  return true;
}

Co<std::optional<DiskIndex>> Disks::State::locate(TopicPartition name, TopicId topic, uint32_t onShard,
                                                  WasDeleted wasDeleted) {
  const TopicIdPartition id{topic, name.partition};
  openLogs[id] = {name, onShard};
  const DiskParts* valid = find(table.replica(id).disk);
  // Other files of this name would keep the log from their disks, and the home would open them.
  for (size_t i = 0; i < disks.size(); ++i) {  // NOLINT(modernize-loop-convert): a disk may be added meanwhile
    DiskParts& disk = *disks[i];
    if (&disk == valid || !disk.isOnline() || !disk.isAttached || !disk.directory->knows(name)) continue;
    const RemovalOf removalOf = [&](const TopicIdPartition& found, bool isListed) {
      const bool isDeleted = found != id && wasDeleted && wasDeleted(found.topic, isListed);
      return removalOfCopy(disk, found, isDeleted ? Removal::topicDeleted : Removal::unproven);
    };
    try {
      co_await disk.directory->failureSignal.unlessRaised<void>(disk.directory->settle(name, removalOf));
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) disk.directory->fail(fmt::format("removing an old copy of {}", name), reason);
      if (disk.index == kHomeDisk && valid == nullptr) throw;
    }
  }
  co_return valid != nullptr ? std::optional(valid->index) : std::nullopt;
}

// The home holds the log's name until the log has left it. The entry is durable before the log gets a file.
Co<Result<DiskIndex>> Disks::State::place(TopicPartition name, TopicId topic) {
  const TopicIdPartition id{topic, name.partition};
  if (const DiskParts* placed = find(table.replica(id).disk))
    co_return placed->index;  // a stopping shard did not go there
  placing.insert(id);
  KJ_DEFER(placing.erase(id); changes.notify());
  DiskParts* disk = choose(id, name);
  if (disk == nullptr) co_return failure(Error::kafkaStorageError, "no disk can take {} now", name);
  LogDirectory::State& directory = *disk->directory;
  const bool isHome = disk->index == kHomeDisk;
  table.setReplica(id, {.disk = disk->id});
  directory.catalog.remove(name, topic);  // a crash in listCopy() may have left offsets
  disk->placements.push_back(shard.now());
  try {
    if (!isHome) co_await directory.failureSignal.unlessRaised<OpenTicket>(directory.prepareOpen(name, topic, nullptr));
    co_await directory.failureSignal.unlessRaised<void>(stored());
  } catch (const kj::Exception& reason) {
    table.setReplica(id, {});
    if (!isHome) directory.release(name);
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
  requestedDisks.erase(id);
  co_return disk->index;
}

// After the removal of the files, or instead of it if the disk is away.
Co<void> Disks::State::erase(TopicIdPartition id) {
  openLogs.erase(id);
  queuedMoves.erase(id);
  while (runningMoves.contains(id)) co_await changes.wait();
  failedMoves.erase(id);
  if (!refills.contains(id)) requestedDisks.erase(id);
  table.setReplica(id, {});
  co_await stored();
}

Co<std::vector<ReplicaOnDisk>> Disks::State::replicas() {
  std::vector<ReplicaOnDisk> all;
  for (uint32_t i = 0; i < members.size(); ++i) {
    if (members[i] == nullptr) continue;
    std::vector<ReplicaOnDisk> held = co_await shard.call(i, [member = members[i]] { return member->replicas(); });
    for (ReplicaOnDisk& replica : held) {
      // The table is ahead of the shard in a placement and at the end of a move.
      const DiskParts* disk = isSeveral ? find(table.replica(replica.id).disk) : nullptr;
      if (disk == nullptr && !replica.isPlaced) disk = choose(replica.id, replica.name);
      if (disk != nullptr) replica.disk = disk->index;
      if (committing.contains(replica.id)) replica.disk = runningMoves.at(replica.id).from;
      all.push_back(std::move(replica));
    }
  }
  co_return all;
}

}  // namespace mq::storage
