// Disks: the copies of replicas that the table does not name. A start adopts, deletes or quarantines each of them.
#include <algorithm>

#include "storage/disks/state.h"

namespace mq::storage {
namespace {

struct CopyOnDisk {
  DiskParts* disk;
  TopicPartition name;
};
using Copies = std::map<TopicIdPartition, std::vector<CopyOnDisk>>;

Co<void> findCopies(DiskParts& disk, Copies& copies) {
  LogDirectory::State& directory = *disk.directory;
  try {
    const std::vector<ListedPartition> found =
        co_await directory.failureSignal.unlessRaised<std::vector<ListedPartition>>(directory.foundAtStart());
    for (const auto& [name, topic] : found) copies[{topic, name.partition}].push_back({&disk, name});
  } catch (const kj::Exception& reason) {
    directory.fail("reading its partitions", reason);
  }
}

// A directory that was moved by hand has left its offsets behind, and the log start among them.
Co<void> carryOffsets(const DiskParts& from, CopyOnDisk to, TopicId topic) {
  LogDirectory::State& target = *to.disk->directory;
  target.clean = false;
  if (!from.isOnline() || !from.directory->catalog.isListed(to.name, topic)) co_return;
  target.catalog.copyFrom(from.directory->catalog, to.name, topic);
  target.unlisted.erase(fmt::format("{}", to.name));
  co_await target.failureSignal.unlessRaised(target.stored());
}

}  // namespace

Co<void> Disks::State::adoptCopies() {
  Copies copies;
  for (const auto& disk : disks)
    if (disk->isOnline()) co_await findCopies(*disk, copies);
  for (auto& entry : copies) {
    const TopicIdPartition id = entry.first;
    std::vector<CopyOnDisk>& found = entry.second;
    const ReplicaRecord record = table.replica(id);
    const DiskParts* named = find(record.disk);
    if (std::ranges::count(found, named, &CopyOnDisk::disk) > 0) continue;
    std::erase_if(found, [&](const CopyOnDisk& copy) {
      return table.disks().at(copy.disk->id).has(DiskRecord::wasAway) ||
             (named != nullptr && !named->isOnline() && (copy.disk->id == record.spare || copy.disk->isStale));
    });
    if (found.empty()) continue;
    const CopyOnDisk copy = *std::ranges::max_element(found, {}, [&](const CopyOnDisk& each) {
      return each.disk->directory->catalog.get(Catalog::recoveryPoint, each.name, id.topic);
    });
    // The home of a node that had one directory has no entries yet.
    const DiskParts& before = named != nullptr ? *named : *disks[kHomeDisk];
    if (copy.disk != &before) {
      isAltered = true;
      shard.log().warning("directory-altered", "{} is in {}, where this node did not leave it, and is used there",
                          copy.name, copy.disk->path());
      co_await carryOffsets(before, copy, id.topic);
    }
    table.setReplica(id, {.disk = copy.disk->id});
  }
  // A listed log without files is an error of that log, and must not become an empty one.
  for (const auto& disk : disks) {
    if (!disk->isOnline() || table.disks().at(disk->id).has(DiskRecord::wasAway)) continue;
    for (const auto& [name, topic] : disk->directory->catalog.listed())
      if (!table.replicas().contains({topic, name.partition}))
        table.setReplica({topic, name.partition}, {.disk = disk->id});
  }
}

Removal Disks::State::removalOfCopy(const DiskParts& disk, const TopicIdPartition& id, Removal otherwise) const {
  const ReplicaRecord record = table.replica(id);
  const DiskParts* valid = find(record.disk);
  if (otherwise == Removal::kept && isSeveral && valid != &disk) return Removal::topicDeleted;  // an old copy
  if (otherwise != Removal::unproven || valid == nullptr || valid == &disk || !valid->isOnline()) return otherwise;
  if (record.spare == disk.id) return Removal::moved;
  return table.disks().at(disk.id).has(DiskRecord::wasAway) ? Removal::replaced : otherwise;
}

Co<void> Disks::State::settleDisk(DiskParts& disk, RemovalOf removalOf) {
  LogDirectory::State& directory = *disk.directory;
  const RemovalOf ofCopy = [&](const TopicIdPartition& id, bool isListed) {
    return removalOfCopy(disk, id, removalOf(id, isListed));
  };
  try {
    co_await directory.failureSignal.unlessRaised<void>(directory.settleUnknown(ofCopy));
    // A removal that found no space has left its entry in the catalog.
    if (table.disks().at(disk.id).has(DiskRecord::wasAway))
      co_await directory.failureSignal.unlessRaised(directory.stored());
    if (disk.isOnline()) table.setFlag(disk.id, DiskRecord::wasAway, false);
  } catch (const kj::Exception& reason) {
    if (disk.index == kHomeDisk) throw;
    if (!isNoSpace(reason)) directory.fail("removing old partitions", reason);
    table.setFlag(disk.id, DiskRecord::wasAway, true);
  }
  co_await stamp(disk);
}

Co<void> Disks::State::settleUnknown(RemovalOf removalOf) {
  if (!isSeveral) {
    isSettled = true;
    co_return co_await home().settleUnknown(std::move(removalOf));
  }
  std::vector<kj::Promise<void>> settling;
  for (const auto& disk : disks)
    if (disk->isOnline()) settling.push_back(settleDisk(*disk, removalOf));
  for (auto& promise : settling) co_await promise;

  const std::map<TopicIdPartition, ReplicaRecord> entries = table.replicas();
  for (const auto& [id, record] : entries) {
    const auto log = openLogs.find(id);
    const DiskParts* target = find(record.target);
    const bool isHeld = log != openLogs.end();
    table.setReplica(
        id, isHeld ? ReplicaRecord{record.disk, target != nullptr ? target->id : Uuid(), Uuid()} : ReplicaRecord());
    if (isHeld && target != nullptr)
      queuedMoves.emplace(id, MoveStatus{id, log->second.name, find(record.disk)->index, target->index});
  }
  for (const auto& [id, disk] : std::map(table.intentions()))
    if (!openLogs.contains(id)) table.setReplica(id, {});
  tasks.add(stored());
  isSettled = true;
  for (size_t i = 0, count = disks.size(); i < count; ++i)
    if (disks[i]->state == DiskState::forgotten) tasks.add(awaitReplacement(*disks[i]));
  startMoves();
}

}  // namespace mq::storage
