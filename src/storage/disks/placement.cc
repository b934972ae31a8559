// Disks: which disk a log is opened on, and which one it gets at its first append.
#include <algorithm>
#include <filesystem>

#include <fmt/ranges.h>

#include "base/escape.h"
#include "storage/disks/shard_disks.h"
#include "storage/disks/state.h"

namespace mq::storage {
namespace {

constexpr Duration kReplicaYoungFor = 3600s;
constexpr uint64_t kYoungReplicaBytes = 1_GiB;  // by which such a replica is expected to grow
constexpr Duration kSlowDiskAwaitedFor = 1s;

}  // namespace

bool namesDisk(std::string_view item, std::string_view path) {
  if (item == path) return true;
  std::string normal = std::filesystem::path(item).lexically_normal();
  if (normal.size() > 1 && normal.ends_with('/')) normal.pop_back();
  return normal == path;
}

Result<void> checkCordon(std::string_view item, const std::vector<std::string>& paths) {
  if (item == "*" || std::ranges::any_of(paths, [&](const auto& path) { return namesDisk(item, path); })) return {};
  return failure(Error::invalidConfig, "cordoned.log.dirs: {} is not a log directory of this broker; it has {}",
                 quoteShort(item, 500), fmt::join(paths, ", "));
}

bool Disks::State::isCordoned(const DiskParts& disk) const {
  return !disk.isConfigured || std::ranges::any_of(tuning.cordoned, [&](const std::string& item) {
    return item == "*" || namesDisk(item, disk.path());
  });
}

DiskOffer Disks::State::offerOf(const DiskParts& disk, const TopicIdPartition& moved) const {
  uint64_t coming = 0;
  for (const auto& other : disks) coming += disk.sharesSpaceWith(*other) ? other->incomingBytes : 0;
  for (const auto& [id, move] : runningMoves)
    if (id != moved && disk.sharesSpaceWith(*disks[move.to]))
      coming += move.totalBytes - std::min(move.totalBytes, move.copiedBytes);
  const DiskSpace& space = disk.directory->space;
  return {
      .shortage = disk.directory->shortage,
      .isCordoned = isCordoned(disk),
      .isSlow = disk.isSlow,
      .total = static_cast<double>(std::max<uint64_t>(space.total, 1)),
      .used = static_cast<double>(space.total - std::min(space.available, space.total) + coming),
      .room = static_cast<double>(space.available) - static_cast<double>(disk.directory->floorBytes(space) + coming),
      .growth = static_cast<double>(disk.placements.size() * kYoungReplicaBytes),
      .replicasOfTopic = table.countOn(disk.id, moved.topic)};
}

// A disk that does not take the replica is the last resort: the replica is assigned to this node, and must be
// somewhere.
DiskParts* Disks::State::choose(const TopicIdPartition& id, const TopicPartition& name, uint64_t bytes) {
  const DiskParts* intended = find(table.intended(id));
  if (intended == nullptr && incoming.contains(id)) intended = disks[incoming.at(id).disk].get();
  std::vector<DiskParts*> candidates;
  std::vector<DiskOffer> offers;
  for (const auto& disk : disks) {
    if (!disk->isOnline() || !disk->isConfigured || (disk->index != kHomeDisk && disk->directory->knows(name)))
      continue;
    while (!disk->placements.empty() && shard.now() - disk->placements.front() > kReplicaYoungFor)
      disk->placements.pop_front();
    candidates.push_back(disk.get());
    offers.push_back(offerOf(*disk, id));
    offers.back().isIntended = disk.get() == intended;
  }
  return offers.empty() ? nullptr : candidates[chooseDisk(offers, static_cast<double>(bytes))];
}

bool Disks::State::intend(const TopicIdPartition& id, DiskParts& disk) {
  if (table.intended(id) == disk.id) return false;
  table.setIntended(id, disk.id);
  disk.placements.push_back(shard.now());
  return true;
}

// The periodic measurement may not show the last copy yet.
Co<void> Disks::State::measureSpace(DiskParts& disk) {
  Shard& own = disk.directory->shard;
  auto job = [&files = own.files(), path = disk.path()] { return files.space(path); };
  try {
    disk.directory->space = co_await shard.within(kSlowDiskAwaitedFor, own.run(Pool::read, std::move(job)));
  } catch (const kj::Exception& reason) {  // the periodic one reports it
    shard.log().debug("disk-space", "{}", describe(reason));
  }
}

Co<std::optional<DiskIndex>> Disks::State::locate(TopicPartition name, TopicId topic, uint32_t onShard,
                                                  RemovalOf removalOf) {
  const TopicIdPartition id{topic, name.partition};
  openLogs[id] = {name, onShard};
  co_await placeKept(id);
  const DiskParts* valid = find(table.replica(id).disk);
  // Other files of this name would keep the log from their disks, and the home would open them.
  for (size_t i = 0; i < disks.size(); ++i) {  // NOLINT(modernize-loop-convert): a disk may be added meanwhile
    DiskParts& disk = *disks[i];
    if (&disk == valid || !disk.isOnline() || !disk.isAttached || !disk.directory->knows(name)) continue;
    const RemovalOf ofCopy = [&](const TopicIdPartition& found, bool isListed) {
      return removalOfCopy(disk, found, found != id && removalOf ? removalOf(found, isListed) : Removal::unproven);
    };
    try {
      co_await disk.directory->failureSignal.unlessRaised<void>(disk.directory->settle(name, ofCopy));
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) disk.directory->fail(fmt::format("removing an old copy of {}", name), reason);
      if (disk.index == kHomeDisk && valid == nullptr) throw;
    }
  }
  co_return valid != nullptr ? std::optional(valid->index) : std::nullopt;
}

// The home holds the log's name until the log has left it. The entry is durable before the log gets a file.
Co<Result<Placed>> Disks::State::place(TopicPartition name, TopicId topic) {
  const TopicIdPartition id{topic, name.partition};
  if (const DiskParts* placed = find(table.replica(id).disk))
    co_return Placed{placed->index};  // a stopping shard did not go there
  placing.insert(id);
  KJ_DEFER(placing.erase(id); changes.notify());
  LeaderSizes sizes;
  if (askLeaders) sizes = co_await askLeaders(std::vector(1, id));
  const bool isCopy = sizes.contains(id);
  uint64_t bytes = isCopy ? sizes[id].value_or(0) : 0;
  if (isCopy && bytes == 0 && incoming.contains(id)) bytes = incoming.at(id).bytes;
  uncount(id);
  DiskParts* disk = choose(id, name, isCopy && bytes == 0 ? meanReplicaBytes() : bytes);  // a guess pauses no copy
  incoming.erase(id);
  if (disk == nullptr) co_return failure(Error::kafkaStorageError, "no disk can take {} now", name);
  if (isCopy) admit(id, {.disk = disk->index, .bytes = bytes, .since = shard.now()});
  intend(id, *disk);
  LogDirectory::State& directory = *disk->directory;
  const bool isHome = disk->index == kHomeDisk;
  table.setReplica(id, {.disk = disk->id});
  directory.catalog.remove(name, topic);  // a crash in listCopy() may have left offsets
  try {
    if (!isHome) co_await directory.failureSignal.unlessRaised<OpenTicket>(directory.prepareOpen(name, topic, nullptr));
    co_await directory.failureSignal.unlessRaised<void>(stored());
  } catch (const kj::Exception& reason) {
    table.setReplica(id, {});
    table.setIntended(id, disk->id);
    if (!isHome) directory.release(name);
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
  co_return Placed{disk->index, copyStateOf(id)};
}

// After the removal of the files, or instead of it if the disk is away.
Co<void> Disks::State::erase(TopicIdPartition id) {
  openLogs.erase(id);
  queuedMoves.erase(id);
  while (runningMoves.contains(id)) co_await changes.wait();
  failedMoves.erase(id);
  table.setReplica(id, {});
  co_await stored();
}

// The disk that is reported for a replica without files is stored, and holds as long as it takes replicas.
Co<std::vector<ReplicaOnDisk>> Disks::State::replicas() {
  std::vector<ReplicaOnDisk> all;
  bool hasIntended = false;
  for (uint32_t i = 0; i < members.size(); ++i) {
    if (members[i] == nullptr) continue;
    std::vector<ReplicaOnDisk> held = co_await shard.call(i, [member = members[i]] { return member->replicas(); });
    for (ReplicaOnDisk& replica : held) {
      // The table is ahead of the shard in a placement and at the end of a move.
      DiskParts* disk = isSeveral ? find(table.replica(replica.id).disk) : nullptr;
      if (disk == nullptr && !replica.isPlaced) {
        disk = choose(replica.id, replica.name, 0);
        if (disk != nullptr && openLogs.contains(replica.id)) hasIntended |= intend(replica.id, *disk);
      }
      if (disk != nullptr) replica.disk = disk->index;
      if (committing.contains(replica.id)) replica.disk = runningMoves.at(replica.id).from;
      all.push_back(std::move(replica));
    }
  }
  // On a full or slow home, the next write takes these changes along.
  if (hasIntended) co_await shard.within<void>(kSlowDiskAwaitedFor, stored()).catch_([](kj::Exception&&) {});
  co_return all;
}

}  // namespace mq::storage
