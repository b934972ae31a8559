#include "storage/disks/shard_disks.h"

#include <algorithm>

#include "storage/disks/log_move.h"

namespace mq::storage {
namespace {

void setCopyState(LogParts& log, CopyState state) {
  log.copy = state;
  log.segments.context().reservesAhead = state == CopyState::none;  // the disk keeps room only for the leader's bytes
}

}  // namespace

// What this reads of shard 0's state does not change while the node starts.
ShardDisks::ShardDisks(Shard& shard, Disks::State& disks)
    : shard_(shard), disks_(&disks), isSeveral_(disks.isSeveral), tasks_(shard.log(), "log-shard-task-failed") {
  for (const auto& disk : disks.disks) attach(*disk, false);
  home().place = [this](LogParts& log) { tasks_.add(place(log)); };
  shard.post(0, [this, &disks, index = shard.index()] {
    disks.members[index] = this;
    for (const auto& disk : disks.disks)
      if (disk->state == DiskState::forgotten) disks.shard.post(index, [this, &disk = *disk] { attach(disk, true); });
  });
}

// A log's pending deletions may still refer to the disk that it came from.
ShardDisks::~ShardDisks() noexcept(false) {
  tasks_.cancelAll();
  for (ShardLogs* logs : all_) logs->dropLogs();
}

void ShardDisks::attach(const DiskParts& disk, bool isForgotten) {
  if (isClosing_) return;
  if (!logs_.contains(disk.index)) {
    Shard& shard =
        isSeveral_ ? *shards_.emplace_back(std::make_unique<DiskShard>(shard_, disk.index, *disk.files)) : shard_;
    add(shard, *disk.directory, disk.index);
  }
  logs_.at(disk.index)->isForgotten = isForgotten;
}

void ShardDisks::add(Shard& shard, LogDirectory::State& directory, DiskIndex disk) {
  // The ages of segments stay comparable when a log moves.
  auto logs = std::make_unique<ShardLogs>(shard, directory, disk, disk == kHomeDisk ? AgeClock(shard_) : home().wall);
  logs->noteCopy = [this](LogParts& log, uint64_t refusedBytes) {
    setCopyState(log, CopyState::running);
    const TopicIdPartition id{log.topic, log.name.partition};
    shard_.post(0, [disks = disks_, id, refusedBytes] { disks->noteCopy(id, refusedBytes); });
  };
  logs->isKeeping = disk != kHomeDisk && home().isKeeping;
  all_.push_back(logs.get());
  logs_[disk] = std::move(logs);
}

ShardLogs* ShardDisks::on(DiskIndex disk) const {
  const auto at = logs_.find(disk);
  return at == logs_.end() ? nullptr : at->second.get();
}

ShardLogs& ShardDisks::holderOf(const TopicPartition& name, const TopicId& topic) const {
  const auto held = held_.find({topic, name.partition});
  return held == held_.end() ? home() : *logs_.at(held->second.disk);
}

LogParts* ShardDisks::find(const TopicIdPartition& id) const {
  const auto held = held_.find(id);
  if (held == held_.end()) return nullptr;
  const auto& logs = logs_.at(held->second.disk)->logs;
  const auto at = logs.find(held->second.name);
  return at != logs.end() && at->second->topic() == id.topic ? &at->second->parts() : nullptr;
}

// --- opening and removing

kj::Promise<Result<Log*>> ShardDisks::open(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                           RemovalOf removalOf) {
  if (!isSeveral_ || find({topic, name.partition}) != nullptr)
    return holderOf(name, topic).open(name, topic, std::move(settings), std::move(removalOf));
  return detached(tasks_, openOnDisk(std::move(name), topic, std::move(settings), std::move(removalOf)));
}

Co<Result<Log*>> ShardDisks::openOnDisk(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                        RemovalOf removalOf) {
  const TopicIdPartition id{topic, name.partition};
  held_[id] = {.name = name};
  std::optional<DiskIndex> disk;
  try {
    disk = co_await shard_.call(0, [disks = disks_, name, topic, index = shard_.index(), removalOf] {
      return disks->locate(name, topic, index, removalOf);
    });
  } catch (const kj::Exception& reason) {
    if (isNoSpace(reason)) home().refusedForSpace(0);
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
  held_[id].disk = disk.value_or(kHomeDisk);
  if (held_[id].interruption) co_return failure(Error::notLeaderOrFollower, "{} was removed from this node", name);
  Result<Log*> log = co_await holderOf(name, topic).open(name, topic, std::move(settings), std::move(removalOf));
  if (log && !disk) (*log)->parts().isPlaced = false;
  if (log && !isClosing_) held_[id].interruption.reset();  // it came too late
  co_return log;
}

void ShardDisks::cancelOpen(TopicPartition name, TopicId topic) {
  const TopicIdPartition id{topic, name.partition};
  if (held_.contains(id) && find(id) == nullptr) held_[id].interruption = Failure(Error::notLeaderOrFollower);
  holderOf(name, topic).cancelOpen(name, topic);
}

kj::Promise<void> ShardDisks::remove(TopicPartition name, TopicId topic, std::optional<Removal> how) {
  if (isSeveral_) return detached(tasks_, removeFromDisk(std::move(name), topic, how));
  return how ? home().remove(std::move(name), topic, *how) : home().forget(std::move(name), topic);
}

Co<void> ShardDisks::removeFromDisk(TopicPartition name, TopicId topic, std::optional<Removal> how) {
  const TopicIdPartition id{topic, name.partition};
  if (!held_.contains(id)) {
    const DiskIndex disk = co_await shard_.call(0, [disks = disks_, id] {
      const DiskParts* found = disks->find(disks->table.replica(id).disk);
      return found != nullptr ? found->index : kHomeDisk;
    });
    held_.try_emplace(id, Held{.name = name, .disk = disk});
  }
  interrupt(id, Failure(Error::unknownTopicOrPartition, "the replica is being removed"));
  ++interruptedRemovals_;
  while (held_[id].isBusy) co_await changes_.wait();
  --interruptedRemovals_;
  changes_.notify();
  ShardLogs& logs = holderOf(name, topic);
  try {
    co_await logs.failureSignal.unlessRaised(how && !logs.isAway() ? logs.remove(name, topic, *how)
                                                                   : logs.forget(name, topic));
  } catch (const kj::Exception&) {
    if (!logs.isAway()) throw;
  }
  if (!how) co_return;
  co_await shard_.call(0, [disks = disks_, id] { return disks->erase(id); });
  held_.erase(id);
}

Co<void> ShardDisks::close() {
  isClosing_ = true;
  for (auto& [id, held] : held_) interrupt(id, Failure(Error::brokerNotAvailable, "the node is stopping"));
  while (interruptedRemovals_ > 0 || std::ranges::any_of(held_, [](const auto& entry) { return entry.second.isBusy; }))
    co_await changes_.wait();
  std::vector<kj::Promise<void>> closing;
  for (ShardLogs* logs : all_) {
    if (logs->isAway()) continue;
    closing.push_back(logs == &home()
                          ? logs->close()
                          : logs->failureSignal.unlessRaised(logs->close()).catch_([logs](kj::Exception&& reason) {
                              if (!logs->isAway()) kj::throwFatalException(kj::mv(reason));
                            }));
  }
  for (auto& promise : closing) co_await promise;
  co_await shard_.call(0, [disks = disks_, index = shard_.index()] { disks->members[index] = nullptr; });
}

// --- placing and moving

void ShardDisks::interrupt(const TopicIdPartition& id, Failure why) {
  held_[id].interruption = std::move(why);
  if (LogParts* log = find(id)) log->locks.notify();
}

Co<void> ShardDisks::place(LogParts& log) {
  Held& held = held_.at({log.topic, log.name.partition});
  LogLock lock = log.locks.request(LogOp::switchDisk);
  held.isBusy = true;
  const Result<Placed> placed = co_await shard_.call(
      0, [disks = disks_, name = log.name, topic = log.topic] { return disks->place(name, topic); });
  if (placed) setCopyState(log, placed->copy);
  if (!lock.mayRun()) co_await lock.whenRunning();
  held.isBusy = false;
  changes_.notify();
  ShardLogs* target = placed && !isClosing_ ? on(placed->disk) : nullptr;
  if (target == nullptr) {
    log.appender.withdrawPending(placed ? Failure(Error::notLeaderOrFollower, "the broker is stopping")
                                        : placed.failure());
    co_return;
  }
  held.disk = placed->disk;
  if (target != &home()) {
    home().handOver(log, *target);
    shard_.post(0, [disks = disks_, name = log.name] { disks->home().release(name); });
  }
  log.isPlaced = true;
}

kj::Promise<Result<void>> ShardDisks::move(TopicIdPartition id, DiskIndex to) {
  return detached(tasks_, moveNow(id, to));
}

Co<Result<void>> ShardDisks::moveNow(TopicIdPartition id, DiskIndex to) {
  while (held_.contains(id) && held_[id].isBusy) co_await changes_.wait();
  if (isClosing_) co_return Error::brokerNotAvailable;
  LogParts* log = find(id);
  if (log == nullptr || !log->isPlaced) co_return Failure(Error::replicaNotAvailable, "the replica is not open");
  Held& held = held_.at(id);
  held.isBusy = true;
  KJ_DEFER(held.isBusy = false; changes_.notify());
  LogMove move(*log, *logs_.at(to), *disks_, held.interruption);
  const Result<void> result = co_await move.run();
  if (result) move.switchToCopy();
  held.disk = log->home->disk;
  co_return result;
}

kj::Promise<ReservedRefills> ShardDisks::reserveRefills(std::vector<WantedRefill> wanted, size_t countMax) {
  return shard_.call(
      0, [disks = disks_, wanted = std::move(wanted), countMax] { return disks->reserveRefills(wanted, countMax); });
}

void ShardDisks::setCopyStates(const std::map<TopicIdPartition, CopyState>& states) {
  for (const ShardLogs* logs : all_) {
    for (const auto& [name, log] : logs->logs)
      if (const auto at = states.find({log->topic(), name.partition}); at != states.end())
        setCopyState(log->parts(), at->second);
  }
}

std::vector<ReplicaOnDisk> ShardDisks::replicas() const {
  std::vector<ReplicaOnDisk> found;
  for (const ShardLogs* logs : all_) {
    for (const auto& [name, log] : logs->logs)
      found.push_back({{log->topic(), name.partition}, name, logs->disk, log->sizeBytes(), log->parts().isPlaced});
  }
  return found;
}

std::optional<MoveProgress> ShardDisks::sizeOf(const TopicIdPartition& id) const {
  const LogParts* log = find(id);
  for (auto at = home().logs.begin(); !isSeveral_ && log == nullptr && at != home().logs.end(); ++at)
    if (at->first.partition == id.partition && at->second->topic() == id.topic) log = &at->second->parts();
  if (log == nullptr) return std::nullopt;
  return MoveProgress{.totalBytes = log->segments.bytes(), .offsetLag = log->appender.end() - log->start.offset()};
}

// --- LogShard

LogShard::LogShard(Shard& shard, Disks& disks) : disks_(std::make_unique<ShardDisks>(shard, *disks.state_)) {}
LogShard::~LogShard() = default;

kj::Promise<Result<Log*>> LogShard::open(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                         RemovalOf removalOf) {
  return disks_->open(std::move(name), topic, std::move(settings), std::move(removalOf));
}
void LogShard::cancelOpen(TopicPartition name, TopicId topic) { disks_->cancelOpen(std::move(name), topic); }
kj::Promise<void> LogShard::remove(TopicPartition name, TopicId topic, Removal how) {
  return disks_->remove(std::move(name), topic, how);
}
kj::Promise<void> LogShard::forget(TopicPartition name, TopicId topic) {
  return disks_->remove(std::move(name), topic, std::nullopt);
}
kj::Promise<Result<Offset>> LogShard::trimDamaged(TopicPartition name, TopicId topic, Offset start) {
  ShardLogs& logs = disks_->holderOf(name, topic);
  if (logs.offline) return Result<Offset>(Failure(Error::kafkaStorageError, *logs.offline));
  return logs.trimDamaged(std::move(name), topic, start);
}
kj::Promise<ReservedRefills> LogShard::reserveRefills(std::vector<WantedRefill> wanted, size_t countMax) {
  return disks_->reserveRefills(std::move(wanted), countMax);
}
kj::Promise<void> LogShard::close() { return disks_->close(); }
const std::optional<std::string>& LogShard::offlineReason() const { return disks_->home().offline; }

Log* LogShard::find(const TopicPartition& name) {
  for (ShardLogs* logs : disks_->all())
    if (const auto at = logs->logs.find(name); at != logs->logs.end()) return at->second.get();
  return nullptr;
}

std::vector<Log*> LogShard::logs() {
  std::vector<Log*> found;
  for (ShardLogs* logs : disks_->all())
    for (auto& [name, log] : logs->logs) found.push_back(log.get());
  std::ranges::sort(found, {}, &Log::name);
  return found;
}

void LogShard::setKeeping(bool isKeeping) {
  for (ShardLogs* logs : disks_->all()) logs->isKeeping = isKeeping;
}

bool LogShard::writable() const {
  return std::ranges::all_of(disks_->all(),
                             [](ShardLogs* logs) { return logs->isAway() || logs->shortage == DiskShortage::none; });
}

bool LogShard::refusesWrites() const {
  return std::ranges::any_of(disks_->all(), [](ShardLogs* logs) { return !logs->isAway() && logs->refusesWrites(); });
}

bool LogShard::refusesWrites(DiskIndex disk) const {
  const ShardLogs* logs = disks_->on(disk);
  return logs != nullptr && !logs->isAway() && logs->refusesWrites();
}

std::vector<std::string> LogShard::setAside() const {
  std::vector<std::string> lines;
  for (const ShardLogs* logs : disks_->all())
    if (!logs->isAway()) std::ranges::move(logs->setAside(), std::back_inserter(lines));
  return lines;
}

std::vector<int> LogShard::checkLogs() {
  std::vector<int> waits(diskCount());
  for (ShardLogs* logs : disks_->all())
    if (!logs->isAway()) waits[logs->disk] = logs->checkLogs();
  return waits;
}

DiskIndex LogShard::diskCount() const {
  return (*std::ranges::max_element(disks_->all(), {}, &ShardLogs::disk))->disk + 1;
}

// The index of a replacement that has not arrived yet has no ShardLogs.
const std::string& LogShard::pathOf(DiskIndex disk) const {
  const ShardLogs* logs = disks_->on(disk);
  return (logs != nullptr ? *logs : disks_->home()).options.path;
}

LogShard::Figures LogShard::figures(DiskIndex disk) const {
  const ShardLogs* logs = disks_->on(disk);
  if (logs == nullptr) return {};
  Figures figures = logs->figures;
  figures.syncRounds = logs->syncs.figures().rounds;
  figures.syncedFiles = logs->syncs.figures().files;
  figures.syncTime = logs->syncs.figures().time;
  figures.openFiles = logs->files.openCount();
  figures.openedFiles = logs->files.opened();
  figures.uncleanable = logs->uncleanable();
  return figures;
}

}  // namespace mq::storage
