// LogDirectory: whose files a partition directory holds, and how it is removed or set aside.
#include <algorithm>

#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/log_directory_state.h"
#include "storage/partition_directories.h"
#include "storage/partition_metadata.h"
#include "storage/set_aside.h"

namespace mq::storage {

Co<OpenTicket> LogDirectory::State::prepareOpen(TopicPartition name, TopicId topic, RemovalOf removalOf) {
  const OpenTicket ticket = co_await claimName(name, topic, std::move(removalOf));
  if (ticket.cancelled || offline) co_return ticket;
  // A start may still be moving the log to kept/ from the name that it had before its restore.
  if (heldKept->ids.contains({topic, name.partition})) co_await holdKept({topic, name.partition});
  if (!kept.contains({topic, name.partition})) co_return ticket;
  const Kept& entry = kept.at({topic, name.partition});
  auto inspected = shard.now() < entry.sparedUntil ? entry.inspected : nullptr;
  if (!co_await takeBack(name, topic)) co_return ticket;
  OpenTicket listed = listedTicket(name, topic, {});
  listed.inspected = std::move(inspected);
  co_return listed;
}

OpenTicket LogDirectory::State::listedTicket(const TopicPartition& name, const TopicId& topic,
                                             ReplayedTail replayed) const {
  return {
      .files = true,
      .listed = true,
      .clean = clean && !open.at(name).wasKept,
      .offsets = {catalog.get(Catalog::recoveryPoint, name, topic), catalog.get(Catalog::highWatermark, name, topic),
                  catalog.get(Catalog::compactedEverywhere, name, topic)},
      .start = catalog.get(Catalog::logStart, name, topic),
      .cleanedTo = catalog.get(Catalog::cleaned, name, topic),
      .replayed = replayed};
}

Co<OpenTicket> LogDirectory::State::claimName(TopicPartition name, TopicId topic, RemovalOf removalOf) {
  // Another topic holds the name. Either that one is being deleted, or this one is and cancelOpen() follows.
  const std::pair<TopicPartition, TopicId> request(name, topic);
  for (auto at = open.find(name); at != open.end() && at->second.topic != topic && !offline; at = open.find(name)) {
    auto paf = kj::newPromiseAndFulfiller<void>();
    at->second.waiting.push_back(kj::mv(paf.fulfiller));
    queuedOpens.insert(request);
    co_await paf.promise;
    if (queuedOpens.erase(request) == 0) co_return OpenTicket{.cancelled = true};
  }
  if (offline) co_return OpenTicket{};
  open[name].topic = topic;
  const auto tail = replayedTails.extract(name);
  // Only a listed log has these offsets, so the list has lost it. Its recovery point still tells damage from a torn
  // tail.
  if (!catalog.listed().contains(name) && catalog.get(Catalog::recoveryPoint, name, topic) > Offset(0) &&
      catalog.get(Catalog::highWatermark, name, topic) > Offset(0)) {
    catalog.list(name, topic);
    unlisted.erase(directoryName(name));
  }
  if (catalog.isListed(name, topic)) co_return listedTicket(name, topic, tail ? tail.mapped() : ReplayedTail());
  auto ofOwner = [&](const std::optional<TopicId>& owner, bool isListed) {
    return owner && removalOf ? removalOf({*owner, name.partition}, isListed) : Removal::unproven;
  };
  if (auto at = catalog.listed().find(name); at != catalog.listed().end()) {
    // The list may be older than the directory, so partition.metadata decides whose files these are.
    const TopicId other = at->second;
    const std::optional<TopicId> owner = co_await topicOf(directoryName(name));
    if (owner == topic) {
      catalog.remove(name, other);
      co_return OpenTicket{.files = true};
    }
    co_await clearAway(name, other, owner == other ? ofOwner(owner, true) : Removal::unproven);
  } else if (unlisted.contains(directoryName(name))) {
    // It was written but not yet listed when the process ended. Under page-cache it may hold acknowledged records.
    const std::optional<TopicId> owner = co_await topicOf(directoryName(name));
    if (owner != topic) co_await clearAway(name, owner, ofOwner(owner, false));
    unlisted.erase(directoryName(name));  // only now: after a failure above, the next open must find the files again
    if (owner == topic) co_return OpenTicket{.files = true, .start = catalog.get(Catalog::logStart, name, topic)};
  }
  // After a crash, a log start that outlived its log would delete records of this one. So its removal is stored first.
  catalog.remove(name, topic);
  if (catalog.mayHaveStart(name)) co_await stored();
  co_return OpenTicket{.isNew = true};
}

void LogDirectory::State::cancelOpen(const TopicPartition& name, const TopicId& topic) {
  auto at = open.find(name);
  if (queuedOpens.erase({name, topic}) == 0 || at == open.end()) return;
  for (auto& waiter : std::exchange(at->second.waiting, {})) waiter->fulfill();
}

void LogDirectory::State::release(const TopicPartition& name) {
  auto at = open.find(name);
  if (at == open.end()) return;
  auto waiters = std::move(at->second.waiting);
  open.erase(at);
  for (auto& waiter : waiters) waiter->fulfill();
}

// What partition.metadata in it says; nullopt: nothing that can be read.
kj::Promise<std::optional<TopicId>> LogDirectory::State::topicOf(const std::string& directory) {
  return runRetrying(Pool::read, [&files = shard.files(), directory = path(directory)]() -> std::optional<TopicId> {
    auto id = decodePartitionMetadata(readPartitionMetadata(files, directory));
    return id ? std::optional(*id) : std::nullopt;
  });
}

// Whether the directory of that name has another topic's files, as on a volume that ignores the case of names.
Co<bool> LogDirectory::State::isForeign(TopicPartition name, TopicId topic) {
  if (const std::optional<TopicId> owner = co_await topicOf(directoryName(name)))
    co_return namesOtherTopic(encodePartitionMetadata(*owner), topic);
  if (catalog.isListed(name, topic)) co_return false;
  co_return co_await runRetrying(Pool::read, [&files = shard.files(), directory = path(directoryName(name))] {
    return holdsRecords(files, directory);
  });
}

bool LogDirectory::State::knows(const TopicPartition& name) const {
  return open.contains(name) || catalog.listed().contains(name) ||
         (!unlisted.empty() && unlisted.contains(directoryName(name)));
}

Co<std::vector<ListedPartition>> LogDirectory::State::foundAtStart() {
  std::vector<ListedPartition> found;
  for (const auto& [name, topic] : catalog.listed())
    if (!absent.contains(name)) found.push_back({name, topic});
  for (const auto& entry : unlisted) {
    const std::optional<TopicId> topic = co_await topicOf(entry.first);
    if (topic && directoryName(partitionNamed(entry.first)) == entry.first)
      found.push_back({partitionNamed(entry.first), *topic});
  }
  co_return found;
}

Co<void> LogDirectory::State::listCopy(MovedOffsets log, const Catalog& source) {
  co_await runRetrying(Pool::sync, [&files = shard.files(), from = path(futureName({log.topic, log.name.partition})),
                                    to = path(directoryName(log.name))] { files.rename(from, to); });
  co_await runRetrying(Pool::sync, [&files = shard.files(), root = options.path] { files.syncDirectory(root); });
  catalog.copyFrom(source, log.name, log.topic);
  const std::vector<MovedOffsets> latest(1, log);
  co_await storeOffsets(latest);
}

// Each name is held meanwhile: should the node get a partition of that name, its open() waits.
Co<void> LogDirectory::State::settleUnknown(RemovalOf removalOf) {
  surveyed = true;
  const std::map<std::string, bool> found = unlisted;
  for (const auto& entry : found) {
    const std::string directory = entry.first;
    if (!unlisted.contains(directory)) continue;  // an open() has dealt with it meanwhile
    const TopicPartition name = partitionNamed(directory);
    if (directoryName(name) != directory) {  // "t-01": no log has this name
      co_await quarantine(directory, Removal::unproven);
      continue;
    }
    co_await settle(name, removalOf);
  }
  const Catalog::List listed = catalog.listed();
  for (const auto& entry : listed)
    if (!open.contains(entry.first)) co_await settle(entry.first, removalOf);
}

Co<void> LogDirectory::State::settle(TopicPartition name, RemovalOf removalOf) {
  if (!knows(name) || !open.try_emplace(name).second) co_return;
  KJ_DEFER(release(name));
  const std::string directory = directoryName(name);
  std::optional<TopicId> owner = co_await topicOf(directory);
  const std::optional<TopicId> listed =
      catalog.listed().contains(name) ? std::optional(catalog.listed().at(name)) : std::nullopt;
  // As when a log is opened, the list stands in for a damaged partition.metadata.
  if (listed && owner != listed && shard.files().exists(path(directory))) {
    const bool isOfAnother = co_await isForeign(name, *listed);
    if (!isOfAnother) owner = listed;
  }
  Removal how = owner ? removalOf({*owner, name.partition}, owner == listed) : Removal::unproven;
  // A clean stop lists every log. A directory that was put here by hand is not mq's to delete.
  const bool isPutHere =
      !listed && (wasStopped || shard.files().exists(fmt::format("{}/{}", path(directory), kSetAsideFile)));
  if (isPutHere && holdsRecords(shard.files(), path(directory))) how = Removal::unproven;
  if (how == Removal::kept && listed && listed != owner) how = Removal::unproven;  // the offsets are another log's
  co_await clearAway(name, listed ? listed : owner, how);
  unlisted.erase(directory);
}

// Every partition directory leaves through this function. Returns the name under which it may be unlinked, or an empty
// string if it went to kept/ or quarantine/.
Co<std::string> LogDirectory::State::retire(std::string directory, TopicIdPartition id, Removal how,
                                            std::optional<KeptFolder> ofOpenLog) {
  if (how == Removal::kept && co_await keep(directory, id, ofOpenLog)) co_return std::string();
  if (how > Removal::moved) {
    co_await quarantine(directory, how);
    co_return std::string();
  }
  std::string doomed = deletedName(id.topic, std::to_string(id.partition));
  for (int attempt = 0;; ++attempt) {
    try {
      co_await renameDurably(directory, doomed);
      co_return doomed;
    } catch (const kj::Exception& reason) {
      if (shortenReserve(reason, "the name of a deleted partition", attempt)) continue;
      if (isNoSpace(reason))
        shard.log().warning("disk-full", "{} cannot be deleted until you free some space: {}", path(directory),
                            describe(reason));
      throw;
    }
  }
}

// Stores the list without these retired directories. Until then their names tell a start that the partitions were
// deleted. Their files are not needed for that, so they make room if the list lacks it.
Co<void> LogDirectory::State::storeRemoval(std::vector<std::string> doomed) {
  try {
    if (shortage == DiskShortage::none) co_return co_await stored();
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;
  }
  std::erase(doomed, "");
  for (const std::string& name : doomed) {
    try {
      co_await runRetrying(Pool::background, [&files = shard.files(), directory = path(name)] {
        if (files.exists(directory)) removeOwnFiles(files, directory, isPartitionFile);
      });
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) fail("deleting " + path(name), reason);
      throw;
    }
  }
  co_await stored();
}

// Removes a directory that no open log owns. The caller holds its name in `open`.
Co<void> LogDirectory::State::clearAway(TopicPartition name, std::optional<TopicId> topic, Removal how) {
  const std::string doomed = co_await retire(directoryName(name), {topic.value_or(TopicId()), name.partition}, how);
  if (how == Removal::moved) {
    shard.log().info("deleted", "deleting {}: a move between disks has left this copy", path(directoryName(name)));
  } else if (!doomed.empty()) {
    shard.log().info("deleted", "deleting {}: {} while this node was down", path(directoryName(name)),
                     how == Removal::reassigned ? "it was reassigned" : "its topic was deleted");
  }
  const bool wasListed = catalog.listed().contains(name);
  catalog.remove(name, topic.value_or(TopicId()));
  // Without space the change stays pending, and is stored before the next log of this name is listed.
  bool isStored = true;
  if (wasListed)
    isStored =
        co_await storeRemoval(std::vector(1, doomed)).then([] { return true; }, [](kj::Exception&&) { return false; });
  if (!isStored || doomed.empty()) co_return;
  if (how == Removal::moved) co_return co_await unlinkDirectory(doomed);
  tasks.add(unlinkDirectory(doomed));
}

Co<void> LogDirectory::State::removePartition(TopicPartition name, TopicId topic, Removal how,
                                              std::optional<KeptFolder> ofOpenLog) {
  const bool isListed = catalog.isListed(name, topic);
  const bool isOpen = open.contains(name) && open.at(name).topic == topic;
  // If another topic holds the name, its open() clears these files away.
  if (!isOpen && (!isListed || !open.try_emplace(name, Open{topic, {}}).second)) co_return;
  if (!isListed && (unlisted.contains(directoryName(name)) || catalog.listed().contains(name))) {
    release(name);  // its open() failed before it had cleared away the files of another topic
    co_return;
  }
  std::string doomed;
  try {
    if (!co_await isForeign(name, topic))
      doomed = co_await retire(directoryName(name), {topic, name.partition}, how, ofOpenLog);
    else if (isListed)
      co_await quarantine(directoryName(name), Removal::unproven);
  } catch (...) {
    kj::Exception reason = caughtException();
    if (!isNoSpace(reason)) fail("deleting " + path(directoryName(name)), reason);
    throw reason;
  }
  catalog.remove(name, topic);
  // An earlier attempt that found no space has left the list entry's removal pending.
  if ((isListed || catalog.hasChanges()) && !offline) co_await storeRemoval(std::vector(1, doomed));
  if (how == Removal::moved && !doomed.empty()) {
    co_await unlinkDirectory(doomed);  // the next move may need its name or its space
  } else if (!doomed.empty()) {
    tasks.add(unlinkDirectory(doomed));
  }
  release(name);
}

Co<Result<Offset>> LogDirectory::State::trimDamaged(TopicPartition name, TopicId topic, Offset start) {
  const Offset lowest = catalog.get(Catalog::logStart, name, topic);
  const Offset highest = std::max(lowest, catalog.get(Catalog::recoveryPoint, name, topic));
  if (start == Offset(-1)) start = highest;
  if (start < Offset(0) || start > highest)
    co_return failure(Error::offsetOutOfRange, "{}: {} is not between 0 and the recovery point {}", name, start,
                      highest);
  start = std::max(start, lowest);
  try {
    if (co_await isForeign(name, topic))
      co_return failure(Error::kafkaStorageError, "{} belongs to another topic", path(directoryName(name)));
    co_await storeStart(name, start);
    co_await runRetrying(Pool::sync, [&files = shard.files(), root = options.path, name, lowest, start, highest] {
      if (start == highest) makeDurably(files, root + "/" + directoryName(name));
      moveSegmentsAside(files, root, name, {lowest, start}, start == highest);
    });
  } catch (const kj::Exception& reason) {
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
  co_return start;
}

// Does nothing if `from` is not there.
Co<void> LogDirectory::State::renameDurably(std::string from, std::string to) {
  const bool renamed = co_await runRetrying(
      Pool::sync, [&files = shard.files(), &log = shard.log(), root = options.path, from = path(from), to] {
        if (!files.exists(from)) return false;
        unlinkPartition(files, log, root, to);
        files.rename(from, root + "/" + to);
        return true;
      });
  if (renamed) co_await syncDirectory(options.path);
}

kj::Promise<void> LogDirectory::State::syncDirectory(const std::string& directory) {
  auto synced = kj::newPromiseAndFulfiller<void>();
  const auto [entry, isFirst] = directorySyncs.try_emplace(directory);
  entry->second.push_back(kj::mv(synced.fulfiller));
  if (isFirst) tasks.add(runDirectorySyncs(directory));
  return kj::mv(synced.promise);
}

Co<void> LogDirectory::State::runDirectorySyncs(std::string directory) {
  KJ_DEFER(directorySyncs.erase(directory));
  while (!directorySyncs.at(directory).empty()) {
    auto awaiting = std::exchange(directorySyncs.at(directory), {});
    try {
      co_await runRetrying(Pool::sync, [&files = shard.files(), directory] { files.syncDirectory(directory); });
      for (auto& waiter : awaiting) waiter->fulfill();
    } catch (const kj::Exception& reason) {
      for (auto& waiter : awaiting) waiter->reject(kj::cp(reason));
    }
  }
}

Co<void> LogDirectory::State::unlinkDirectory(std::string name) {
  co_await runRetrying(Pool::background, [&files = shard.files(), &log = shard.log(), root = options.path, name] {
    unlinkPartition(files, log, root, name);
  });
}

Co<void> LogDirectory::State::quarantine(std::string name, Removal why) {
  const auto stored = [&](Catalog::Column column) {
    return why == Removal::unproven ? catalog.get(column, partitionNamed(name), {}) : Offset(0);
  };
  return quarantineAs(name, name, {stored(Catalog::logStart), stored(Catalog::recoveryPoint)}, why);
}

Co<void> LogDirectory::State::quarantineAs(std::string name, std::string as, OffsetRange synced, Removal why) {
  if (why == Removal::unproven)
    co_await runRetrying(Pool::sync, [&files = shard.files(), directory = path(name), synced] {
      markSetAside(files, directory, synced);
    });
  const std::string aside = path(kQuarantineDirectory);
  const std::string to = co_await shard.run(Pool::sync, [&files = shard.files(), root = options.path, name, as] {
    return moveToQuarantine(files, root, name, as);
  });
  if (to.empty()) co_return;
  co_await runRetrying(Pool::sync, [&files = shard.files(), root = options.path, aside] {
    files.syncDirectory(aside);
    files.syncDirectory(root);
  });
  shard.log().warning("quarantine", "{} {}: moved to {}", path(name),
                      why == Removal::damaged ? "is damaged"
                      : why == Removal::replaced
                          ? "was copied again while this disk was away"
                          : "is no longer served here, and may hold the only copy of its records",
                      to);
  if (setAside.empty()) co_await refreshSetAside();  // health must not be green in between
}

Co<void> LogDirectory::State::watchSetAside() {
  while (!offline) {
    co_await shard.after(options.spaceCheckInterval + 5ms * static_cast<int64_t>(setAside.size()));
    co_await refreshSetAside();
  }
}

Co<void> LogDirectory::State::refreshSetAside() {
  try {
    setAside = co_await shard.run(
        Pool::read, [&files = shard.files(), path = options.path] { return describeSetAside(files, path); });
  } catch (...) {  // the operator may be removing the files; the last answer stays
    shard.log().debug("records-set-aside", "{}", describe(caughtException()));
  }
}

}  // namespace mq::storage
