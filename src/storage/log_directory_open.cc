// LogDirectory: the start. It claims the directory, reads its lists and looks at its entries.
#include <algorithm>

#include "runtime/cause.h"
#include "runtime/stored_file.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/log_directory_state.h"
#include "storage/partition_directories.h"
#include "storage/set_aside.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr std::string_view kKafkaFiles[] = {"meta.properties", ".kafka_cleanshutdown", "cleaner-offset-checkpoint"};

// False for a reserve file of zeros, which takes no space on a file system that compresses, and for an unreadable one.
bool isIncompressible(FileSystem& files, Logger& log, const std::string& path) {
  uint8_t start[16] = {};
  try {
    files.open(path, OpenMode::read)->read(0, start);
  } catch (const kj::Exception& reason) {
    if (causeOf(reason) != Cause::damaged) throw;
    log.error("checkpoint-damaged", "{}", describe(reason));
    return false;
  }
  return std::ranges::any_of(start, [](uint8_t byte) { return byte != 0; });
}

constexpr std::string_view kRegisteredIdFile = "registered-id";
constexpr std::string_view kOwnFile = "partitions";  // mq has Kafka's checkpoint files too

// Lowers each log start to the first segment of its log, so that it deletes nothing.
void distrustLogStarts(FileSystem& files, const std::string& root, Catalog& catalog) {
  for (const auto& [name, topic] : catalog.listed()) {
    const std::string directory = root + "/" + directoryName(name);
    Offset start = catalog.get(Catalog::logStart, name, topic);
    if (start == Offset(0) || !files.exists(directory)) continue;
    for (const DirectoryEntry& entry : files.list(directory))
      if (const auto file = parseFileName(entry.name); file && file->suffix == kLogSuffix)
        start = std::min(start, file->base);
    catalog.set(Catalog::logStart, name, topic, start);
  }
}

}  // namespace

std::optional<ForeignFile> findForeignFile(FileSystem& files, const Options& options) {
  if (files.exists(fmt::format("{}/{}", options.path, kOwnFile))) return ForeignFile{std::string(kOwnFile)};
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
  if (file.name == kOwnFile) {
    refuseDirectory(
        "{}/{} is missing, although the directory has mq's file {}. Restore it from a backup, or choose another "
        "directory",
        directory, kIdentityFile, kOwnFile);
  }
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

// Before the damaged journal goes, so that no later start forgets the loss.
void LogDirectory::State::renewId() {
  registeredId = shard.random().uuid();
  shard.files().replaceFile(path(kRegisteredIdFile), registeredId.toString());
}

void LogDirectory::State::load(bool hasOtherNodes) {
  const std::optional<std::string> renewed = readStoredFile(shard.files(), shard.log(), path(kRegisteredIdFile));
  if (const std::optional<Uuid> id = renewed ? Uuid::parse(*renewed) : directoryId) {
    registeredId = *id;
  } else {  // the former id would tell the controller that the lost records are back
    shard.log().error("checkpoint-damaged", "{} is damaged, so the node registers a new id", path(kRegisteredIdFile));
    renewId();
  }
  readLists(hasOtherNodes);
  openJournal(hasOtherNodes);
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
  if (const std::optional<std::string> damage = identity->repair())
    shard.log().error("checkpoint-damaged", "{} was restored from its copy: {}", path(kIdentityFile), *damage);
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

void LogDirectory::State::readLists(bool hasOtherNodes) {
  FileSystem& files = shard.files();
  space = files.space(options.path);
  reserved = files.exists(path(kReserveFile));
  if (reserved && !isIncompressible(files, shard.log(), path(kReserveFile))) {  // watchSpace() writes a new one
    files.remove(path(kReserveFile));
    reserved = false;
    space = files.space(options.path);
  }
  if (reserved && space.available < reserveBytes(space)) {
    shard.log().warning("disk-full", "{} has only {} bytes free: shortening the reserve file so that mq can start",
                        options.path, space.available);
    halveReserveFile(files, path(kReserveFile));
    reserved = false;
  }
  // The directories tell what the list did, but only other replicas know the log starts.
  catalog.load(files, shard.log(), identity->read().mayHaveJournals(), [&](std::string_view name, bool holdsStarts) {
    if (holdsStarts && !hasOtherNodes) return false;
    shard.log().error("checkpoint-damaged", "{} is damaged: moved to {}", path(name),
                      moveToQuarantine(files, options.path, name));
    return altered = true;
  });
  const std::optional<std::string> cleanStop = readStoredFile(files, shard.log(), path(kCleanFile));
  wasStopped = cleanStop.has_value();
  altered |= catalog.lostList();
  if (wasStopped) {
    const std::string& stop = *cleanStop;
    const std::string expected = std::string(kCleanVersion) + catalog.fingerprint();
    // A file of another length is itself damaged.
    if (!altered && stop != expected && stop.size() == expected.size() && stop.starts_with(kCleanVersion) &&
        !catalog.hasCheckedOffsets() && !catalog.lostRecoveryPoints()) {
      shard.log().warning("checkpoint-damaged",
                          "{} does not match the stored offsets, so log-start-offset-checkpoint deletes no segment. "
                          "Deleted records may reappear",
                          path(kCleanFile));
      distrustLogStarts(files, options.path, catalog);
    }
    altered |= stop != kCleanVersion && stop != expected;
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
  findKept();
  for (const auto& [name, topic] : Catalog::List(catalog.listed())) {
    const bool isThere = directories.erase(directoryName(name)) > 0;
    if (!isThere && (directories.contains(deletedName(topic, std::to_string(name.partition))) ||
                     kept.contains({topic, name.partition}))) {
      catalog.remove(name, topic);
    } else if (!isThere) {
      absent.insert(name);
    }
  }
  for (const auto& [name, there] : directories) {
    if (std::ranges::find(options.otherNames, name) != options.otherNames.end()) continue;
    if (isFutureName(name)) {
      unlinkPartition(files, shard.log(), options.path, name);  // before its move starts again
    } else if (isDeletedName(name)) {
      deleted.push_back(name);
    } else if (looksLikePartition(name)) {
      unlisted[name] = true;
    }
  }
}

void LogDirectory::State::startTasks() {
  // A directory that is being deleted is the only evidence for the missing one in the list, so the list goes first.
  kj::Promise<void> ready =
      catalog.hasChanges() ? kj::Promise<void>(storeRemoval(deleted)) : kj::Promise<void>(kj::READY_NOW);
  tasks.add(ready.then([this] {
    for (const std::string& name : std::exchange(deleted, {})) tasks.add(unlinkDirectory(name));
  }));
  if (catalog.needsRewrite()) noteOffsets({});
  if (options.spaceCheckInterval > Duration(0)) {
    tasks.add(watchSpace());
    tasks.add(watchSetAside());
  }
}

}  // namespace mq::storage
