#include "storage/log_parts.h"

#include "storage/shard_logs.h"

namespace mq::storage {

LogParts::LogParts(ShardLogs& logs, TopicPartition partition, TopicId id, config::TopicSettings settings,
                   RecoveredLog recovered)
    : home(&logs),
      name(std::move(partition)),
      topic(id),
      directory(fmt::format("{}/{}", logs.options.path, name)),
      segments({.files = logs.files,
                .directory = directory,
                .indexIntervalBytes = static_cast<uint32_t>(settings.indexIntervalBytes)},
               recovered),
      appender(*this, recovered),
      tail(*this),
      durability(*this, recovered),
      journal(*this, recovered),
      offsets(*this, recovered),
      derived(*this, recovered),
      start(*this, recovered.start),
      reads(*this),
      cleaning(*this, recovered),
      repair(*this),
      truncation(*this),
      tasks(logs.shard.log(), "log-task-failed"),
      settings_(std::move(settings)),
      offline_(std::move(recovered.damage)) {
  if (segments.size() > 1) home->rolledLogs.insert(name);
  noteSettings();
  if (recovered.exists) home->touch(*this);
  // The files of a log that is not listed yet may go with the name of their directory.
  if (durability.hasUnsynced()) durability.requestSync();
  durability.advanceDurable();
  derived.snapshotIfDue();
  if (!offline_) repair.adopt(recovered);
}

LogParts::~LogParts() noexcept(false) {
  durability.stopSyncs();
  home->forget(*this);
  tasks.cancelAll();
}

void LogParts::setSettings(const config::TopicSettings& settings) {
  if (settings.durability != settings_.durability) {
    appender.flush();
    tail.end();  // under page-cache, a deferred append would count as durable
  }
  settings_ = settings;
  noteSettings();
  segments.context().indexIntervalBytes = static_cast<uint32_t>(settings.indexIntervalBytes);
  if (settings_.durability == config::Durability::fsync && durability.hasUnsynced()) durability.requestSync();
  if (!offline_) durability.advanceDurable();
}

void LogParts::noteSettings() {
  if (settings_.cleanup.compacts && !removed_) {
    home->compactedLogs.insert(name);
  } else {
    home->compactedLogs.erase(name);
  }
}

std::optional<Failure> LogParts::unusable() const {
  if (removed_) return Failure(Error::unknownTopicOrPartition, "the partition is being deleted");
  if (offline_) return Failure(Error::kafkaStorageError, *offline_);
  if (closing_) return Failure(Error::notLeaderOrFollower, "the broker is stopping");
  return std::nullopt;
}

Failure LogParts::ioFailed(const std::string& what, const kj::Exception& reason) {
  if (isShortage(reason)) {
    home->noteShortage(reason);
  } else if (isNoSpace(reason)) {
    home->refusedForSpace(1);
  } else {
    home->diskFailed(what, reason);
  }
  return Failure(Error::kafkaStorageError, describe(reason));
}

void LogParts::goOffline(const std::string& reason) {
  if (offline_) return;
  offline_ = reason;
  locks.endWaits();
  home->journal.noteLogChanged();
  appender.flush();  // refuses
  if (!appender.isIdle()) tasks.add(kj::evalLater([this] { appender.pump(); }));
  durability.dropWaiters(Offset(-1),
                         kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(reason.c_str())));
  if (observer != nullptr) {
    tasks.add(kj::evalLater([this] {
      if (observer != nullptr) observer->wentOffline(*offline_);
    }));
  }
}

void LogParts::closeFiles() {
  durability.dropFiles();
  for (auto& [base, held] : segments) held.segment->dropFiles();
}

void LogParts::moveTo(ShardLogs& target) {
  durability.stopSyncs();
  closeFiles();
  home->journal.forget(journal);
  home = &target;
  directory = fmt::format("{}/{}", target.options.path, name);
  segments.context().files = target.files;
  segments.context().directory = directory;
  journal.changeJournal();
  if (segments.size() > 1) target.rolledLogs.insert(name);
  noteSettings();
  isTouched = false;
  target.touch(*this);
  if (target.offline) goOffline(*target.offline);
}

bool LogParts::mustWait(LogOp op, OffsetRange range) {
  if (locks.conflict(op, range) != Conflict::waits) return false;
  retryLater(op);
  return true;
}

void LogParts::retryLater(LogOp op) {
  if (std::exchange(retries_, retries_ | LogLocks::bitOf(op)) != 0) return;
  tasks.add(locks.changed().then([this] {
    const uint32_t due = std::exchange(retries_, 0);
    if ((due & LogLocks::bitOf(LogOp::append)) != 0) appender.pump();
    if ((due & LogLocks::bitOf(LogOp::deleteSegments)) != 0) start.dropSegmentsBelowStart();
    if ((due & LogLocks::bitOf(LogOp::checkIndexes)) != 0 && observer != nullptr) observer->readable();
  }));
}

void LogParts::placeIfNeeded() {
  if (!isPlaced && !locks.refuses(LogOp::switchDisk)) home->place(*this);
}

void LogParts::beginClosing() {
  appender.flush();
  if (!closeLock_) closeLock_ = locks.request(LogOp::close);
  locks.endWaits();
  appender.pump();  // refuses
}

Co<void> LogParts::close() {
  closing_ = true;
  beginClosing();
  appender.announce();
  co_await durability.syncAll();
  co_await closeLock_.whenRunning();
  tail.end();
  co_await derived.writeFinalState();
  co_await closeLock_.whenRunning();
}

Co<void> LogParts::abandon() {
  removed_ = true;
  beginClosing();
  durability.dropWaiters(Offset(-1), kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                                                   kj::str("the partition is being deleted")));
  // The same topic id may come back under this name, and must not get these entries.
  co_await journal.releaseAll();
  durability.stopSyncs();
  co_await closeLock_.whenRunning();
  for (auto& [base, held] : segments) held.segment->close();
}

}  // namespace mq::storage
