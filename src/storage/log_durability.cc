#include "storage/log_durability.h"

#include <algorithm>

#include "base/saturating.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {
constexpr Duration kListAgainAfter = 1s;
constexpr uint64_t kColdStepsAhead = 8;
}  // namespace

LogDurability::LogDurability(LogParts& log, const RecoveredLog& recovered)
    : log_(log),
      syncedEnd_(recovered.end),
      durableEnd_(recovered.start),
      newDirectory_(recovered.exists && !recovered.listed),
      newNames_(newDirectory_),
      listed_(recovered.listed) {}

bool LogDurability::hasUnsynced() const { return syncedEnd_ < log_.appender.end() || newNames_ || !newFiles_.empty(); }

void LogDurability::noteDirectory() { newDirectory_ = newNames_ = true; }

// A power cut could bring the partial write back, and recovery would end the log there. So the next acknowledgement
// waits for a sync of this segment, and so does a stop.
void LogDurability::noteTakenBack(const FileRef& segment) {
  log_.journal.bypassUntilSynced();
  if (std::ranges::count(newFiles_, segment) == 0) noteFile(segment);
  log_.home->touch(log_);
}

void LogDurability::wrote(const SegmentWrite& write) {
  // One sync gets a log listed; more of them would keep the disk from the list.
  const bool isUnknown = !(listed_ || listing_ || syncing_);
  dirty_.add(write.segment, write.position, write.bytes);
  KJ_DEFER(updateBacklog());
  switch (log_.journal.take(write)) {
    case DurableBy::journal:
      if (isUnknown) requestSyncLater();
      return;
    case DurableBy::sync: return requestSync();
    case DurableBy::pacedSync:
      log_.journal.bypassUntilSynced();  // an acknowledgement may wait for the next append
      return requestSyncLater();
    case DurableBy::pageCache:
      unsyncedRecords_ += write.records;
      if (unsyncedRecords_ < log_.settings().flushMessages) return isUnknown ? requestSync() : armFlushTimer();
      held_ = OffsetRange{held_ ? held_->first : write.offsets.first, write.offsets.end};
      return requestSync();
  }
}

// Under page-cache the kernel slows the writer, as it does for Kafka. So such a log has no part in the backlog.
void LogDurability::updateBacklog() {
  // Logs that grow alike must not all be due at once.
  const uint64_t from = log_.home->scheduler.stepBytes() * (160 + log_.journal.key() * 157 % 192) / 256;
  const bool isDue = dirty_.bytes() >= from && !log_.unusable();
  setBacklog(isDue && log_.settings().durability == config::Durability::fsync ? dirty_.bytes() : 0);
  if (isDue) log_.home->syncs.requestWriteBack(*this);
}

void LogDurability::setBacklog(uint64_t bytes) {
  if (bytes != backlog_) log_.home->scheduler.addBacklog(static_cast<int64_t>(bytes - std::exchange(backlog_, bytes)));
}

bool LogDurability::admitsAppends() {
  if (backlog_ == 0 || isInternal()) return true;
  updateBacklog();
  if (isCold() && backlog_ >= kColdStepsAhead * log_.home->scheduler.stepBytes()) return false;
  return backlog_ == 0 || !log_.home->scheduler.isBacklogFull();
}

std::optional<DirtyRange> LogDurability::takeDirty(uint64_t bytesMax) {
  if (log_.offline() || !log_.locks.admits(LogOp::append)) return std::nullopt;  // whoever holds it back syncs
  std::optional<DirtyRange> range = dirty_.take(log_.segments, bytesMax);
  if (range) syncing_ = log_.locks.begin(LogOp::sync);
  updateBacklog();
  log_.locks.notify();
  return range;
}

void LogDurability::wroteBack() { syncing_ = {}; }

bool LogDurability::isCold() const { return log_.appender.isCold(); }

bool LogDurability::isInternal() const { return log_.name.topic.starts_with("__"); }

void LogDurability::requestSync() { log_.home->syncs.request(*this); }

void LogDurability::requestSyncLater() { log_.home->syncs.requestLater(*this); }

void LogDurability::stopSyncs() {
  log_.home->syncs.forget(*this);
  setBacklog(0);
  syncing_ = {};
}

// Of the segments, and in taken_ how far.
std::vector<FileRef> LogDurability::unsyncedFiles() {
  std::vector<FileRef> files;
  taken_.clear();
  for (auto at = log_.segments.end(); at != log_.segments.begin();) {
    Segment& segment = *(--at)->second.segment;
    FileRef file = segment.syncFile();
    if (file == nullptr && segment.size() > 0) break;  // so the older ones are synced as well
    if (file == nullptr) continue;
    files.push_back(std::move(file));
    taken_.push_back({segment.base(), segment.size()});
  }
  return files;
}

Unsynced LogDurability::takeUnsynced() {
  Unsynced unsynced;
  syncing_ = log_.locks.begin(LogOp::sync);
  unsynced.files = unsyncedFiles();
  unsynced.dirty = dirty_.takeAll(log_.segments);
  setBacklog(0);
  for (FileRef& file : std::exchange(newFiles_, {})) unsynced.files.push_back(std::move(file));
  if (std::exchange(newNames_, false)) unsynced.directories.push_back(log_.directory);
  if (std::exchange(newDirectory_, false)) unsynced.directories.push_back(log_.home->options.path);
  takenEnd_ = log_.appender.end();
  takenStable_ = log_.offsets.lastStable(log_.offsets.highWatermark());
  unsyncedRecords_ = 0;
  log_.journal.beginSync();
  return unsynced;
}

void LogDurability::unpinTaken() {
  for (const Taken& taken : taken_) {
    if (auto at = log_.segments.find(taken.base); at != log_.segments.end()) at->second.segment->synced(taken.size);
  }
  taken_.clear();
}

void LogDurability::synced() {
  syncing_ = {};
  log_.home->touch(log_);
  unpinTaken();
  syncedEnd_ = std::max(syncedEnd_, std::min(takenEnd_, log_.appender.end()));  // the log may have been cut meanwhile
  syncedStable_ = std::min(takenStable_, syncedEnd_);
  if (held_ && syncedEnd_ >= held_->end) held_.reset();
  log_.journal.endSync(syncedEnd_);
  if (log_.isRemoved()) return;
  advanceDurable();
  if (listed_) {
    if (log_.derived.firstPending()) log_.derived.startWork();
    return;
  }
  if (listing_) return;
  listing_ = log_.locks.begin(LogOp::list);
  // A log that began anew before it was listed has no file that begins at 0: without its start it would look damaged.
  auto started =
      !log_.start.isStored() ? log_.home->storeStart(log_.name, log_.start.offset()) : kj::Promise<void>(kj::READY_NOW);
  // Only now: what the list names has files.
  log_.tasks.add(started.then([this] { return log_.home->list(log_.name, log_.topic); })
                     .then(
                         [this] {
                           listed_ = true;
                           log_.home->touch(log_);
                           listing_ = {};
                           advanceDurable();
                         },
                         [this](kj::Exception&& reason) {
                           listing_ = {};
                           dropWaiters(Offset(0), reason);
                           listAgainLater();
                         }));
}

// There was no space for the list. What was appended stays, and its producer may send nothing but the same again, which
// is no reason for another sync.
void LogDurability::listAgainLater() {
  if (log_.offline()) return;
  log_.tasks.add(log_.home->shard.after(kListAgainAfter).then([this] {
    if (!listed_ && !log_.isRemoved() && !log_.offline() && !log_.isClosing()) requestSync();
  }));
}

void LogDurability::syncFailed(const kj::Exception& reason) {
  syncing_ = {};
  if (!isShortage(reason)) return log_.home->diskFailed("syncing " + log_.directory, reason);
  // The files are synced, but a directory could not be opened. No sync has failed, so this may be tried again.
  newNames_ = newDirectory_ = true;
  log_.home->touch(log_);
  log_.tasks.add(log_.home->shard.after(kShortagePause).then([this, reason] {
    if ((log_.isRemoved() && !log_.journal.hasUnsynced()) || log_.offline()) return;
    if (!log_.home->mayRetry(reason))
      return log_.goOffline(describe(reason));  // ends the stop that waits for this sync
    requestSync();
  }));
}

Offset LogDurability::persistentEnd() { return log_.journal.extend(syncedEnd_); }

void LogDurability::advanceDurable() {
  Offset reached = listed_ || log_.journal.coversCreation() ? persistentEnd() : Offset(0);
  if (log_.settings().durability == config::Durability::pageCache) {
    reached = std::max(reached, held_ ? held_->first : log_.appender.end());
  }
  if (reached <= durableEnd_) return;
  durableEnd_ = reached;
  log_.journal.noteCommit();
  while (!waiters_.empty() && waiters_.begin()->first <= durableEnd_) {
    waiters_.begin()->second->fulfill();
    waiters_.erase(waiters_.begin());
  }
  if (log_.observer != nullptr) log_.observer->durable(durableEnd_);
}

kj::Promise<void> LogDurability::whenDurable(Offset end) {
  if (end <= durableEnd_) return kj::READY_NOW;
  if (auto failure = log_.unusable(); failure && !log_.isClosing()) {
    return kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(failure->message.c_str()));
  }
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiters_.emplace(end, kj::mv(paf.fulfiller));
  return kj::mv(paf.promise);
}

// Those that wait for an end above `from`.
void LogDurability::dropWaiters(Offset from, const kj::Exception& reason) {
  for (auto at = waiters_.upper_bound(from); at != waiters_.end(); at = waiters_.erase(at)) {
    at->second->reject(kj::cp(reason));
  }
  if (log_.observer != nullptr) log_.observer->notDurable(from, reason);
}

void LogDurability::armFlushTimer() {
  if (log_.settings().flushMs == config::TopicSettings::kUnlimited || std::exchange(flushTimerArmed_, true)) return;
  log_.tasks.add(log_.home->shard.after(durationOfMs(log_.settings().flushMs)).then([this] {
    flushTimerArmed_ = false;
    if (hasUnsynced()) requestSync();
  }));
}

Co<void> LogDurability::syncAll() {
  if (hasUnsynced() && !log_.segments.empty() && !log_.offline()) requestSync();
  while ((hasUnsynced() || syncing_) && !log_.segments.empty() && !log_.offline() && !log_.isRemoved())
    co_await log_.locks.changed();
}

Co<void> LogDurability::syncTo(Offset end) {
  if (syncedEnd_ < end && hasUnsynced() && !log_.unusable()) requestSync();
  while (syncedEnd_ < end && (hasUnsynced() || syncing_) && !log_.unusable()) co_await log_.locks.changed();
}

void LogDurability::truncateTo(Offset end) {
  dirty_.clear();
  setBacklog(0);
  takenEnd_ = std::min(takenEnd_, end);  // a sync under way does not cover the records that get these offsets next
  syncedEnd_ = std::min(syncedEnd_, end);
  durableEnd_ = std::min(durableEnd_, end);
  held_.reset();
}

void LogDurability::restartAt(Offset offset) {
  dirty_.clear();
  setBacklog(0);
  takenEnd_ = std::min(takenEnd_, offset);
  syncedEnd_ = durableEnd_ = offset;
  held_.reset();
}

void LogDurability::syncedByTruncation() {
  unpinTaken();
  syncedEnd_ = log_.appender.end();
  durableEnd_ = std::min(durableEnd_, syncedEnd_);
}

}  // namespace mq::storage
