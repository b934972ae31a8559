// Disks: its interface, the writes of its table, and the failure of a disk.
#include "storage/disks.h"

#include <algorithm>

#include "base/escape.h"
#include "runtime/disk_scheduler.h"
#include "storage/disks/shard_disks.h"
#include "storage/disks/state.h"

namespace mq::storage {
namespace {

constexpr uint32_t kDiskOpenFilesMin = 16;  // of a shard
constexpr Duration kReplacementAwaitedFor = 5s;

// A fixed share, so that a slow disk cannot use up the memory or the descriptors of the others.
Options optionsOfDisk(const DisksOptions& all, const std::string& path) {
  const auto count = static_cast<uint32_t>(std::max<size_t>(all.paths.size(), 1));
  Options own = all.home;
  own.path = path;
  own.openFilesMax = std::max(own.openFilesMax / count, std::min(own.openFilesMax, kDiskOpenFilesMin));
  own.tailBytes = (own.tailBytes + count - 1) / count;
  own.journaledLogsMax = std::max<size_t>(own.journaledLogsMax / count, 1);
  return own;
}

// True for a node that has a disk besides its home, or had one and must not go on as if it never had.
bool hasSeveralDisks(FileSystem& files, const DisksOptions& options) {
  const std::string& home = options.home.path;
  if (std::ranges::any_of(options.paths, [&](const std::string& path) { return path != home; })) return true;
  const IdentityFile identity(files, home);
  return identity.exists() &&
         (identity.read().role != DiskRole::only || files.exists(fmt::format("{}/{}", home, kDisksFile)));
}

}  // namespace

Disks::State::State(Shard& shard0, DisksOptions given, DirectoryOwner ownedBy)
    : shard(shard0),
      options(std::move(given)),
      owner(ownedBy),
      isSeveral(hasSeveralDisks(shard0.files(), options)),
      tuning{.directory = options.home.tuning},
      members(shard0.count(), nullptr),
      tasks(shard0.log(), "disks-task-failed") {
  if (isSeveral) hangs = std::make_unique<HangWatch>(shard, options.failureTimeout);
  DiskParts& first = addDisk(options.home.path);
  if (isSeveral) return;
  home().claim(owner);
  home().load(options.isClustered);
  home().startTasks();
  first.id = home().directoryId;
  first.isLoaded = isOpen = true;
}

DiskParts& Disks::State::addDisk(const std::string& path) {
  DiskParts& disk = *disks.emplace_back(std::make_unique<DiskParts>());
  disk.index = static_cast<DiskIndex>(disks.size() - 1);
  disk.isConfigured = options.paths.empty() ? disk.index == kHomeDisk : std::ranges::count(options.paths, path) > 0;
  if (isSeveral) {
    disk.files = std::make_shared<WatchedFiles>(shard.files(), disk.index);
    disk.shard = std::make_unique<DiskShard>(shard, disk.index, *disk.files);
    hangs->watch(disk.index, disk.files, path);
  }
  auto directory = std::make_unique<LogDirectory::State>(isSeveral ? *disk.shard : shard, optionsOfDisk(options, path));
  directory->tuning = tuning.directory;
  directory->onOffline = [this, &disk] { wentOffline(disk); };
  directory->evict = [this, &disk](uint64_t bytes) { return evictKept({disk.index, bytes}); };
  disk.directory = directory.get();
  disk.outside.reset(new LogDirectory(std::move(directory)));
  return disk;
}

kj::Promise<bool> Disks::State::evictKept(const Eviction& eviction) {
  if (!evict) return false;
  // It takes too long, or the node stops. The caller's measurements show what has come of it.
  return shard.within(kEvictionAwaitedFor, evict(eviction)).catch_([](kj::Exception&&) { return true; });
}

DiskParts* Disks::State::find(const Uuid& id) const {
  for (const auto& disk : disks)
    if (disk->id == id && !id.isZero()) return disk.get();
  return nullptr;
}

// A disk that is gone may have left its path to another one, which comes first.
Result<DiskParts*> Disks::State::find(const std::string& path) const {
  DiskParts* found = nullptr;
  for (const auto& disk : disks)
    if (disk->path() == path && isShown(*disk) && (found == nullptr || disk->isConfigured)) found = disk.get();
  if (found != nullptr) return found;
  return failure(Error::logDirNotFound, "{} is not a log directory of node {}", quoteShort(path, 500), owner.node);
}

DiskParts* Disks::State::diskOf(const TopicIdPartition& id) const {
  return isSeveral ? find(table.replica(id).disk) : disks[kHomeDisk].get();
}

bool Disks::State::isShown(const DiskParts& disk) const {
  return disk.isAttached && (disk.isConfigured || table.countOn(disk.id) > 0);
}

// --- the table

Co<void> Disks::State::stored() {
  auto waiter = kj::newPromiseAndFulfiller<void>();
  tableWaiters.push_back(kj::mv(waiter.fulfiller));
  if (!std::exchange(isWritingTable, true)) tasks.add(writeTable());
  co_await home().failureSignal.unlessRaised(kj::mv(waiter.promise));
}

Co<void> Disks::State::storedOrFailed() {
  for (const Instant deadline = shard.now() + options.failureTimeout;;) {
    try {
      co_return co_await stored();
    } catch (const kj::Exception& reason) {
      if (shard.now() >= deadline) home().fail("writing the list of disks", reason);
      if (home().offline) throw;
    }
    co_await shard.after(250ms);
  }
}

// One write at a time; what is requested meanwhile shares the next.
Co<void> Disks::State::writeTable() {
  co_await kj::evalLater([] {});
  int attempts = 0;
  while (!tableWaiters.empty() && !home().offline) {
    auto served = std::exchange(tableWaiters, {});
    try {
      co_await home().runRetrying(Pool::sync, [&files = home().shard.files(), path = home().path(kDisksFile),
                                               write = table.beginWrite()] { write.run(files, path); });
      for (auto& waiter : served) waiter->fulfill();
    } catch (const kj::Exception& reason) {
      table.writeFailed();
      if (!isNoSpace(reason)) home().fail("writing the list of disks", reason);
      const bool repeats = home().shortenReserve(reason, "the list of disks", attempts++);
      for (auto& waiter : served) repeats ? tableWaiters.push_back(kj::mv(waiter)) : waiter->reject(kj::cp(reason));
    }
  }
  isWritingTable = false;
}

// --- failures

void Disks::State::takeOffline(DiskParts& disk, DiskState state, const std::string& reason) {
  if (!disk.isOnline()) return;
  disk.state = state;
  if (state != DiskState::forgotten) shard.log().error("directory-offline", "{}", reason);
  disk.directory->goOffline(reason);
}

void Disks::State::wentOffline(DiskParts& disk) {
  // The calls that are refused after a hang fail too.
  if (disk.isOnline()) disk.state = disk.files && disk.files->hasHung() ? DiskState::hung : DiskState::failed;
  if (disk.index != kHomeDisk) {
    disk.files->refuseCalls();
    // This is stored before any of its replicas is given up, because the table's changes are written in order.
    if (table.disks().contains(disk.id)) table.setFlag(disk.id, DiskRecord::wasAway, true);
    if (disk.isLoaded) tasks.add(closeFiles(disk));
  }
  if (isOpen && disk.isAttached) checkDisksLeft();
}

void Disks::State::checkDisksLeft() {
  if (offline) return;
  offline = home().offline;
  if (!offline &&
      std::ranges::none_of(disks, [](const auto& disk) { return disk->isConfigured && disk->isOnline(); })) {
    const auto first = std::ranges::find_if(disks, [](const auto& disk) { return disk->isConfigured; });
    offline = fmt::format("no disk of log.dirs works; repair one, or add a new path. {}",
                          (*first)->directory->offline.value_or(""));
  }
  if (offline && offlineWaiter.get() != nullptr) offlineWaiter->fulfill(std::string(*offline));
}

// Writes to open files still succeed after a lazy unmount, and new files would land on the disk below.
Co<void> Disks::State::watchMount(DiskParts& disk) {
  LogDirectory::State& directory = *disk.directory;
  while (disk.isOnline()) {
    co_await shard.after(500ms);
    try {
      if (co_await disk.shard->run(Pool::read, [file = directory.identity] { return file->exists(); })) continue;
      takeOffline(
          disk, DiskState::failed,
          fmt::format("log directory {} is offline: its files have disappeared; is the disk mounted?", disk.path()));
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) directory.fail("checking its files", reason);
    }
  }
}

// So that the disk can be unmounted. A response that is being sent keeps its file open a little longer.
Co<void> Disks::State::closeFiles(DiskParts& disk) {
  co_await disk.shard->run(Pool::journal, [journal = disk.directory->journal] {
    if (journal) journal->close();
  });
  while (disk.files->hasCalls()) co_await shard.after(100ms);
  co_await disk.shard->run(Pool::journal, [lock = std::move(disk.directory->lock)]() mutable { lock = nullptr; });
  for (;;) {
    co_await disk.shard->run(Pool::journal, [files = disk.files] { files->closeDropped(); });
    co_await shard.after(1s);
  }
}

Co<void> Disks::State::tellShards(DiskIndex index) {
  const DiskParts& disk = *disks[index];
  for (uint32_t i = 0; i < members.size(); ++i) {
    if (members[i] == nullptr) continue;
    co_await shard.call(i, [member = members[i], &disk, isForgotten = disk.state == DiskState::forgotten] {
      member->attach(disk, isForgotten);
    });
  }
}

Co<Result<void>> Disks::State::forget(std::string path) {
  const Result<DiskParts*> named = find(path);
  if (!named) co_return named.failure();
  if (!isSettled) co_return failure(Error::invalidRequest, "node {} is still starting; try again", owner.node);
  std::vector<DiskParts*> gone;
  for (const auto& disk : disks)
    if (disk->path() == path && !disk->isOnline() && isShown(*disk) && disk->index != kHomeDisk)
      gone.push_back(disk.get());
  if (gone.empty())
    co_return failure(Error::invalidRequest, "{} is in use; to empty it, see: mq help disk drain", path);
  for (DiskParts* disk : gone) {
    table.setFlag(disk->id, DiskRecord::forgotten, true);
    try {
      co_await storedOrFailed();
    } catch (const kj::Exception& reason) {
      co_return Failure(Error::kafkaStorageError, describe(reason));
    }
    if (std::exchange(disk->state, DiskState::forgotten) != DiskState::forgotten) {
      shard.log().warning("disk-forgotten", "{} is given up with its replicas", path);
      tasks.add(awaitReplacement(*disk));
    }
    // The copies begin once the shards know, and belong on the new disk if that is mounted already.
    const Instant deadline = shard.now() + kReplacementAwaitedFor;
    while (disk->isConfigured && !disk->hasSoughtReplacement && shard.now() < deadline) co_await shard.after(20ms);
    co_await tellShards(disk->index);
  }
  co_return Result<void>();
}

Co<void> Disks::State::adopt(Uuid cluster) {
  home().adopt(cluster);
  for (const auto& disk : disks) {
    LogDirectory::State& directory = *disk->directory;
    if (!disk->isOnline() || directory.clusterId == cluster) continue;
    try {
      co_await directory.failureSignal.unlessRaised(
          directory.runRetrying(Pool::sync, [file = directory.identity, cluster] { file->setCluster(cluster); }));
    } catch (const kj::Exception& reason) {
      directory.fail("storing the cluster id", reason);
    }
  }
}

Co<void> Disks::State::close() {
  isClosing = true;
  if (!hangs) {
    tasks.cancelAll();
    co_return co_await home().close();
  }
  KJ_DEFER(hangs->noteStopped());
  // Loading takes a disk's proof of a clean stop, so a start that is refused or interrupted closes its disks too.
  while (isOpening || !runningMoves.empty()) co_await changes.wait();
  std::vector<kj::Promise<void>> closing;
  for (const auto& disk : disks) {
    if (!disk->isOnline() || !disk->isLoaded) continue;
    closing.push_back(disk->directory->failureSignal.unlessRaised<void>(disk->directory->close()));
  }
  for (auto& promise : closing) co_await promise.catch_([](kj::Exception&&) {});  // the disk has failed, and said so
  try {
    if (isOpen && isSeveral) co_await stored();
  } catch (const kj::Exception& reason) {
    shard.log().warning("unclean-stop", "the list of disks is not up to date: {}", describe(reason));
  }
  tasks.cancelAll();
}

// --- Disks

Disks::Disks(Shard& shard0, DisksOptions options, DirectoryOwner owner)
    : state_(std::make_unique<State>(shard0, std::move(options), owner)) {}
Disks::~Disks() noexcept(false) = default;

kj::Promise<void> Disks::open() { return detached(state_->tasks, state_->open()); }
bool Disks::isOpen() const { return state_->isOpen; }
bool Disks::isSeveral() const { return state_->isSeveral; }
LogDirectory& Disks::directory(DiskIndex disk) const { return *state_->disks.at(disk)->outside; }
kj::Promise<std::vector<ReplicaOnDisk>> Disks::replicas() { return state_->replicas(); }
kj::Promise<void> Disks::adopt(Uuid clusterId) { return state_->adopt(clusterId); }
kj::Promise<void> Disks::settleUnknown(RemovalOf removalOf) { return state_->settleUnknown(std::move(removalOf)); }
kj::Promise<void> Disks::close() { return state_->close(); }
const std::optional<std::string>& Disks::offlineReason() const { return state_->offline; }
kj::Promise<Result<void>> Disks::forget(std::string path) {
  return detached(state_->tasks, state_->forget(std::move(path)));
}
kj::Promise<Result<void>> Disks::move(TopicIdPartition id, std::string path) {
  return state_->requestMove(id, std::move(path));
}

kj::Promise<std::string> Disks::whenOffline() {
  if (state_->offline) return std::string(*state_->offline);
  auto waiter = kj::newPromiseAndFulfiller<std::string>();
  state_->offlineWaiter = kj::mv(waiter.fulfiller);
  return kj::mv(waiter.promise);
}

kj::Promise<std::string> Disks::whenDiskReturns() { return kj::mv(state_->diskReturned.promise); }
void Disks::setAskLeaders(AskLeaders ask) {
  if (!std::exchange(state_->askLeaders, std::move(ask))) state_->tasks.add(state_->watchIncoming());
}
void Disks::setEvict(Evict evict) { state_->evict = std::move(evict); }
void Disks::setSlow(DiskIndex disk, bool isSlow) { state_->disks.at(disk)->isSlow = isSlow; }
void Disks::probe(DiskIndex disk) { state_->tasks.add(state_->probe(*state_->disks.at(disk))); }
std::optional<int64_t> Disks::sampledCall(DiskIndex disk) const { return state_->shard.scheduler(disk).sampledCall(); }

std::vector<DiskStatus> Disks::status() const {
  std::vector<DiskStatus> all;
  for (const auto& disk : state_->disks) {
    if (!state_->isShown(*disk)) continue;
    const LogDirectory::State& directory = *disk->directory;
    all.push_back({.index = disk->index,
                   .path = disk->path(),
                   .id = disk->id,
                   .state = disk->state,
                   .reason = directory.offline.value_or(""),
                   .isHome = disk->index == kHomeDisk,
                   .isConfigured = disk->isConfigured,
                   .isCordoned = state_->isCordoned(*disk)});
    if (!disk->isOnline()) continue;
    all.back().isSlow = disk->isSlow;
    all.back().sharesHome = disk->index != kHomeDisk && disk->sharesSpaceWith(*state_->disks[kHomeDisk]);
    all.back().shortage = directory.shortage;
    all.back().usage = disk->outside->usage();
    all.back().floorBytes = directory.floorBytes(directory.space);
    for (const auto& [id, entry] : directory.kept) all.back().keptBytes += entry.bytes;
    all.back().fileSystem = disk->mount.device;
  }
  return all;
}

std::vector<MoveStatus> Disks::moves() const {
  std::map<TopicIdPartition, MoveStatus> latest = state_->queuedMoves;
  for (const auto& [id, move] : state_->runningMoves)
    if (state_->table.replica(id).target == state_->disks[move.to]->id || state_->committing.contains(id))
      latest.emplace(id, move);
  latest.insert(state_->failedMoves.begin(), state_->failedMoves.end());
  std::vector<MoveStatus> all;
  all.reserve(latest.size());
  for (auto& [id, move] : latest) all.push_back(std::move(move));
  return all;
}

std::vector<TopicIdPartition> Disks::away() const {
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, record] : state_->table.replicas())
    if (!state_->find(record.disk)->isOnline()) ids.push_back(id);
  return ids;
}

std::vector<TopicIdPartition> Disks::replicasOn(DiskIndex disk) const {
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, record] : state_->table.replicas())
    if (record.disk == state_->disks.at(disk)->id) ids.push_back(id);
  return ids;
}

std::vector<TopicIdPartition> Disks::withoutDisk() const {
  std::vector<TopicIdPartition> ids;
  if (std::ranges::any_of(state_->disks, [](const auto& disk) { return disk->isConfigured && disk->isOnline(); }))
    return ids;
  for (const auto& [id, log] : state_->openLogs)
    if (!state_->table.replicas().contains(id)) ids.push_back(id);
  return ids;
}

std::vector<TopicPartition> Disks::pausedCopies() const {
  std::vector<TopicPartition> names;
  for (const auto& [id, copy] : state_->incoming)
    if (copy.isPaused && copy.name) names.push_back(*copy.name);
  return names;
}

std::vector<TopicIdPartition> Disks::awaitingRoom() const {
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, copy] : state_->incoming)
    if (copy.isPaused && copy.name && state_->table.replica(id).target.isZero()) ids.push_back(id);
  for (const auto& [id, until] : state_->refusedRefills)
    if (state_->shard.now() < until) ids.push_back(id);
  return ids;
}

bool Disks::wasClean() const {
  return home().wasClean() && !state_->isAltered && std::ranges::all_of(state_->disks, [](const auto& disk) {
           return !disk->isLoaded || disk->directory->isNew || disk->directory->clean;
         });
}

const Uuid& Disks::registeredId() const { return state_->home().registeredId; }

bool Disks::wasAltered() const {
  return state_->isAltered || std::ranges::any_of(state_->disks, [](const auto& disk) {
           return disk->isLoaded && disk->directory->altered;
         });
}

size_t Disks::partitionCount() const {
  return isSeveral() ? state_->table.replicas().size() : state_->home().catalog.listed().size();
}

DiskShortage Disks::shortage() const {
  if (!isSeveral()) return home().shortage();
  DiskShortage least = DiskShortage::exhausted;
  for (const auto& disk : state_->disks)
    if (disk->isOnline() && disk->isAttached && disk->isConfigured) least = std::min(least, disk->directory->shortage);
  return least;
}

void Disks::tune(const DisksTuning& tuning) {
  state_->tuning = tuning;
  for (const auto& disk : state_->disks)
    if (disk->isLoaded) disk->outside->tune(tuning.directory);
}

}  // namespace mq::storage
