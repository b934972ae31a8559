// Disks: the logs of deleted topics, over all disks that are online.
#include <algorithm>

#include "storage/disks/state.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr Duration kRemovalAwaitedFor = 5s;

bool isUsable(const DiskParts& disk) { return disk.isOnline() && disk.isLoaded && disk.isAttached; }

}  // namespace

// A crash in a move can leave a folder on two disks. An inspection and the restore must agree on one.
DiskParts* Disks::State::keeperOf(const TopicIdPartition& id) const {
  const auto rankOf = [&id](const DiskParts& disk) {
    const auto& entry = disk.directory->kept.at(id);
    return std::tuple(entry.hasFiles, entry.folder.acknowledged, entry.folder.mark);
  };
  DiskParts* best = nullptr;
  for (const auto& disk : disks)
    if (isUsable(*disk) && disk->directory->kept.contains(id) && (best == nullptr || rankOf(*disk) > rankOf(*best)))
      best = disk.get();
  return best;
}

Co<void> Disks::State::discardKept(DiskIndex disk, TopicIdPartition id, Removal how, std::string topic) {
  LogDirectory::State& directory = *disks.at(disk)->directory;
  co_await directory.failureSignal.unlessRaised(detached<void>(directory.tasks, directory.discardKept(id, how, topic)))
      .catch_([](kj::Exception&&) {});  // the disk has failed and said so, or the node stops
}

// The entry is durable before the folder gets its name back.
Co<void> Disks::State::placeKept(TopicIdPartition id) {
  for (DiskIndex disk = 0; disk < disks.size(); ++disk) {  // the folder may be on its way to kept/
    if (!isUsable(*disks[disk])) continue;
    LogDirectory::State& directory = *disks[disk]->directory;
    if (!directory.heldKept->ids.contains(id)) continue;
    co_await directory.failureSignal.unlessRaised(directory.holdKept(id).ignoreResult()).catch_([](kj::Exception&&) {
    });  // the disk has failed and said so, or the node stops
  }
  const DiskParts* keeper = keeperOf(id);
  // The restore may count on a folder whose disk has failed since. The replica is then away, and not a new one.
  for (const auto& disk : disks)
    if (keeper == nullptr && disk->isLoaded && disk->directory->kept.contains(id)) keeper = disk.get();
  if (keeper == nullptr) co_return;
  if (find(table.replica(id).disk) == nullptr && keeper->directory->kept.at(id).hasFiles)
    table.setReplica(id, {.disk = keeper->id});
  co_await stored();
  for (DiskIndex disk = 0; disk < disks.size(); ++disk)
    if (isUsable(*disks[disk]) && disks[disk]->id != table.replica(id).disk)
      co_await discardKept(disk, id, Removal::topicDeleted);
}

Co<std::vector<KeptCopy>> Disks::State::inspectKept(TopicId topic, bool spares) {
  // The restore may follow the deletion so closely that the logs are still being closed.
  const auto hasOpenLog = [&topic](const auto& disk) {
    return isUsable(*disk) &&
           std::ranges::any_of(disk->directory->open, [&](const auto& entry) { return entry.second.topic == topic; });
  };
  const Instant deadline = shard.now() + kRemovalAwaitedFor;
  while (std::ranges::any_of(disks, hasOpenLog) && shard.now() < deadline) co_await shard.after(20ms);

  std::vector<kj::Promise<std::optional<KeptCopy>>> inspections;
  for (const KeptLogInfo& log : keptLogs()) {
    if (log.id.topic != topic || keeperOf(log.id)->index != log.disk) continue;
    LogDirectory::State& directory = *disks[log.disk]->directory;
    auto inspected = detached<std::optional<KeptCopy>>(directory.tasks, directory.inspectKept(log.id, spares));
    inspections.push_back(directory.failureSignal.unlessRaised(kj::mv(inspected)).catch_([](kj::Exception&&) {
      return std::optional<KeptCopy>();
    }));
  }
  std::vector<KeptCopy> copies;
  for (auto& inspection : inspections)
    if (std::optional<KeptCopy> copy = co_await inspection) copies.push_back(std::move(*copy));
  co_return copies;
}

std::vector<KeptLogInfo> Disks::State::keptLogs() const {
  std::vector<KeptLogInfo> logs;
  for (const auto& disk : disks) {
    if (!isUsable(*disk)) continue;
    for (const auto& [id, entry] : disk->directory->kept)
      logs.push_back({id, disk->index, entry.bytes, entry.isLeaving, shard.now() < entry.sparedUntil});
  }
  return logs;
}

Co<void> Disks::State::keepRenamed(NameOf nameOf) {
  for (DiskIndex index = 0; index < disks.size(); ++index) {
    const DiskParts& disk = *disks[index];
    if (!isUsable(disk)) continue;
    LogDirectory::State& directory = *disk.directory;
    const RemovalOf removalOf = [&](const TopicIdPartition& id, bool) {
      return removalOfCopy(disk, id, Removal::kept);
    };
    try {
      const std::vector<ListedPartition> found =
          co_await directory.failureSignal.unlessRaised<std::vector<ListedPartition>>(directory.foundAtStart());
      for (const ListedPartition& log : found)
        if (const std::string name = nameOf(log.topic); !name.empty() && name != log.name.topic)
          co_await directory.failureSignal.unlessRaised<void>(directory.settle(log.name, removalOf));
    } catch (const kj::Exception& reason) {
      if (index == kHomeDisk) throw;
      directory.fail("renaming the partitions of a restored topic", reason);
    }
  }
}

std::vector<KeptLogInfo> Disks::keptLogs() const { return state_->keptLogs(); }

std::set<TopicId> Disks::openTopics() const {
  std::set<TopicId> topics;
  for (const auto& disk : state_->disks)
    if (isUsable(*disk))
      for (const auto& [name, log] : disk->directory->open) topics.insert(log.topic);
  return topics;
}

kj::Promise<void> Disks::keepRenamed(NameOf nameOf) { return state_->keepRenamed(std::move(nameOf)); }

kj::Promise<std::vector<KeptCopy>> Disks::inspectKept(TopicId topic, bool spares) {
  return state_->inspectKept(topic, spares);
}

kj::Promise<void> Disks::discardKept(DiskIndex disk, TopicIdPartition id, Removal how, std::string topic) {
  return state_->discardKept(disk, id, how, std::move(topic));
}

std::vector<TopicIdPartition> Disks::takeEvicted() {
  std::vector<TopicIdPartition> ids;
  for (const auto& disk : state_->disks)
    if (disk->isLoaded) std::ranges::copy(std::exchange(disk->directory->evicted, {}), std::back_inserter(ids));
  return ids;
}

}  // namespace mq::storage
