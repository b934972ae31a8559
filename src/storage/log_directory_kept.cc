// LogDirectory: the logs of deleted topics in kept/. They arrive, are inspected, and return or are deleted.
#include <algorithm>
#include <ranges>

#include "runtime/cause.h"
#include "storage/directory_files.h"
#include "storage/log_directory_state.h"
#include "storage/partition_directories.h"

namespace mq::storage {
namespace {

constexpr Duration kSparedFor = 60s;  // longer than a request to the controller and the opening of the log
constexpr std::string_view kEmptyListFile = "kept/empty";
constexpr size_t kEmptyListBytesMax = 256_MiB;
constexpr Duration kEmptyListWrittenEvery = 50ms;

std::string keptName(const KeptFolder& folder) { return fmt::format("{}/{}", kKeptDirectory, folder.name()); }

uint64_t bytesInDirectory(FileSystem& files, const std::string& path) {
  uint64_t bytes = 0;
  for (const DirectoryEntry& entry : files.list(path)) bytes += entry.size;
  return bytes;
}

size_t digestOfListing(FileSystem& files, const std::string& path) {
  size_t digest = 0;
  for (const DirectoryEntry& entry : files.list(path))
    digest += std::hash<std::string>()(fmt::format("{} {} {}", entry.name, entry.size, entry.modified));
  return digest;
}

KeptCopy unreadCopy(const KeptFolder& folder) {
  return {.partition = folder.id.partition,
          .start = folder.start,
          .highWatermark = folder.highWatermark,
          .formerStart = folder.start,
          .formerEnd = std::max(folder.highWatermark, folder.acknowledged),
          .wasOpen = folder.acknowledged >= Offset(0)};
}

KeptCopy recoveredCopy(const KeptFolder& folder, const RecoveredLog& log) {
  KeptCopy copy = unreadCopy(folder);
  copy.isDamaged = !log.exists || log.damage || log.unreadable || !log.damagedBatches.empty();
  if (!log.exists || log.damage) return copy;
  copy.start = log.start;
  copy.end = log.end;
  copy.highWatermark = std::min(copy.highWatermark, log.end);
  copy.lastEpoch = log.epochs.latest().value_or(kNoLeaderEpoch);
  copy.lastEpochStart = log.epochs.entries().empty() ? log.start : log.epochs.entries().back().start;
  for (const auto& [id, producer] : log.producers.producers())
    if (producer.inTransaction()) copy.transactions.push_back({id, producer.transactionFirst});
  return copy;
}

}  // namespace

void LogDirectory::State::findKept() {
  FileSystem& files = shard.files();
  if (!files.exists(path(kKeptDirectory))) return;
  if (files.exists(path(kEmptyListFile))) {
    const std::string lines = files.readFile(path(kEmptyListFile), kEmptyListBytesMax);
    for (const auto line : std::views::split(lines, '\n'))
      if (const auto folder = KeptFolder::parse(std::string_view(line))) kept[folder->id] = {.folder = *folder};
  }
  for (const DirectoryEntry& entry : files.list(path(kKeptDirectory))) {
    const std::optional<KeptFolder> folder = KeptFolder::parse(entry.name);
    if (!folder || !entry.isDirectory) continue;
    kept[folder->id] = {.folder = *folder, .hasFiles = true, .bytes = bytesInDirectory(files, path(keptName(*folder)))};
  }
}

Co<std::shared_ptr<void>> LogDirectory::State::holdKept(TopicIdPartition id) {
  while (!heldKept->ids.insert(id).second) co_await heldKept->released.wait();
  co_return std::shared_ptr<void>(nullptr, [held = heldKept, id](void*) {
    held->ids.erase(id);
    held->released.notify();
  });
}

Co<bool> LogDirectory::State::keep(std::string directory, TopicIdPartition id, std::optional<KeptFolder> ofOpenLog) {
  const TopicPartition name = partitionNamed(directory);
  const auto stored = [&](Catalog::Column column) { return catalog.get(column, name, id.topic); };
  const KeptFolder folder = ofOpenLog.value_or(KeptFolder{.id = id,
                                                          .start = stored(Catalog::logStart),
                                                          .mark = stored(Catalog::recoveryPoint),
                                                          .highWatermark = stored(Catalog::highWatermark),
                                                          .compactedEverywhere = stored(Catalog::compactedEverywhere),
                                                          .cleanedTo = stored(Catalog::cleaned)});
  FileSystem& files = shard.files();
  const std::string from = path(directory), to = path(keptName(folder)), parent = path(kKeptDirectory);
  const std::shared_ptr<void> hold = co_await holdKept(id);
  const auto [hasFiles, isLink, bytes] = co_await runRetrying(Pool::read, [&files, from] {
    const bool exists = files.exists(from);
    return std::tuple(exists, exists && files.isLink(from), exists ? bytesInDirectory(files, from) : 0);
  });
  if (!hasFiles && folder.acknowledged != Offset(0)) co_return false;
  if (kept.contains(id)) co_await removeKept(id);  // it is from an earlier deletion
  if (!hasFiles) {
    kept[id] = {.folder = folder};
    emptyList.unwritten += '\n' + folder.name();
    writeEmptyListSoon();
    co_return true;
  }
  bool isKept = !isLink && !isNearlyFull();
  try {
    if (isKept) {
      co_await runRetrying(Pool::sync, [&files, from, to, parent] {
        makeDurably(files, parent);
        files.rename(from, to);
      });
    }
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;
    isKept = false;
  }
  if (!isKept) {
    evicted.push_back(id);
    co_return false;
  }
  kept[id] = {.folder = folder, .hasFiles = true, .bytes = bytes, .wasOpenInThisRun = ofOpenLog.has_value()};
  co_await syncKept();
  co_return true;
}

void LogDirectory::State::writeEmptyListSoon() {
  if (!std::exchange(emptyList.isWriting, true)) tasks.add(writeEmptyList());
}

kj::Promise<void> LogDirectory::State::storeEmptyList() {
  auto stored = kj::newPromiseAndFulfiller<void>();
  emptyList.awaitingStore.push_back(kj::mv(stored.fulfiller));
  writeEmptyListSoon();
  return kj::mv(stored.promise);
}

// New lines are appended without a sync: if a line is lost, a restore is only more cautious. But a line that outlived
// its entry could make a later log of that partition pass for empty, so without space the whole list goes.
Co<void> LogDirectory::State::writeEmptyList() {
  while (!emptyList.unwritten.empty() || !emptyList.awaitingStore.empty()) {
    auto awaiting = std::exchange(emptyList.awaitingStore, {});
    std::string lines = std::exchange(emptyList.unwritten, {});
    const bool isWhole = !awaiting.empty();
    if (isWhole) {
      lines.clear();
      for (const auto& [id, entry] : kept)
        if (!entry.hasFiles && !entry.isLeaving) lines += '\n' + entry.folder.name();
    }
    auto write = [&files = shard.files(), parent = path(kKeptDirectory), list = path(kEmptyListFile), lines, isWhole] {
      try {
        makeDurably(files, parent);
        if (isWhole && !lines.empty()) return files.replaceFile(list, lines);
        if (!isWhole) {
          const FileRef file = files.open(list, OpenMode::create);
          file->write(file->size(), asBytes(lines));
        }
      } catch (const kj::Exception& reason) {
        if (!isNoSpace(reason) || isShortage(reason)) throw;
      }
      if (!isWhole || !files.exists(parent)) return;
      removeUnlessGone(files, list);
      files.syncDirectory(parent);
    };
    try {
      co_await runRetrying(Pool::sync, std::move(write));
      for (auto& waiter : awaiting) waiter->fulfill();
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) fail("writing " + path(kEmptyListFile), reason);
      for (auto& waiter : awaiting) waiter->reject(kj::cp(reason));
    }
    if (emptyList.awaitingStore.empty() && !closingSince) co_await shard.after(kEmptyListWrittenEvery);
  }
  emptyList.isWriting = false;
}

Co<void> LogDirectory::State::syncKept() {
  co_await syncDirectory(path(kKeptDirectory));
  co_await syncDirectory(options.path);
}

// The offsets are stored before the rename. A start that finds the folder still in kept/ drops them again.
Co<bool> LogDirectory::State::takeBack(TopicPartition name, TopicId topic) {
  const TopicIdPartition id{topic, name.partition};
  const std::shared_ptr<void> hold = co_await holdKept(id);
  if (!kept.contains(id)) co_return false;
  FileSystem& files = shard.files();
  const KeptFolder folder = kept.at(id).folder;
  const std::string to = path(directoryName(name));
  if (!kept.at(id).hasFiles || co_await runRetrying(Pool::read, [&files, to] { return files.exists(to); })) {
    const bool hadFiles = kept.at(id).hasFiles;
    co_await removeKept(id);
    if (hadFiles) co_await syncKept();  // a later deletion must not find it
    co_return false;
  }
  open[name].wasKept = true;
  catalog.list(name, topic);
  catalog.set(Catalog::logStart, name, topic, folder.start);
  catalog.set(Catalog::recoveryPoint, name, topic, folder.mark);
  catalog.set(Catalog::highWatermark, name, topic, folder.highWatermark);
  catalog.set(Catalog::compactedEverywhere, name, topic, folder.compactedEverywhere);
  catalog.set(Catalog::cleaned, name, topic, folder.cleanedTo);
  co_await stored();
  co_await runRetrying(Pool::sync, [&files, from = path(keptName(folder)), to] { files.rename(from, to); });
  kept.erase(id);
  co_await syncKept();
  co_return true;
}

Co<std::optional<KeptCopy>> LogDirectory::State::inspectKept(TopicIdPartition id, bool spares) {
  const std::shared_ptr<void> hold = co_await holdKept(id);
  if (!kept.contains(id)) co_return std::nullopt;
  Kept& entry = kept.at(id);
  if (spares) entry.sparedUntil = shard.now() + kSparedFor;
  const KeptFolder folder = entry.folder;
  KeptCopy copy = unreadCopy(folder);
  if (!entry.hasFiles) {
    copy.end = Offset(0);
    co_return copy;
  }
  const RecoverySettings how{.topic = id.topic,
                             .readsDisk = !entry.wasOpenInThisRun,
                             .mark = folder.mark,
                             .start = folder.start,
                             .now = shard.wallNow()};
  const auto digest = [&files = shard.files(), directory = path(keptName(folder))] {
    return digestOfListing(files, directory);
  };
  try {
    // A slow disk may need several requests, so each goes on where the last has ended.
    const size_t listing = co_await runRetrying(Pool::read, digest);
    if (entry.found && entry.foundIn == listing) co_return entry.found;
    entry.found.reset();
    entry.inspected = nullptr;
    auto recover = [&files = shard.files(), directory = path(keptName(folder)), how] {
      return std::make_shared<const RecoveredLog>(recoverLog(files, directory, how));
    };
    const std::shared_ptr<const RecoveredLog> log = co_await runRetrying(Pool::background, std::move(recover));
    copy = recoveredCopy(folder, *log);
    entry.foundIn = co_await runRetrying(Pool::read, digest);
    if (!copy.isDamaged) entry.found = copy;
    if (spares && !copy.isDamaged) entry.inspected = log;
  } catch (const kj::Exception& reason) {
    if (causeOf(reason) == Cause::failedSync) fail("recovering " + path(keptName(folder)), reason);
    shard.log().warning("log-damaged", "{} cannot be read: {}", path(keptName(folder)), describe(reason));
    copy.isDamaged = true;
    entry.inspected = nullptr;
  }
  if (spares) entry.sparedUntil = shard.now() + kSparedFor;
  co_return copy;
}

// The folder first gets the name of a deleted partition, so that a crash leaves no half of it in kept/. A full disk may
// have no room for that name.
Co<void> LogDirectory::State::removeKept(TopicIdPartition id) {
  Kept& entry = kept.at(id);
  entry.isLeaving = true;
  FileSystem& files = shard.files();
  const std::string name = keptName(entry.folder), doomed = deletedName(id.topic, std::to_string(id.partition));
  if (entry.hasFiles) {
    bool isRenamed = true;
    try {
      co_await renameDurably(name, doomed);
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) throw;
      isRenamed = false;
    }
    if (!isRenamed) {
      co_await runRetrying(Pool::background, [&files, from = path(name)] {
        if (files.exists(from)) removeOwnDirectory(files, from, isPartitionFile);
      });
    }
    co_await unlinkDirectory(doomed);
  } else {
    co_await storeEmptyList();
  }
  kept.erase(id);
}

Co<void> LogDirectory::State::discardKept(TopicIdPartition id, Removal how, std::string topic) {
  const std::shared_ptr<void> hold = co_await holdKept(id);
  if (!kept.contains(id) || offline) co_return;
  if (how == Removal::evicted && shard.now() < kept.at(id).sparedUntil) co_return;
  if (how == Removal::evicted) evicted.push_back(id);
  try {
    if (Kept& entry = kept.at(id); how == Removal::unproven && entry.hasFiles) {
      entry.isLeaving = true;
      co_await quarantineAs(keptName(entry.folder), directoryName({topic, id.partition}),
                            {entry.folder.start, entry.folder.mark}, how);
      co_await syncKept();
      kept.erase(id);
    } else {
      co_await removeKept(id);
    }
  } catch (const kj::Exception& reason) {
    kept.at(id).isLeaving = false;
    if (!isNoSpace(reason)) fail("deleting " + path(keptName(kept.at(id).folder)), reason);
  }
}

// Returns whether it has freed space. It waits only briefly, because the floor must be judged meanwhile.
Co<bool> LogDirectory::State::evictAllKept() {
  constexpr Duration kAwaitedFor = 2s;
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, entry] : kept)
    if (entry.hasFiles && !heldKept->ids.contains(id) && shard.now() >= entry.sparedUntil) ids.push_back(id);
  if (ids.empty()) co_return false;
  auto all = kj::heapArrayBuilder<kj::Promise<void>>(ids.size());
  for (const TopicIdPartition& id : ids) all.add(discardKept(id, Removal::evicted));
  auto done = kj::joinPromises(all.finish()).fork();
  tasks.add(done.addBranch());
  co_await done.addBranch().exclusiveJoin(shard.after(kAwaitedFor));
  co_return true;
}

}  // namespace mq::storage
