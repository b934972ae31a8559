#include "storage/shard_logs.h"

#include <algorithm>

#include <kj/debug.h>

#include "base/check.h"
#include "runtime/cause.h"
#include "runtime/pace.h"
#include "runtime/ticks.h"
#include "storage/compactor.h"
#include "storage/disk_probe.h"
#include "storage/file_names.h"
#include "storage/recovery.h"
#include "storage/scrubber.h"

namespace mq::storage {
namespace {

constexpr size_t kIdleWorkspacesMax = 8;
constexpr size_t kScratchKept = 4_MiB;
constexpr Duration kRefusalReportedFor = 10s;
constexpr Duration kShortageWarningEvery = 10s;

// The catalog knows more about a log that is offline.
std::optional<KeptFolder> keptFolderOf(LogParts& log) {
  if (log.offline()) return std::nullopt;
  return KeptFolder{.id = {log.topic, log.name.partition},
                    .start = log.start.offset(),
                    .mark = log.offsets.current().value_or(StoredOffsets()).mark,
                    .highWatermark = log.offsets.highWatermark(),
                    .compactedEverywhere = log.offsets.compactedEverywhere(),
                    .cleanedTo = log.cleaning.cleanedTo(),
                    .acknowledged = log.durability.durableEnd()};
}

}  // namespace

ShardLogs::ShardLogs(Shard& s, LogDirectory::State& directory, DiskIndex index, AgeClock clock)
    : shard(s),
      scheduler(s.scheduler()),
      disk(index),
      options(directory.options),
      tuning(directory.options.tuning),
      files(s.files(), directory.options.openFilesMax),
      tails(directory.tails),
      syncs(s, directory.options.syncParallel),
      journal(*this, directory.journal, [&s, &directory] { s.post(0, [&directory] { directory.wakeJournal(); }); }),
      wall(clock),
      directory_(directory),
      scrubber_(std::make_unique<Scrubber>(*this)),
      compactor_(std::make_unique<Compactor>(*this)),
      tasks_(s.log(), "log-shard-task-failed") {
  // In order before every open(), which goes the same way.
  shard.post(0, [this, &directory] {
    directory.join(*this);
    const DiskShortage shortage = directory.shortage;
    directory.shard.post(shard.index(), [this, shortage, offline = directory.offline, tuning = directory.tuning] {
      this->shortage = shortage;
      tune(tuning);
      if (offline) goOffline(*offline);
    });
  });
  tasks_.add(storeMarksRegularly());
  tasks_.add(syncPageCacheRegularly());
  tasks_.add(enforceRetentionRegularly());
  tasks_.add(expireProducersRegularly());
}

ShardLogs::~ShardLogs() { dropLogs(); }

void ShardLogs::dropLogs() {
  scrubber_ = nullptr;
  compactor_ = nullptr;  // it may be using a log that a removal among the tasks owns
  tasks_.cancelAll();
  turnEnd_.cancel();
  logs.clear();
  displaced_.clear();
}

// --- opening and removing

kj::Promise<Result<Log*>> ShardLogs::open(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                          RemovalOf removalOf) {
  auto paf = kj::newPromiseAndFulfiller<Result<Log*>>();
  auto& answer = *paf.fulfiller;
  auto checkAndFail = [this](kj::Exception&& reason) -> kj::Promise<void> {
    if (isNoSpace(reason)) return kj::mv(reason);
    return checkDisk().then([reason = kj::mv(reason)]() mutable { return kj::Promise<void>(kj::mv(reason)); });
  };
  kj::Promise<void> opening = openNow(name, topic, settings, std::move(removalOf), answer).catch_(kj::mv(checkAndFail));
  if (disk != kHomeDisk) opening = failureSignal.unlessRaised(kj::mv(opening));
  tasks_.add(opening
                 .catch_([this, &answer, name, topic, settings](kj::Exception&& reason) {
                   if (!answer.isWaiting()) return;
                   if (isAway()) return answer.fulfill(Result<Log*>(addLog(name, topic, settings, {})));
                   if (isNoSpace(reason)) refusedForSpace(0);
                   answer.fulfill(Result<Log*>(Failure(Error::kafkaStorageError, describe(reason))));
                 })
                 .attach(kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

bool ShardLogs::mayDeleteSegment() {
  constexpr size_t kSegmentsMax = 64;
  constexpr Duration kTimeMax = 50ms;  // a rename may have to read the file's inode
  if (++deletions_ == 1) {
    deletingSince_ = shard.now();
    tasks_.add(shard.after(1ms).then([this] { deletions_ = 0; }));
  }
  return deletions_ <= kSegmentsMax && shard.now() - deletingSince_ < kTimeMax;
}

void ShardLogs::cancelOpen(TopicPartition name, TopicId topic) {
  shard.post(0, [&directory = directory_, name = std::move(name), topic] { directory.cancelOpen(name, topic); });
}

Co<void> ShardLogs::openNow(TopicPartition name, TopicId topic, config::TopicSettings settings, RemovalOf removalOf,
                            kj::PromiseFulfiller<Result<Log*>>& answer) {
  if (auto at = logs.find(name); at != logs.end() && at->second->topic() == topic) {
    answer.fulfill(Result<Log*>(at->second.get()));
    co_return;
  }
  ++openings_;
  KJ_DEFER(--openings_);
  OpenTicket ticket = co_await shard.call(
      0, [&directory = directory_, name, topic, removalOf] { return directory.prepareOpen(name, topic, removalOf); });
  if (ticket.cancelled) {
    answer.fulfill(Result<Log*>(failure(Error::notLeaderOrFollower, "{} was removed from this node", name)));
    co_return;
  }
  auto requireOnline = [this] {
    if (offline) throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(offline->c_str()));
  };
  requireOnline();
  RecoveredLog recovered;
  recovered.start = recovered.end = ticket.start;
  recovered.isNew = ticket.isNew;
  if (ticket.files) {
    const std::string directory = options.path + "/" + fmt::format("{}", name);
    RecoverySettings how{.topic = topic,
                         .clean = ticket.clean,
                         .readsDisk = settings.durability == config::Durability::fsync ||
                                      settings.flushMessages != config::TopicSettings::kUnlimited,
                         .replayed = ticket.replayed,
                         .mark = ticket.offsets.mark,
                         .start = ticket.start,
                         .indexIntervalBytes = static_cast<uint32_t>(settings.indexIntervalBytes),
                         .now = wall.now()};
    try {
      recovered =
          co_await runRetrying(Pool::background, [&system = shard.files(), directory, how, inspected = ticket.inspected,
                                                  keptMs = tuning.producerExpiration / 1ms] {
            RecoveredLog log = inspected ? *inspected : recoverLog(system, directory, how);
            log.producers.expire(how.now, keptMs);
            return log;
          });
    } catch (...) {
      const kj::Exception reason = caughtException();
      if (isShortage(reason)) throw kj::cp(reason);
      if (causeOf(reason) == Cause::failedSync) diskFailed("recovering " + directory, reason);
      recovered = {};
      recovered.start = recovered.end = ticket.start;
      recovered.exists = true;
      recovered.damage = describe(reason);
    }
    if (ticket.listed && !recovered.exists) {
      recovered.damage = fmt::format("{} is missing, but its partition is in the list of partitions", directory);
    }
    if (recovered.damage) {
      co_await checkDisk();
      requireOnline();
    }
    recovered.listed = ticket.listed;
    // The journal may have acknowledged these records. Until the log is listed, its high watermark would hide them.
    if (!recovered.listed && !recovered.damage && recovered.start == ticket.start && recovered.end > ticket.start) {
      auto syncNames = [&system = shard.files(), directory, root = options.path] {
        const std::string metadata = directory + "/" + std::string(kPartitionMetadataFile);
        if (system.exists(metadata)) system.open(metadata, OpenMode::read)->sync();
        system.syncDirectory(directory);
        system.syncDirectory(root);
      };
      try {
        co_await runRetrying(Pool::sync, std::move(syncNames));
        recovered.isAdopted = true;
        co_await list(name, topic);
        recovered.listed = true;
      } catch (const kj::Exception& reason) {
        if (!isNoSpace(reason)) diskFailed("listing " + directory, reason);  // without space, the log tries again
      }
    }
    recovered.cleanedTo = ticket.cleanedTo;
    // What is appended from now on must not be taken for clean.
    if (ticket.cleanedTo > recovered.end && !recovered.damage) co_await storeCleaned(name, recovered.start);
    for (const std::string& note : recovered.notes) shard.log().warning("recovery", "{}", note);
    if (recovered.damage) shard.log().error("log-damaged", "{} stays offline: {}", name, *recovered.damage);
    figures.recoveredLogs += recovered.wasClean ? 0 : 1;
    figures.cutBytes += recovered.cutBytes;
    figures.scannedBytes += recovered.scannedBytes;
    recovered.stored = ticket.offsets;
    // A crash took the end of the log. Other records will get these offsets, and must not pass for committed ones.
    if (recovered.stored.highWatermark > recovered.end && !recovered.damage) {
      recovered.stored.highWatermark = recovered.end;
      const std::vector<MovedOffsets> lowered(1, MovedOffsets{name, topic, recovered.stored});
      co_await shard.call(0, [&directory = directory_, lowered] { return directory.storeOffsets(lowered); });
    }
  }
  answer.fulfill(Result<Log*>(addLog(name, topic, std::move(settings), std::move(recovered))));
}

Log* ShardLogs::addLog(const TopicPartition& name, const TopicId& topic, config::TopicSettings settings,
                       RecoveredLog recovered) {
  auto log =
      std::make_unique<Log>(std::make_unique<LogParts>(*this, name, topic, std::move(settings), std::move(recovered)));
  if (offline) log->parts().goOffline(*offline);
  return hold(std::move(log));
}

// An offline directory no longer keeps two topics of one name apart, and the older log may still be in use.
Log* ShardLogs::hold(std::unique_ptr<Log> log) {
  std::unique_ptr<Log>& place = logs[log->name()];
  if (place != nullptr) displaced_.push_back(std::move(place));
  place = std::move(log);
  return place.get();
}

std::unique_ptr<Log> ShardLogs::take(const TopicPartition& name) {
  touched_.erase(name);
  compactedLogs.erase(name);
  rolledLogs.erase(name);
  return std::move(logs.extract(name).mapped());
}

void ShardLogs::handOver(LogParts& log, ShardLogs& target) {
  if (std::erase(toFlush_, &log) > 0) target.flushAtEndOfTurn(log);
  target.hold(take(log.name));
  log.moveTo(target);
}

kj::Promise<void> ShardLogs::remove(TopicPartition name, TopicId topic, Removal how) {
  return detached(tasks_, removeNow(std::move(name), topic, how));
}

kj::Promise<Result<Offset>> ShardLogs::trimDamaged(TopicPartition name, TopicId topic, Offset start) {
  return shard.call(
      0, [&directory = directory_, name, topic, start] { return directory.trimDamaged(name, topic, start); });
}

kj::Promise<void> ShardLogs::forget(TopicPartition name, TopicId topic) {
  return detached(tasks_, forgetNow(std::move(name), topic));
}

Co<void> ShardLogs::forgetNow(TopicPartition name, TopicId topic) {
  auto at = logs.find(name);
  if (at != logs.end() && at->second->topic() == topic) {
    const std::unique_ptr<Log> log = take(name);
    co_await log->parts().abandon();
  }
}

Co<void> ShardLogs::removeNow(TopicPartition name, TopicId topic, Removal how) {
  ++removals_;
  KJ_DEFER(--removals_; endedJobs.notify());
  std::optional<KeptFolder> folder;
  if (auto at = logs.find(name); how == Removal::kept && at != logs.end() && at->second->topic() == topic)
    folder = keptFolderOf(at->second->parts());
  co_await forgetNow(name, topic);
  co_await shard.call(0, [&directory = directory_, name, topic, how, folder] {
    return directory.removePartition(name, topic, how, folder);
  });
}

kj::Promise<void> ShardLogs::close() { return closeNow(); }

Co<void> ShardLogs::closeNow() {
  closingSince_ = shard.now();
  scrubber_->stop();
  co_await compactor_->stop();
  auto closing = kj::heapArrayBuilder<kj::Promise<void>>(logs.size());
  for (auto& [name, log] : logs) closing.add(log->parts().close());
  co_await kj::joinPromises(closing.finish());
  const bool isSynced = co_await journal.syncLogs(true);  // also the logs that are being removed
  // An unfinished removal makes the stop unclean. Without disk space it may never finish.
  const Instant deadline = shard.now() + kShortageStopLimit;
  while (removals_ > 0 && isSynced && shard.now() < deadline)
    co_await endedJobs.wait().exclusiveJoin(shard.after(deadline - shard.now()));
  tasks_.cancelAll();
  turnEnd_.cancel();
  for (auto& [name, log] : logs) touch(log->parts());
  auto moved = takeMovedOffsets();
  if (!offline && !moved.empty()) {
    co_await shard.call(0, [&directory = directory_, moved = std::move(moved)] { directory.noteOffsets(moved); });
  }
  std::vector<TopicPartition> closed;
  for (const auto& [name, log] : logs) closed.push_back(name);
  co_await shard.call(0, [&directory = directory_, index = shard.index(), closed = std::move(closed),
                          isSynced]() mutable { return directory.leave(index, std::move(closed), isSynced); });
  // The logs, closed, stay for those who still observe them; they go with this.
}

// --- the directory on shard 0

kj::Promise<void> ShardLogs::list(TopicPartition name, TopicId topic) {
  return shard.call(0, [&directory = directory_, name, topic] { return directory.list(name, topic); });
}

kj::Promise<void> ShardLogs::storeStart(TopicPartition name, Offset start) {
  return shard.call(0, [&directory = directory_, name, start] { return directory.storeStart(name, start); });
}

kj::Promise<void> ShardLogs::storeOffsets(LogParts& log) {
  const std::optional<StoredOffsets> offsets = log.offsets.take();
  if (!offsets) return kj::READY_NOW;
  return shard.call(0, [&directory = directory_, moved = MovedOffsets{log.name, log.topic, *offsets}] {
    return directory.storeOffsets({moved});
  });
}

kj::Promise<void> ShardLogs::storeCleaned(TopicPartition name, Offset cleanedTo) {
  return shard.call(0, [&directory = directory_, name, cleanedTo] { return directory.storeCleaned(name, cleanedTo); });
}

void ShardLogs::tellDirty(uint32_t percent) {
  if (std::exchange(dirtyPercent_, percent) == percent) return;
  shard.post(0,
             [&directory = directory_, index = shard.index(), percent] { directory.dirtyPercents[index] = percent; });
}

void ShardLogs::suspect(const TopicPartition& name, Offset offset) { scrubber_->suspect(name, offset, false); }
void ShardLogs::suspectSegment(const TopicPartition& name, Offset base) { scrubber_->suspect(name, base, true); }

size_t ShardLogs::uncleanable() const { return compactor_->uncleanable(); }

void ShardLogs::tellCleaned() {
  shard.post(0, [&directory = directory_] { directory.lastClean = directory.shard.wallNow(); });
}

void ShardLogs::touch(LogParts& log) {
  if (!log.isRemoved() && !std::exchange(log.isTouched, true)) touched_[log.name] = &log;
}

// A log stays touched while it has unsynced data, for syncTouched().
std::vector<MovedOffsets> ShardLogs::takeMovedOffsets() {
  std::vector<MovedOffsets> moved;
  for (auto at = touched_.begin(); at != touched_.end();) {
    LogParts& log = *at->second;
    if (auto offsets = log.offsets.takeMoved()) moved.push_back({log.name, log.topic, *offsets});
    log.isTouched = log.durability.hasUnsynced();
    at = log.isTouched ? std::next(at) : touched_.erase(at);
  }
  return moved;
}

void ShardLogs::syncTouched(bool isUrgent) {
  for (auto& [name, log] : touched_) {
    if (log->journal.hasUnsynced() && !isUrgent) continue;  // the next checkpoint syncs it
    if (!log->durability.hasUnsynced() || log->unusable()) continue;
    isUrgent ? log->durability.requestSync() : log->durability.requestSyncLater();
  }
}

void ShardLogs::refusedForSpace(uint64_t appends) {
  figures.refusedForSpace += appends;
  lastRefusal_ = shard.now();
  if (!isKeeping || shortage != DiskShortage::none) return;
  std::ignore = checkSpace(0);  // another program may have filled the disk
  if (appends == 0) return;
  shard.post(0, [&directory = directory_] {  // or a quota is used up, which no measurement shows
    if (directory.evict) directory.tasks.add(directory.evict(kUnknownShortfall).ignoreResult());
  });
}

bool ShardLogs::takeRoom(uint64_t bytes) {
  const uint64_t judgement = directory_.judgements.load(std::memory_order_acquire);
  if (std::exchange(judgement_, judgement) != judgement) takenBytes_ = 0;
  if (isKeeping && shortage == DiskShortage::none &&
      takenBytes_ + bytes > directory_.appendShare.load(std::memory_order_relaxed)) {
    if (bytes > checkedBytes_) return false;
    checkedBytes_ = 0;
  }
  takenBytes_ += bytes;
  return true;
}

kj::Promise<void> ShardLogs::checkSpace(uint64_t wanted) {
  if (!std::exchange(isCheckingSpace_, true)) tasks_.add(checkSpaceNow(wanted));
  return spaceChecked_.wait();
}

Co<void> ShardLogs::checkSpaceNow(uint64_t wanted) {
  try {
    co_await shard.call(
        0, [&directory = directory_, wanted] { return detached<void>(directory.tasks, directory.checkSpace(wanted)); });
  } catch (const kj::Exception& reason) {  // the periodic check reports it
    shard.log().debug("disk-space", "{}", describe(reason));
  }
  isCheckingSpace_ = false;
  checkedBytes_ = wanted;
  spaceChecked_.notify();
}

bool ShardLogs::refusesWrites() const {
  return shortage != DiskShortage::none || (lastRefusal_ && shard.now() - *lastRefusal_ < kRefusalReportedFor);
}

std::vector<std::string> ShardLogs::setAside() const {
  return shard.index() == 0 ? directory_.setAside : std::vector<std::string>();
}

void ShardLogs::noteShortage(const kj::Exception& reason) {
  const Instant now = shard.now();
  if (now >= nextShortageWarning_) {
    nextShortageWarning_ = now + kShortageWarningEvery;
    shard.log().warning("descriptors-exhausted",
                        "{}. No data is lost, and the operation is retried. Raise the open file limit if this persists",
                        describe(reason));
  }
  if (now < nextShortageRelief_) return;
  nextShortageRelief_ = now + kShortagePause;
  files.closeIdle();
  syncTouched(true);  // a written file stays open until its sync
}

bool ShardLogs::mayRetry(const kj::Exception& reason) {
  if (!isShortage(reason) || offline) return false;
  noteShortage(reason);
  return !closingSince_ || shard.now() - *closingSince_ < kShortageStopLimit;
}

void ShardLogs::markMoved() {
  bytesSinceMarks_ = 0;
  if (std::exchange(marksSoon_, true)) return;
  tasks_.add(kj::evalLast([this] {
    marksSoon_ = false;
    auto moved = takeMovedOffsets();
    if (moved.empty() || offline) return;
    shard.post(0, [&directory = directory_, moved = std::move(moved)] { directory.noteOffsets(moved); });
  }));
}

void ShardLogs::wrote(uint64_t bytes) {
  constexpr uint64_t kBytesBetweenMarks = 256_MiB;
  if ((bytesSinceMarks_ += bytes) >= kBytesBetweenMarks) markMoved();
}

Co<void> ShardLogs::storeMarksRegularly() {
  while (true) {
    co_await shard.after(std::max(options.markInterval, kIntervalMin));
    markMoved();
  }
}

Co<void> ShardLogs::syncPageCacheRegularly() {
  while (true) {
    co_await shard.after(options.pageCacheSyncInterval);
    syncTouched(false);
  }
}

Co<void> ShardLogs::enforceRetentionRegularly() {
  constexpr int64_t kClockStepToldMs = 60'000;
  int64_t toldStepMs = 0;
  while (true) {
    co_await shard.after(std::max(options.retentionInterval, kIntervalMin));
    if (shard.index() == 0 && std::abs(wall.stepMs() - toldStepMs) > kClockStepToldMs) {
      toldStepMs = wall.stepMs();
      shard.log().warning("clock-stepped",
                          "the clock has moved by {} s since the start. Retention may keep records that much longer "
                          "until the next start",
                          toldStepMs / 1000);
    }
    for (auto& [name, log] : logs) log->enforceRetention();
  }
}

Co<void> ShardLogs::expireProducersRegularly() {
  constexpr Duration kMemoryCheckedEvery = 1s, kTightInterval = 1min;
  const Duration interval = std::max(options.producerCheckInterval, kIntervalMin);
  for (Instant checkedAt = shard.now();;) {
    co_await nextTick(shard, std::min(interval, kMemoryCheckedEvery));
    const bool isTight = options.producerMemory->needsForgetting();
    const bool isDue = shard.now() - checkedAt >= (isTight ? std::min(interval, kTightInterval) : interval);
    if (isDue) checkedAt = shard.now();
    if (isDue || isTight) co_await expireProducers(isDue);
  }
}

// While memory is tight, a log keeps only the producers that may still retry. They could not do that while the broker
// was down, so after a start they stay for a while if they fit. A forgotten transactional producer stays fenced,
// because its next batch needs its coordinator's consent.
Co<void> ShardLogs::expireProducers(bool ofAllLogs) {
  const ClientMemory& memory = *options.producerMemory;
  const bool hasJustStarted = shard.now() - openedAt_ < ProducerState::kRecentMs * 1ms;
  const bool isTight = hasJustStarted ? memory.isExceeded() : memory.needsForgetting();
  // A silent producer may be retrying through a long outage. That risk is not worth a few bytes.
  const size_t producersMin = memory.isExceeded() && memory.hasManySilent() ? 0 : 100;
  Pace pace(shard);
  for (auto at = logs.begin(); at != logs.end();) {
    LogParts& parts = (at++)->second->parts();
    const bool forgets = isTight && parts.appender.producers().size() >= producersMin;
    if (!ofAllLogs && !(forgets && parts.appender.hasSilentProducers())) continue;
    if (parts.unusable() || !parts.locks.admits(LogOp::append)) continue;
    parts.appender.expireProducers(
        std::min<int64_t>(tuning.producerExpiration / 1ms, forgets ? ProducerState::kRecentMs : INT64_MAX));
    if (at == logs.end() || !pace.isDue()) continue;
    const TopicPartition next = at->first;
    co_await pace.pause();
    at = logs.lower_bound(next);
  }
}

void ShardLogs::tune(const Tuning& now) {
  bool rate = tuning.scrubBytesPerSecond != now.scrubBytesPerSecond;
  const bool expiresSooner = now.producerExpiration < tuning.producerExpiration;
  tuning = now;
  if (expiresSooner) tasks_.add(expireProducers(true));
  compactor_->tuned();
  if (rate) scrubber_->restart();
}

void ShardLogs::setShortage(DiskShortage now) {
  if (std::exchange(shortage, now) != DiskShortage::none || closingSince_) return;
  for (auto& [name, log] : logs) log->enforceRetention();  // without waiting for its interval
}

kj::Promise<void> ShardLogs::trim(uint64_t wanted) { return detached(tasks_, trimNow(wanted)); }

Co<void> ShardLogs::trimNow(uint64_t wanted) {
  uint64_t freed = 0;
  while (freed < wanted) {
    // The least recently written first, whatever partition it is of.
    Log* oldest = nullptr;
    std::optional<LogStart::Trimmable> found;
    for (auto& [name, log] : logs) {
      auto candidate = log->parts().start.trimmable();
      if (candidate && (!found || candidate->lastAppend < found->lastAppend)) {
        found = candidate;
        oldest = log.get();
      }
    }
    if (oldest == nullptr) break;
    shard.log().warning(
        "disk-trim", "{}: the disk is full, so {} bytes up to offset {} are deleted before their retention time ends",
        oldest->name(), found->bytes, found->end);
    if (!co_await oldest->parts().start.trimTo(found->end)) break;
    freed += found->bytes;
    figures.trimmedBytes += found->bytes;
  }
  while (unlinking > 0) co_await endedJobs.wait();
}

void ShardLogs::endUnlinking(size_t jobs) {
  unlinking -= jobs;
  endedJobs.notify();
}

void ShardLogs::diskFailed(const std::string& what, const kj::Exception& reason) {
  if (offline || causeOf(reason) == Cause::foreignDirectory) return;
  std::string text = fmt::format("log directory {} is offline: {}: {}", options.path, what, describe(reason));
  shard.log().error("directory-offline", "{}", text);
  goOffline(text);
  shard.post(0, [&directory = directory_, text] { directory.goOffline(text); });
}

Co<void> ShardLogs::checkDisk() {
  if (offline) co_return;
  auto check = [&system = shard.files(), path = options.path] {
    if (!IdentityFile(system, path).exists()) throw KJ_EXCEPTION(FAILED, "they have disappeared; is the disk mounted?");
    probeDirectory(system, path);
  };
  try {
    co_await runRetrying(Pool::sync, std::move(check));
  } catch (const kj::Exception& reason) {
    diskFailed("checking its files", reason);
  }
}

void ShardLogs::goOffline(const std::string& reason) {
  if (offline) return;
  offline = reason;
  for (auto& [name, log] : logs) log->parts().goOffline(reason);
  if (compactor_) compactor_->giveUpTurn();
  failureSignal.raise(reason);
  journal.noteLogChanged();
  if (!isAway()) return;
  tasks_.add(kj::evalLater([this] {
    scrubber_->stop();
    for (auto& [name, log] : logs) log->parts().closeFiles();
  }));
}

// --- end of turn

void ShardLogs::flushAtEndOfTurn(LogParts& log) {
  toFlush_.push_back(&log);
  turnEnd_.request();
}

void ShardLogs::endTurn() {
  flushing_.clear();
  flushing_.swap(toFlush_);
  for (LogParts* log : flushing_) log->appender.endTurn();
}

void ShardLogs::forget(LogParts& log) {
  std::erase(toFlush_, &log);
  if (auto at = touched_.find(log.name); at != touched_.end() && at->second == &log) touched_.erase(at);
}

std::unique_ptr<record::Workspace> ShardLogs::takeWorkspace() {
  if (idle_.empty()) return std::make_unique<record::Workspace>();
  auto workspace = std::move(idle_.back());
  idle_.pop_back();
  return workspace;
}

void ShardLogs::giveBack(std::unique_ptr<record::Workspace> used) {
  used->plain.releaseAbove(kScratchKept);
  if (idle_.size() < kIdleWorkspacesMax) idle_.push_back(std::move(used));
}

}  // namespace mq::storage
