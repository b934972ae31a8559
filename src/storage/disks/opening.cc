// Disks: what a start finds at the paths of log.dirs, and the disk that replaces a forgotten one.
#include <algorithm>

#include "runtime/stored_file.h"
#include "storage/disk_probe.h"
#include "storage/disks/state.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

// On each disk: a random id of the last run that used it, and where the home was then, in words of one length.
constexpr std::string_view kStampFile = "last-run";
constexpr std::string_view kHomeAtMount = " at-mount\n", kHomeInMount = " in-mount\n", kHomeInRoot = " no-mount\n";

struct FoundAtPath {
  std::optional<std::string> error;  // it cannot be read
  bool exists = false;
  std::optional<DirectoryIdentity> identity;
  std::optional<ForeignFile> foreign;  // without an identity
  Mount mount;
  std::string stamp;

  bool isEmpty() const { return !error && !identity && !foreign; }
  // An unmounted disk leaves an empty directory too. So a mount point is replaced only by a mount point.
  bool canReplace(const DiskRecord& disk) const {
    return exists && isEmpty() && (mount.isRoot || !disk.has(DiskRecord::mountPoint));
  }
};

std::string_view placeOfHome(FileSystem& files, std::string path) {
  if (files.exists(path) && files.mountOf(path).isRoot) return kHomeAtMount;
  while (path.contains('/') && !files.exists(path)) path.erase(path.rfind('/'));
  return path.contains('/') && files.mountOf(path).device != files.mountOf("/").device ? kHomeInMount : kHomeInRoot;
}

FoundAtPath inspectPath(FileSystem& files, Logger& log, const Options& options) {
  FoundAtPath found;
  found.exists = files.exists(options.path);
  if (!found.exists) return found;
  found.mount = files.mountOf(options.path);
  if (const IdentityFile identity(files, options.path); identity.exists()) {
    found.identity = identity.read();
  } else {
    found.foreign = findForeignFile(files, options);
  }
  found.stamp = readStoredFile(files, log, fmt::format("{}/{}", options.path, kStampFile)).value_or("");
  return found;
}

kj::Promise<FoundAtPath> inspectDisk(DiskParts& disk) {
  auto job = [&files = *disk.files, &log = disk.shard->log(), options = disk.directory->options] {
    return inspectPath(files, log, options);
  };
  return disk.directory->failureSignal.unlessRaised(disk.shard->run(Pool::background, std::move(job)))
      .catch_([](kj::Exception&& reason) { return FoundAtPath{.error = describe(reason)}; });
}

// Why a file cannot be made at the disk's path; empty if it can.
kj::Promise<std::string> whyUnwritable(DiskParts& disk) {
  auto job = [file = disk.directory->identity] { file->lockDirectory(); };
  return disk.directory->failureSignal.unlessRaised(disk.shard->run(Pool::background, std::move(job)))
      .then([] { return std::string(); }, [](kj::Exception&& reason) { return describe(reason); });
}

// One start. Nothing is written before write(), so a refusal changes nothing.
class Opening {
 public:
  explicit Opening(Disks::State& state) : state_(state), home_(*state.disks[kHomeDisk]), owner_(state.owner) {}

  Co<void> run() {
    readTable();
    co_await inspect();
    checkHome();
    for (const auto& disk : state_.disks) identify(*disk);
    for (const auto& disk : state_.disks)
      if (disk->id.isZero() && disk->index != kHomeDisk) matchByPath(*disk);
    addUnconfigured();
    co_await write();
  }

  bool hasReplacement() const {
    return std::ranges::any_of(state_.disks, [this](const auto& disk) {
      return disk->isConfigured && !disk->isOnline() &&
             found_[disk->index].canReplace(state_.table.disks().at(disk->id));
    });
  }

 private:
  // A damaged table counts as missing, so the start rebuilds it.
  std::string tableText() const {
    const std::string path = state_.home().path(kDisksFile);
    const std::optional<std::string> text = readStoredFile(*home_.files, state_.shard.log(), path);
    if (!text) return "";
    const Result<DiskTable> table = DiskTable::decode(*text);
    if (!table && !state_.home().lock)
      state_.shard.log().error("checkpoint-damaged", "{}, the list of disks: {}", path, table.failure().message);
    return table ? *text : "";
  }

  void readTable() {
    text_ = tableText();
    if (!text_.empty()) state_.table = *DiskTable::decode(text_);
  }

  Co<void> inspect() {
    for (const std::string& path : state_.options.paths)
      if (path != home_.path()) state_.addDisk(path);
    std::vector<kj::Promise<FoundAtPath>> looks;
    looks.reserve(state_.disks.size());
    for (const auto& disk : state_.disks) looks.push_back(inspectDisk(*disk));
    for (auto& look : looks) found_.push_back(co_await look);
  }

  void checkHome() const {
    const FoundAtPath& home = found_[kHomeDisk];
    if (home.error) refuseDirectory("{}", *home.error);
    if (home.foreign) refuseForeignFile(home_.path(), *home.foreign);
    if (home.identity && home.identity->role == DiskRole::other) {
      refuseDirectory(
          "{} is one of several disks of node {}, but not the one with its metadata. Set data.dir to that one, and "
          "name the disks in log.dirs",
          home_.path(), home.identity->node);
    }
    const std::string_view place = placeOfHome(*home_.files, home_.path());
    if (home.identity || place == kHomeAtMount) return;
    for (const FoundAtPath& other : found_) {
      if (!other.stamp.ends_with(kHomeAtMount) && !(other.stamp.ends_with(kHomeInMount) && place == kHomeInRoot))
        continue;
      refuseDirectory(
          "{} is empty and has no disk mounted, but the metadata of this node was on a mounted disk. Mount that disk "
          "or "
          "its replacement. To start without it, remove the file {} from each disk",
          home_.path(), kStampFile);
    }
  }

  void identify(DiskParts& disk) {
    const FoundAtPath& found = found_[disk.index];
    disk.mount = found.mount;
    if (found.foreign && found.foreign->isKafkas) refuseForeignFile(disk.path(), *found.foreign);
    if (!found.identity) return;
    const DirectoryIdentity& identity = *found.identity;
    checkOwner(disk.path(), identity, owner_);
    if (!identity.clusterId.isZero()) owner_.clusterId = identity.clusterId;
    if (const DiskParts* same = state_.find(identity.directoryId)) {
      refuseDirectory("{} and {} are the same disk, or one is a copy of the other. Remove one of them from log.dirs",
                      same->path(), disk.path());
    }
    if (disk.index != kHomeDisk && identity.role != DiskRole::other) {
      refuseDirectory("{} holds the metadata of node {}, but data.dir (or metadata.log.dir) is {}. Set it to {}",
                      disk.path(), identity.node, home_.path(), disk.path());
    }
    disk.id = identity.directoryId;
    if (isForgotten(disk.id)) return setMissing(disk, "");
    disk.isStale = found.stamp != found_[kHomeDisk].stamp;
    const bool isUnused = found.stamp.empty() && state_.table.countOn(disk.id) == 0;  // its first start did not finish
    isStale_ |= (disk.isStale && !isUnused) || hasFlag(disk.id, DiskRecord::wasAway);
  }

  bool isForgotten(const Uuid& id) const { return hasFlag(id, DiskRecord::forgotten); }
  bool hasFlag(const Uuid& id, DiskRecord::Flag flag) const {
    const auto at = state_.table.disks().find(id);
    return at != state_.table.disks().end() && at->second.has(flag);
  }

  // The disk that should be at a path without one. If the path's own disk is elsewhere, that is the one it displaced.
  Uuid expectedAt(const std::string& path) const {
    Uuid forgotten;
    std::string last = path;
    for (size_t step = 0; step < state_.disks.size(); ++step) {
      const DiskParts* elsewhere = nullptr;
      for (const auto& [id, record] : state_.table.disks()) {
        if (record.path != last) continue;
        if (const DiskParts* found = state_.find(id)) {
          elsewhere = found;
        } else if (!record.has(DiskRecord::forgotten)) {
          return id;
        } else if (forgotten.isZero() || record.has(DiskRecord::mountPoint)) {
          forgotten = id;
        }
      }
      if (elsewhere == nullptr) break;
      last = elsewhere->path();
    }
    return forgotten;
  }

  void matchByPath(DiskParts& disk) {
    const FoundAtPath& found = found_[disk.index];
    disk.id = expectedAt(disk.path());
    if (disk.id.isZero()) {
      if (found.error) refuseDirectory("{}. Repair this new entry of log.dirs, or remove it", *found.error);
      if (found.foreign) refuseForeignFile(disk.path(), *found.foreign);
      return;
    }
    setMissing(disk, found.error       ? *found.error
                     : !found.exists   ? "the path does not exist; is the disk mounted?"
                     : found.isEmpty() ? "the path is empty; is the disk mounted?"
                                       : "the path holds other files, but no mq-directory; is the disk mounted?");
  }

  void setMissing(DiskParts& disk, std::string_view why) {
    if (!isForgotten(disk.id)) {
      return state_.takeOffline(disk, DiskState::missing,
                                fmt::format("log directory {} is missing: {}", disk.path(), why));
    }
    state_.takeOffline(disk, DiskState::forgotten, fmt::format("log directory {} was forgotten", disk.path()));
    disk.state = DiskState::forgotten;  // also if it hangs
  }

  void addUnconfigured() {
    // A drained disk may have left before its last copy was deleted.
    for (const auto& [id, replica] : state_.table.replicas())
      if (state_.table.disks().contains(replica.spare) && state_.find(replica.spare) == nullptr)
        state_.table.setFlag(replica.spare, DiskRecord::wasAway, true);
    const std::map<Uuid, DiskRecord> known = state_.table.disks();
    for (const auto& [id, record] : known) {
      if (state_.find(id) != nullptr) continue;
      if (state_.table.countOn(id) == 0) {
        if (!record.has(DiskRecord::wasAway)) state_.table.eraseDisk(id);
        continue;
      }
      DiskParts& disk = state_.addDisk(record.path);
      disk.id = id;
      disk.isConfigured = false;
      setMissing(disk, "it has replicas, but no path of log.dirs leads to it");
    }
  }

  Co<void> write() {
    const FoundAtPath& found = found_[kHomeDisk];
    const bool hadSeveral = found.identity && found.identity->role == DiskRole::home;
    const bool mayLackDisk = found_.size() == 1 || std::ranges::any_of(found_, &FoundAtPath::isEmpty);
    if (text_.empty() && hadSeveral && mayLackDisk)
      refuseDirectory(
          "{} is one of several disks, and its file {} is missing or damaged. Mount all its disks, and name only them "
          "in log.dirs",
          home_.path(), kDisksFile);
    state_.home().claim(owner_);
    if (tableText() != text_) refuseDirectory("{} was in use by another process; try again", home_.path());
    home_.id = state_.home().directoryId;
    state_.runStamp = fmt::format("{}{}", state_.shard.random().uuid(), placeOfHome(*home_.files, home_.path()));
    std::vector<kj::Promise<void>> loading;
    loading.reserve(state_.disks.size());
    for (const auto& disk : state_.disks) loading.push_back(state_.load(*disk));
    for (auto& promise : loading) co_await promise;
    for (const auto& disk : state_.disks) {
      const bool isNeeded = disk->id.isZero() || disk->index == kHomeDisk;
      if (isNeeded && !disk->isOnline()) refuseDirectory("{}", disk->directory->offline.value_or(""));
    }
    state_.isAltered = isStale_ || (hadSeveral && text_.empty());
    if (isStale_)
      state_.shard.log().warning("directory-altered",
                                 "a disk has missed a run of this node, so the last stop counts as unclean");
    co_await state_.adoptCopies();
    try {
      co_await state_.stored();
    } catch (const kj::Exception& reason) {  // a node with a full home must start, so that it can delete
      if (!isNoSpace(reason) || state_.table.encode() != DiskTable::decode(text_).value_or(DiskTable()).encode()) throw;
      home_.files->open(state_.home().path(kDisksFile), OpenMode::read)->sync();
    }
    state_.isSeveral = state_.disks.size() > 1;
    state_.home().identity->setRole(state_.isSeveral ? DiskRole::home : DiskRole::only);
    if (state_.table.disks().size() == 1) {
      for (const std::string_view name : {kStampFile, kDisksFile})
        if (home_.files->exists(state_.home().path(name))) home_.files->remove(state_.home().path(name));
    }
    warnOfSharedSpace();
  }

  void warnOfSharedSpace() const {
    std::map<uint64_t, std::string> first;
    for (const auto& disk : state_.disks) {
      if (!disk->isOnline() || !disk->isConfigured || disk->mount.device == 0) continue;
      if (disk.get() != &home_ && disk->sharesSpaceWith(home_)) {
        state_.shard.log().warning("config-notice",
                                   "{} and data.dir {} are on one file system, so they fill and fail together; is its "
                                   "disk mounted?",
                                   disk->path(), home_.path());
      } else if (const auto [at, isFirst] = first.emplace(disk->mount.device, disk->path()); !isFirst) {
        state_.shard.log().warning("config-notice", "{} and {} are on one file system, so they fill and fail together",
                                   at->second, disk->path());
      }
    }
  }

  Disks::State& state_;
  DiskParts& home_;
  DirectoryOwner owner_;
  std::string text_;                // of the table
  std::vector<FoundAtPath> found_;  // by index, for the home and log.dirs
  bool isStale_ = false;
};

}  // namespace

Co<void> Disks::State::open() {
  if (isOpen) co_return;
  isOpening = true;
  KJ_DEFER(isOpening = false; changes.notify());
  tasks.add(watchHangs());
  Opening opening(*this);
  co_await opening.run();
  isOpen = true;
  if (!opening.hasReplacement()) checkDisksLeft();  // only a running node can forget the old disk
  if (offline) refuseDirectory("{}", *offline);
}

// Opens a disk on its own threads, and enters it in the table. One without an id is formatted.
Co<void> Disks::State::load(DiskParts& disk) {
  LogDirectory::State& directory = *disk.directory;
  DirectoryOwner ofHome{.clusterId = std::nullopt, .node = owner.node, .joins = true};
  if (!home().clusterId.isZero()) ofHome.clusterId = home().clusterId;
  auto job = [&directory, ofHome, isClustered = options.isClustered, isHome = disk.index == kHomeDisk] {
    if (!isHome) directory.claim(ofHome, DiskRole::other);
    directory.load(isHome && isClustered);  // the replicas of another disk are refilled
    if (!isHome) probeDirectory(directory.shard.files(), directory.options.path);  // a hang must not meet an event loop
    return directory.shard.files().mountOf(directory.options.path);
  };
  try {
    if (disk.isOnline()) {
      disk.mount = co_await directory.failureSignal.unlessRaised(disk.shard->run(Pool::background, std::move(job)));
      disk.id = directory.directoryId;
      disk.isLoaded = true;
      directory.startTasks();
      if (disk.index != kHomeDisk) tasks.add(watchMount(disk));
    }
  } catch (const kj::Exception& reason) {
    if (disk.isOnline()) directory.lock = nullptr;  // the job has ended
    takeOffline(disk, DiskState::missing,
                fmt::format("log directory {} cannot be opened: {}", disk.path(), describe(reason)));
  }
  if (disk.id.isZero()) co_return;
  table.setDisk(disk.id, {disk.path(), table.disks().contains(disk.id) ? table.disks().at(disk.id).flags : uint8_t{0}});
  if (disk.isOnline()) {
    table.setFlag(disk.id, DiskRecord::mountPoint, disk.mount.isRoot);
  } else {
    table.setFlag(disk.id, DiskRecord::wasAway, true);
  }
}

// In place, so that it needs no space. Without it, the next start counts as unclean.
Co<void> Disks::State::stamp(DiskParts& disk) {
  LogDirectory::State& directory = *disk.directory;
  auto job = [&files = *disk.files, folder = disk.path(), path = directory.path(kStampFile), text = runStamp] {
    const bool isNew = !files.exists(path);
    const FileRef file = files.open(path, OpenMode::create);
    file->write(0, asBytes(text));
    file->sync();
    if (isNew) files.syncDirectory(folder);
  };
  try {
    co_await directory.failureSignal.unlessRaised(directory.runRetrying(Pool::sync, std::move(job)));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) directory.fail("writing " + directory.path(kStampFile), reason);
  }
}

// Each attempt keeps its threads. So a new one begins neither for a path that is not writable yet nor for a hung one.
Co<void> Disks::State::awaitReplacement(DiskParts& forgotten) {
  bool hasLooked = false;
  for (Duration pause = 1s; forgotten.isConfigured; pause = std::min<Duration>(2 * pause, 60s)) {
    DiskParts& disk = addDisk(forgotten.path());
    disk.isAttached = disk.isConfigured = false;
    std::string told;
    for (bool isReady = false; !isReady && disk.isOnline();) {
      if (std::exchange(hasLooked, true)) {
        forgotten.hasSoughtReplacement = true;
        co_await shard.after(pause);
      }
      const FoundAtPath found = co_await inspectDisk(disk);
      if (isClosing) co_return;
      if (!found.canReplace(table.disks().at(forgotten.id))) continue;
      const std::string why = co_await whyUnwritable(disk);
      if (isClosing) co_return;
      isReady = why.empty();
      if (!isReady && std::exchange(told, why) != why)
        shard.log().warning("disk-forgotten", "the new disk at {} is not used yet: {}", disk.path(), why);
    }
    co_await load(disk);
    while (!disk.isLoaded && disk.files->hasCalls()) co_await shard.after(1s);
    if (!disk.isLoaded) continue;
    disk.outside->tune(tuning.directory);
    co_await stamp(disk);
    co_await storedOrFailed();
    co_await tellShards(disk.index);
    disk.isAttached = disk.isConfigured = true;
    forgotten.isConfigured = false;
    shard.log().info("disk-added", "{} is a new disk", disk.path());
  }
}

}  // namespace mq::storage
