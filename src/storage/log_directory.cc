#include "storage/log_directory.h"

#include <algorithm>
#include <charconv>

#include "base/check.h"
#include "base/wording.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/log_directory_state.h"
#include "storage/partition_metadata.h"
#include "storage/set_aside.h"
#include "storage/shard_logs.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr std::string_view kCleanFile = "clean-shutdown";
constexpr std::string_view kCleanVersion = "1\n";  // older releases write only this line
constexpr std::string_view kDeleteSuffix = "-delete", kFutureSuffix = "-future";
constexpr std::string_view kKafkaFiles[] = {"meta.properties", ".kafka_cleanshutdown", "cleaner-offset-checkpoint"};

template <class T>
std::optional<T> number(std::string_view text) {
  T value{};
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// "<topic>-<number>"
bool looksLikePartition(std::string_view name) {
  size_t dash = name.rfind('-');
  return dash != std::string_view::npos && dash > 0 && number<int32_t>(name.substr(dash + 1)).has_value();
}

TopicPartition partitionNamed(const std::string& directory) {
  const size_t dash = directory.rfind('-');
  return {directory.substr(0, dash), number<int32_t>(directory.substr(dash + 1)).value_or(-1)};
}

std::string nameOf(const TopicPartition& name) { return fmt::format("{}", name); }
std::string deletedName(const TopicId& topic, std::string_view partition) {
  return fmt::format("{}-{}{}", topic, partition, kDeleteSuffix);
}

bool isNamedById(std::string_view name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return false;
  name.remove_suffix(suffix.size());
  return looksLikePartition(name) && Uuid::parse(name.substr(0, name.rfind('-'))).has_value();
}

void unlinkPartition(FileSystem& files, Logger& log, const std::string& root, const std::string& name) {
  const std::string path = root + "/" + name;
  if (!files.exists(path) || removeOwnDirectory(files, path, isPartitionFile)) return;
  const std::string kept = moveToQuarantine(files, root, name);
  log.warning("quarantine", "a deleted partition is a link or holds files that mq did not make: moved to {}", kept);
}

// With the names of all that had to be made.
void makeDurably(FileSystem& files, const std::string& path) {
  if (files.exists(path)) return;
  size_t slash = path.find_last_of('/');
  std::string parent = slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
  makeDurably(files, parent);
  files.makeDirectory(path);
  files.syncDirectory(parent);
}

// False for a reserve file of zeros, which takes no space on a file system that compresses.
bool isIncompressible(FileSystem& files, const std::string& path) {
  uint8_t start[16] = {};
  files.open(path, OpenMode::read)->read(0, start);
  return std::ranges::any_of(start, [](uint8_t byte) { return byte != 0; });
}

}  // namespace

LogDirectory::State::State(Shard& shard0, Options o)
    : shard(shard0),
      options(std::move(o)),
      tuning(options.tuning),
      identity(std::make_shared<IdentityFile>(shard0.files(), options.path)),
      catalog(options.path, options.journalFromPartitions),
      dirtyPercents(shard0.count(), 0),
      members(shard0.count(), nullptr),
      tasks(shard0.log(), "directory-task-failed") {
  MQ_CHECK(shard.index() == 0, shard.index());
}

// --- opening

std::optional<ForeignFile> findForeignFile(FileSystem& files, const Options& options) {
  for (std::string_view name : kKafkaFiles)
    if (files.exists(fmt::format("{}/{}", options.path, name))) return ForeignFile{std::string(name), true};
  for (const DirectoryEntry& entry : files.list(options.path)) {
    bool known = entry.name.starts_with('.') || entry.name == "lost+found" ||
                 entry.name == std::string(kIdentityFile) + ".tmp" ||
                 std::ranges::find(options.otherNames, entry.name) != options.otherNames.end();
    if (!known) return ForeignFile{entry.name};
  }
  return std::nullopt;
}

void refuseForeignFile(const std::string& directory, const ForeignFile& file) {
  if (file.isKafkas) {
    refuseDirectory(
        "{} is a data directory of Apache Kafka ({} is there); mq does not touch it. Choose another directory",
        directory, file.name);
  }
  refuseDirectory("{} is not empty ({} is there) and not a data directory of mq. Choose another directory", directory,
                  file.name);
}

void checkOwner(const std::string& directory, const DirectoryIdentity& found, const DirectoryOwner& owner) {
  if (found.node != owner.node.value())
    refuseDirectory("{} belongs to node {}, not to node {}", directory, found.node, owner.node);
  if (owner.clusterId && !found.clusterId.isZero() && found.clusterId != *owner.clusterId)
    refuseDirectory("{} belongs to cluster {}, not to cluster {}", directory, found.clusterId, *owner.clusterId);
}

std::string futureName(const TopicIdPartition& id) {
  return fmt::format("{}-{}{}", id.topic, id.partition, kFutureSuffix);
}

void LogDirectory::State::load() {
  readLists();
  openJournal();
  survey();
}

void LogDirectory::State::claim(const DirectoryOwner& owner, DiskRole roleIfNew) {
  FileSystem& files = shard.files();
  // Looks only: what is refused stays as it is.
  auto read = [&]() -> std::optional<DirectoryIdentity> {
    if (!files.exists(options.path)) return std::nullopt;
    if (!identity->exists()) {
      if (const auto foreign = findForeignFile(files, options)) refuseForeignFile(options.path, *foreign);
      return std::nullopt;
    }
    const DirectoryIdentity found = identity->read();
    checkOwner(options.path, found, owner);
    return found;
  };
  read();
  makeDurably(files, options.path);
  lock = identity->lockDirectory();
  std::optional<DirectoryIdentity> found = read();  // whoever held the lock before us may have been the first
  if (!found) {
    isNew = true;
    found = DirectoryIdentity{.clusterId = owner.clusterId ? *owner.clusterId
                                           : owner.joins   ? Uuid()
                                                           : shard.random().uuid(),
                              .node = owner.node.value(),
                              .directoryId = shard.random().uuid(),
                              .role = roleIfNew};
    identity->create(*found);
  }
  clusterId = found->clusterId;
  directoryId = found->directoryId;
}

void LogDirectory::State::adopt(const Uuid& cluster) {
  if (clusterId == cluster) return;
  if (!clusterId.isZero())
    refuseDirectory("{} belongs to cluster {}, not to cluster {}", options.path, clusterId, cluster);
  identity->setCluster(cluster);
  clusterId = cluster;
}

void LogDirectory::State::readLists() {
  FileSystem& files = shard.files();
  space = files.space(options.path);
  reserved = files.exists(path(kReserveFile));
  if (reserved && !isIncompressible(files, path(kReserveFile))) {  // watchSpace() writes a new one
    files.remove(path(kReserveFile));
    reserved = false;
    space = files.space(options.path);
  }
  if (reserved && space.available < reserveBytes(space)) {
    shard.log().warning("disk-full", "{} has only {} bytes free: deleting the reserve file so that mq can start",
                        options.path, space.available);
    files.remove(path(kReserveFile));
    reserved = false;
  }
  catalog.load(files, shard.log(), identity->read().mayHaveJournals());
  wasStopped = files.exists(path(kCleanFile));
  altered = catalog.lostList();
  if (wasStopped) {
    const std::string stop = files.readFile(path(kCleanFile), 64_KiB);
    altered |= stop != kCleanVersion && stop != std::string(kCleanVersion) + catalog.fingerprint();
  }
  if (altered)
    shard.log().warning("directory-altered",
                        "the list of partitions in {} or their offsets have changed since the node stopped",
                        options.path);
  clean = wasStopped && !altered && !catalog.lostRecoveryPoints();  // otherwise every log is scanned
  setAside = describeSetAside(files, options.path);
  for (const std::string& line : setAside) shard.log().error("records-set-aside", "{}", line);
  if (files.exists(path(kCleanFile))) {
    files.remove(path(kCleanFile));
    files.syncDirectory(options.path);
  }
}

void LogDirectory::State::survey() {
  FileSystem& files = shard.files();
  std::map<std::string, bool> directories;
  for (const DirectoryEntry& entry : files.list(options.path)) {
    if (entry.isDirectory) directories[entry.name] = true;
  }
  for (const auto& [name, topic] : Catalog::List(catalog.listed())) {
    const bool isThere = directories.erase(nameOf(name)) > 0;
    if (!isThere && directories.contains(deletedName(topic, std::to_string(name.partition)))) {
      catalog.remove(name, topic);
    } else if (!isThere) {
      absent.insert(name);
    }
  }
  for (const auto& [name, there] : directories) {
    if (std::ranges::find(options.otherNames, name) != options.otherNames.end()) continue;
    if (isNamedById(name, kFutureSuffix)) {
      unlinkPartition(files, shard.log(), options.path, name);  // before its move starts again
    } else if (isNamedById(name, kDeleteSuffix)) {
      deleted.push_back(name);
    } else if (looksLikePartition(name)) {
      unlisted[name] = true;
    }
  }
}

void LogDirectory::State::startTasks() {
  // A directory that is being deleted is the only evidence for the missing one in the list, so the list goes first.
  kj::Promise<void> ready = catalog.hasChanges() ? stored() : kj::Promise<void>(kj::READY_NOW);
  tasks.add(ready.then([this] {
    for (const std::string& name : std::exchange(deleted, {})) tasks.add(unlinkDirectory(name));
  }));
  if (options.spaceCheckInterval > Duration(0)) {
    tasks.add(watchSpace());
    tasks.add(watchSetAside());
  }
}

uint64_t LogDirectory::State::floorBytes(const DiskSpace& now) const {
  return std::min(tuning.freeBytesMin, now.total / 100 * tuning.freePercentMin);
}

uint64_t LogDirectory::State::reserveBytes(const DiskSpace& now) const {
  return std::min(options.reserveBytes, now.total / 100);
}

// --- for LogShards

void LogDirectory::State::join(ShardLogs& logs) { members[logs.shard.index()] = &logs; }

Co<void> LogDirectory::State::leave(uint32_t index, std::vector<TopicPartition> closed, bool isSynced) {
  members[index] = nullptr;
  keepsJournal |= !isSynced;
  for (TopicPartition& name : closed) recovered.insert(std::move(name));
  co_return;
}

Co<OpenTicket> LogDirectory::State::prepareOpen(TopicPartition name, TopicId topic, WasDeleted wasDeleted) {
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
    unlisted.erase(nameOf(name));
  }
  if (catalog.isListed(name, topic)) {
    co_return OpenTicket{
        .files = true,
        .listed = true,
        .clean = clean,
        .offsets = {catalog.get(Catalog::recoveryPoint, name, topic), catalog.get(Catalog::highWatermark, name, topic),
                    catalog.get(Catalog::compactedEverywhere, name, topic)},
        .start = catalog.get(Catalog::logStart, name, topic),
        .cleanedTo = catalog.get(Catalog::cleaned, name, topic),
        .replayed = tail ? tail.mapped() : ReplayedTail()};
  }
  auto removalOf = [&](const std::optional<TopicId>& owner, bool isListed) {
    return owner && wasDeleted && wasDeleted(*owner, isListed) ? Removal::topicDeleted : Removal::unproven;
  };
  if (auto at = catalog.listed().find(name); at != catalog.listed().end()) {
    // The list may be older than the directory, so partition.metadata decides whose files these are.
    const TopicId other = at->second;
    const std::optional<TopicId> owner = co_await topicOf(nameOf(name));
    if (owner == topic) {
      catalog.remove(name, other);
      co_return OpenTicket{.files = true};
    }
    co_await clearAway(name, other, owner == other ? removalOf(owner, true) : Removal::unproven);
  } else if (unlisted.contains(nameOf(name))) {
    // It was written but not yet listed when the process ended. Under page-cache it may hold acknowledged records.
    const std::optional<TopicId> owner = co_await topicOf(nameOf(name));
    if (owner != topic) co_await clearAway(name, owner, removalOf(owner, false));
    unlisted.erase(nameOf(name));  // only now: after a failure above, the next open must find the files again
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

// Every partition directory leaves through this function. Returns the name under which it may be unlinked, or an empty
// string if it went to quarantine/.
Co<std::string> LogDirectory::State::retire(std::string directory, TopicIdPartition id, Removal how) {
  if (how != Removal::topicDeleted && how != Removal::reassigned && how != Removal::moved) {
    co_await quarantine(directory, how);
    co_return std::string();
  }
  std::string doomed = deletedName(id.topic, std::to_string(id.partition));
  co_await renameDurably(directory, doomed);
  co_return doomed;
}

// Removes a directory that no open log owns. The caller holds its name in `open`.
Co<void> LogDirectory::State::clearAway(TopicPartition name, std::optional<TopicId> topic, Removal how) {
  const std::string doomed = co_await retire(nameOf(name), {topic.value_or(TopicId()), name.partition}, how);
  if (how == Removal::moved) {
    shard.log().info("deleted", "deleting {}: a move between disks has left this copy", path(nameOf(name)));
  } else if (!doomed.empty()) {
    shard.log().info("deleted", "deleting {}: {} while this node was down", path(nameOf(name)),
                     how == Removal::topicDeleted ? "its topic was deleted" : "it was reassigned");
  }
  const bool wasListed = catalog.listed().contains(name);
  catalog.remove(name, topic.value_or(TopicId()));
  // Without space the change stays pending, and is stored before the next log of this name is listed.
  bool isStored = true;
  if (wasListed) isStored = co_await stored().then([] { return true; }, [](kj::Exception&&) { return false; });
  if (!isStored || doomed.empty()) co_return;
  if (how == Removal::moved) co_return co_await unlinkDirectory(doomed);
  tasks.add(unlinkDirectory(doomed));
}

// What partition.metadata in it says; nullopt: nothing that can be read.
kj::Promise<std::optional<TopicId>> LogDirectory::State::topicOf(const std::string& directory) {
  const std::string metadata = path(directory) + "/" + std::string(kPartitionMetadataFile);
  return runRetrying(Pool::read, [&files = shard.files(), metadata]() -> std::optional<TopicId> {
    if (!files.exists(metadata)) return std::nullopt;
    auto id = decodePartitionMetadata(files.readFile(metadata, 64_KiB));
    return id ? std::optional(*id) : std::nullopt;
  });
}

// Each name is held meanwhile: should the node get a partition of that name, its open() waits.
Co<void> LogDirectory::State::settleUnknown(RemovalOf removalOf) {
  surveyed = true;
  const std::map<std::string, bool> found = unlisted;
  for (const auto& entry : found) {
    const std::string directory = entry.first;
    if (!unlisted.contains(directory)) continue;  // an open() has dealt with it meanwhile
    const TopicPartition name = partitionNamed(directory);
    if (nameOf(name) != directory) {  // "t-01": no log has this name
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
  const std::string directory = nameOf(name);
  const std::optional<TopicId> owner = co_await topicOf(directory);
  const std::optional<TopicId> listed =
      catalog.listed().contains(name) ? std::optional(catalog.listed().at(name)) : std::nullopt;
  Removal how = owner ? removalOf({*owner, name.partition}, owner == listed) : Removal::unproven;
  // A clean stop lists every log. A directory that was put here by hand is not mq's to delete.
  const bool isPutHere =
      !listed && (wasStopped || shard.files().exists(fmt::format("{}/{}", path(directory), kSetAsideFile)));
  if (isPutHere && holdsRecords(shard.files(), path(directory))) how = Removal::unproven;
  co_await clearAway(name, listed ? listed : owner, how);
  unlisted.erase(directory);
}

bool LogDirectory::State::knows(const TopicPartition& name) const {
  return open.contains(name) || catalog.listed().contains(name) ||
         (!unlisted.empty() && unlisted.contains(nameOf(name)));
}

Co<std::vector<ListedPartition>> LogDirectory::State::foundAtStart() {
  std::vector<ListedPartition> found;
  for (const auto& [name, topic] : catalog.listed())
    if (!absent.contains(name)) found.push_back({name, topic});
  for (const auto& entry : unlisted) {
    const std::optional<TopicId> topic = co_await topicOf(entry.first);
    if (topic && nameOf(partitionNamed(entry.first)) == entry.first)
      found.push_back({partitionNamed(entry.first), *topic});
  }
  co_return found;
}

Co<void> LogDirectory::State::listCopy(MovedOffsets log, const Catalog& source) {
  co_await runRetrying(Pool::sync, [&files = shard.files(), from = path(futureName({log.topic, log.name.partition})),
                                    to = path(nameOf(log.name))] { files.rename(from, to); });
  co_await runRetrying(Pool::sync, [&files = shard.files(), root = options.path] { files.syncDirectory(root); });
  catalog.copyFrom(source, log.name, log.topic);
  const std::vector<MovedOffsets> latest(1, log);
  co_await storeOffsets(latest);
}

kj::Promise<void> LogDirectory::State::list(TopicPartition name, TopicId topic) {
  catalog.list(name, topic);
  return stored();
}

kj::Promise<void> LogDirectory::State::storeStart(TopicPartition name, Offset start) {
  catalog.set(Catalog::logStart, name, {}, start);
  return stored();
}

kj::Promise<void> LogDirectory::State::storeCleaned(TopicPartition name, Offset cleanedTo) {
  if (!catalog.listed().contains(name)) return kj::READY_NOW;  // deleted meanwhile
  catalog.set(Catalog::cleaned, name, {}, cleanedTo);
  return stored();
}

bool LogDirectory::State::takeClean() {
  if (cleansOfNode() >= tuning.cleansMax) return false;
  ++cleans;
  return true;
}

void LogDirectory::State::giveClean(bool cleaned) {
  --cleans;
  if (cleaned) lastClean = shard.wallNow();
}

kj::Promise<void> LogDirectory::State::storeOffsets(const std::vector<MovedOffsets>& moved) {
  for (const auto& [name, topic, offsets] : moved) {
    if (!catalog.isListed(name, topic)) continue;  // deleted meanwhile
    catalog.set(Catalog::recoveryPoint, name, topic, offsets.mark);
    catalog.set(Catalog::highWatermark, name, topic, offsets.highWatermark);
    catalog.set(Catalog::compactedEverywhere, name, topic, offsets.compactedEverywhere);
  }
  return stored();
}

void LogDirectory::State::noteOffsets(const std::vector<MovedOffsets>& moved) {
  tasks.add(storeOffsets(moved).catch_([](kj::Exception&&) {}));  // the next write takes them along
}

Co<void> LogDirectory::State::removePartition(TopicPartition name, TopicId topic, Removal how) {
  const bool isListed = catalog.isListed(name, topic);
  const bool isOpen = open.contains(name) && open.at(name).topic == topic;
  // If another topic holds the name, its open() clears these files away.
  if (!isOpen && (!isListed || !open.try_emplace(name, Open{topic, {}}).second)) co_return;
  if (!isListed && (unlisted.contains(nameOf(name)) || catalog.listed().contains(name))) {
    release(name);  // its open() failed before it had cleared away the files of another topic
    co_return;
  }
  std::string doomed;
  try {
    doomed = co_await retire(nameOf(name), {topic, name.partition}, how);
  } catch (...) {
    kj::Exception reason = caughtException();
    if (!isNoSpace(reason)) fail("deleting " + path(nameOf(name)), reason);
    throw reason;
  }
  catalog.remove(name, topic);
  // An earlier attempt that found no space has left the list entry's removal pending.
  if ((isListed || catalog.hasChanges()) && !offline) co_await stored();
  if (how == Removal::moved) {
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
    co_await storeStart(name, start);
    co_await runRetrying(Pool::sync, [&files = shard.files(), root = options.path, name, lowest, start, highest] {
      if (start == highest) makeDurably(files, root + "/" + nameOf(name));
      moveSegmentsAside(files, root, name, {lowest, start}, start == highest);
    });
  } catch (const kj::Exception& reason) {
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
  co_return start;
}

void LogDirectory::State::release(const TopicPartition& name) {
  auto at = open.find(name);
  if (at == open.end()) return;
  auto waiters = std::move(at->second.waiting);
  open.erase(at);
  for (auto& waiter : waiters) waiter->fulfill();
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
  if (!renamed) co_return;
  co_await runRetrying(Pool::sync, [&files = shard.files(), root = options.path] { files.syncDirectory(root); });
}

bool LogDirectory::State::mayRetry(const kj::Exception& reason) const {
  if (!isShortage(reason) || offline) return false;
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member, reason] { member->noteShortage(reason); });
  }
  return !closingSince || shard.now() - *closingSince < kShortageStopLimit;
}

void LogDirectory::State::fail(const std::string& what, const kj::Exception& reason) {
  if (offline) return;
  const std::string text = fmt::format("log directory {} is offline: {}: {}", options.path, what, describe(reason));
  shard.log().error("directory-offline", "{}", text);
  goOffline(text);
}

void LogDirectory::State::goOffline(const std::string& reason) {
  if (offline) return;
  offline = reason;
  failureSignal.raise(reason);
  if (onOffline) onOffline();
  for (auto& [name, holder] : open) {
    for (auto& waiter : std::exchange(holder.waiting, {})) waiter->fulfill();
  }
  for (auto& waiter : std::exchange(waiting, {})) {
    waiter->reject(kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(reason.c_str())));
  }
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member, reason] { member->goOffline(reason); });
  }
}

// --- the files

kj::Promise<void> LogDirectory::State::stored() {
  if (offline) return kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(offline->c_str()));
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting.push_back(kj::mv(paf.fulfiller));
  if (!std::exchange(writing, true)) tasks.add(writeChanges());
  return kj::mv(paf.promise);
}

// Returns whether the write that failed with `reason` is worth another attempt.
bool LogDirectory::State::giveUpReserve(const kj::Exception& reason, std::string_view toWrite) {
  if (!isNoSpace(reason) || isShortage(reason) || !std::exchange(reserved, false)) return false;
  shard.log().warning("disk-full", "{} is full: deleting the reserve file to write {}", options.path, toWrite);
  try {
    if (shard.files().exists(path(kReserveFile))) shard.files().remove(path(kReserveFile));
  } catch (const kj::Exception& second) {
    if (!isNoSpace(second)) fail("deleting " + path(kReserveFile), second);
    return false;
  }
  return true;
}

// One write at a time; what is asked for meanwhile shares the next.
Co<void> LogDirectory::State::writeChanges() {
  co_await kj::evalLater([] {});
  while (!waiting.empty() && !offline) {
    auto served = std::exchange(waiting, {});
    std::optional<kj::Exception> failed = co_await writeCatalog();
    if (failed && giveUpReserve(*failed, "the checkpoint files")) {
      std::optional<kj::Exception> again = co_await writeCatalog();
      failed.reset();
      if (again) failed.emplace(kj::mv(*again));
    }
    for (auto& waiter : served) failed ? waiter->reject(kj::cp(*failed)) : waiter->fulfill();
  }
  writing = false;
}

Co<std::optional<kj::Exception>> LogDirectory::State::writeCatalog() {
  auto write = std::make_shared<const Catalog::Write>(catalog.beginWrite(closingSince.has_value()));
  std::optional<kj::Exception> failed;
  bool isAppended = false;
  try {
    if (write->journalAt == uint64_t{0} && !write->lines.empty()) {
      co_await runRetrying(Pool::sync, [file = identity] { file->beginCatalogJournal(); });
    }
    if (write->journalAt) co_await runRetrying(Pool::sync, [&files = shard.files(), write] { write->append(files); });
    isAppended = true;
    if (write->rewrites) co_await runRetrying(Pool::sync, [&files = shard.files(), write] { write->rewrite(files); });
  } catch (...) {
    failed.emplace(caughtException());
  }
  // A later write loses nothing after a lack of space. After any other error the disk cannot be trusted.
  if (failed && !isNoSpace(*failed)) fail("writing the checkpoint files", *failed);
  if (catalog.finish(*write, isAppended, !failed)) failed.reset();
  co_return failed;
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

void LogDirectory::State::judgeSpace() {
  const uint64_t floor = floorBytes(space);
  const bool wasBelow = shortage != DiskShortage::none;
  // Back a little above the floor, so that the state does not flicker around it.
  const bool isBelow = space.available < (wasBelow ? floor + floor / 8 : floor);
  if (isBelow && !wasBelow) {
    severeBelow = space.available / 2;
    shard.log().error("disk-full",
                      "{} has {} bytes free, below the minimum of {}: writes are refused. Reads, deletes, consumer "
                      "groups and the ends of transactions still work",
                      options.path, space.available, floor);
  } else if (wasBelow && !isBelow) {
    shard.log().info("disk-space", "{} has {} bytes free again: writes resume", options.path, space.available);
  }
  DiskShortage now = DiskShortage::none;
  if (isBelow) now = space.available < severeBelow ? DiskShortage::severe : DiskShortage::belowFloor;
  if (isBelow && space.available < std::min<uint64_t>(floor / 32, 16_MiB)) now = DiskShortage::exhausted;
  if (std::exchange(shortage, now) == now) return;
  if (now == DiskShortage::exhausted) {
    shard.log().error("disk-full", "{} has only {} bytes free: its group and transaction coordinators cannot write",
                      options.path, space.available);
  }
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member, now] { member->setShortage(now); });
  }
}

Co<void> LogDirectory::State::watchSpace() {
  bool failing = false;
  while (!offline) {
    try {
      space =
          co_await shard.run(Pool::read, [&files = shard.files(), path = options.path] { return files.space(path); });
      failing = false;
      tellJournalSpace();
      uint64_t floor = floorBytes(space);
      judgeSpace();
      if (shortage != DiskShortage::none && tuning.trim)
        co_await trim(floor + floor / 8 - std::min(space.available, floor));
      uint64_t reserve = reserveBytes(space);
      if (!reserved && reserve > 0 && space.available > floor + 2 * reserve) co_await makeReserve(reserve);
    } catch (...) {
      if (!std::exchange(failing, true)) {
        shard.log().warning("disk-space", "cannot check the free space of {}: {}", options.path,
                            describe(caughtException()));
      }
    }
    co_await shard.after(options.spaceCheckInterval);
  }
}

// Each shard its share, and then the disk is looked at again: a little too much would be data lost for nothing.
Co<void> LogDirectory::State::trim(uint64_t bytes) {
  std::vector<kj::Promise<void>> trimming;
  for (ShardLogs* member : members) {
    if (member == nullptr) continue;
    uint64_t share = bytes / members.size() + 1;
    trimming.push_back(shard.call(member->shard.index(), [member, share] { return member->trim(share); }));
  }
  for (auto& promise : trimming) co_await promise;
}

// Random bytes, so that the file takes its space on a file system that compresses or deduplicates.
Co<void> LogDirectory::State::makeReserve(uint64_t bytes) {
  const uint64_t seed = shard.random().next();
  co_await shard.run(Pool::background, [&files = shard.files(), path = path(kReserveFile), bytes, seed] {
    FileRef file = files.open(path, OpenMode::create);
    Prng random(seed);
    std::vector<uint64_t> words(256_KiB / sizeof(uint64_t));
    for (uint64_t at = 0; at < bytes; at += 256_KiB) {
      for (uint64_t& word : words) word = random.next();
      file->write(at, Bytes(reinterpret_cast<const uint8_t*>(words.data()), std::min<uint64_t>(bytes - at, 256_KiB)));
    }
  });
  reserved = true;
}

Co<void> LogDirectory::State::unlinkDirectory(std::string name) {
  co_await runRetrying(Pool::background, [&files = shard.files(), &log = shard.log(), root = options.path, name] {
    unlinkPartition(files, log, root, name);
  });
}

Co<void> LogDirectory::State::quarantine(std::string name, Removal why) {
  if (why == Removal::unproven)
    co_await runRetrying(Pool::sync, [&files = shard.files(), directory = path(name),
                                      start = catalog.get(Catalog::logStart, partitionNamed(name), {})] {
      markSetAside(files, directory, start);
    });
  const std::string aside = path(kQuarantineDirectory);
  const std::string to = co_await shard.run(
      Pool::sync, [&files = shard.files(), root = options.path, name] { return moveToQuarantine(files, root, name); });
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

// A stop in the middle of the recovery that an unclean stop asked for: the rest of it is still to be done.
size_t LogDirectory::State::unrecovered() const {
  // So is a removal. After a clean stop, its unlisted directory would look like one that was put here by hand.
  size_t left = wasStopped || surveyed ? 0 : unlisted.size();
  for (const auto& [name, holder] : open)
    if (!recovered.contains(name) && !catalog.listed().contains(name) && shard.files().exists(path(nameOf(name))))
      ++left;
  if (clean) return left;
  return left + static_cast<size_t>(std::ranges::count_if(catalog.listed(), [this](const auto& row) {
           bool unclaimed = surveyed && !open.contains(row.first);
           return !recovered.contains(row.first) && !unclaimed;
         }));
}

Co<void> LogDirectory::State::close() {
  for (ShardLogs* member : members) MQ_CHECK(member == nullptr, member->shard.index());
  closingSince = shard.now();
  try {
    if (!offline) co_await stored();
    while (writing) co_await shard.after(1ms);
    tasks.cancelAll();
    if (offline) co_return;
    if (keepsJournal) refuseDirectory("some logs could not be synced, so the next start replays the journal");
    co_await closeJournal();
    if (size_t left = unrecovered(); left > 0) {
      shard.log().warning("unclean-stop", "{}: {} not recovered yet. The next start recovers them", options.path,
                          counted(left, "partition is", "partitions are"));
      co_return;
    }
    const std::string stop = std::string(kCleanVersion) + catalog.fingerprint();
    co_await runRetrying(Pool::sync,
                         [&files = shard.files(), path = path(kCleanFile), stop] { files.replaceFile(path, stop); });
  } catch (...) {
    // Nothing is lost by it: the next start scans what a clean one would not.
    kj::Exception reason = caughtException();
    shard.log().warning("unclean-stop", "{} could not be marked as stopped cleanly: {}", options.path,
                        describe(reason));
    tasks.cancelAll();
  }
}

// --- LogDirectory

LogDirectory::LogDirectory(Shard& shard0, Options options, DirectoryOwner owner)
    : state_(std::make_unique<State>(shard0, std::move(options))) {
  state_->claim(owner);
  state_->load();
  state_->startTasks();
}

LogDirectory::LogDirectory(std::unique_ptr<State> state) : state_(std::move(state)) {}
LogDirectory::~LogDirectory() = default;

const Options& LogDirectory::options() const { return state_->options; }
const Uuid& LogDirectory::clusterId() const { return state_->clusterId; }
void LogDirectory::adopt(const Uuid& clusterId) { state_->adopt(clusterId); }
const Uuid& LogDirectory::directoryId() const { return state_->directoryId; }
bool LogDirectory::isNew() const { return state_->isNew; }
bool LogDirectory::wasAltered() const { return state_->altered; }
bool LogDirectory::wasClean() const { return state_->clean; }

std::vector<ListedPartition> LogDirectory::partitions() const {
  std::vector<ListedPartition> partitions;
  partitions.reserve(state_->catalog.listed().size());
  for (const auto& [name, topic] : state_->catalog.listed()) partitions.push_back({name, topic});
  return partitions;
}

WallMs LogDirectory::lastClean() const { return state_->lastClean; }
uint32_t LogDirectory::dirtyPercentMax() const { return std::ranges::max(state_->dirtyPercents); }

const std::optional<std::string>& LogDirectory::offlineReason() const { return state_->offline; }

DirectoryUsage LogDirectory::usage() const {
  return {.totalBytes = state_->space.total, .availableBytes = state_->space.available};
}

DiskShortage LogDirectory::shortage() const { return state_->shortage; }

void LogDirectory::tune(const Tuning& tuning) {
  state_->tuning = tuning;
  for (ShardLogs* member : state_->members) {
    if (member != nullptr) state_->shard.post(member->shard.index(), [member, tuning] { member->tune(tuning); });
  }
}

kj::Promise<void> LogDirectory::settleUnknown(RemovalOf removalOf) {
  return state_->settleUnknown(std::move(removalOf));
}

kj::Promise<void> LogDirectory::close() { return state_->close(); }

}  // namespace mq::storage
