#include "storage/log_start.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/saturating.h"
#include "storage/directory_files.h"
#include "storage/erasure.h"
#include "storage/file_names.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

// Only below a stored start: a crash that brings records back must bring their epochs back too.
void dropEpochsBelow(LogParts& log, Offset start) {
  // A consumer at the local start of a tiered log asks for the epoch of the record before it.
  if (log.settings().remoteStorage) start = start - 1;
  if (!log.appender.epochs().truncateFromStart(start)) return;
  log.derived.noteEpochsChanged();
  // A truncation may write the same file, and starts the work when it ends.
  if (!log.locks.has(LogOp::truncate)) log.derived.startWork();
}

}  // namespace

DeletionRun retentionRunOf(std::span<const SegmentInfo> segments, RetentionRules rules, Offset start) {
  const SegmentInfo& newest = *std::ranges::find(segments, start, &SegmentInfo::end);
  rules.bytes = -1;
  const bool isByTime = decideRetention(segments, rules).start >= start;
  return {.at = rules.now,
          .reason = isByTime ? DeletionRun::Reason::time : DeletionRun::Reason::size,
          .first = rules.start,
          .end = start,
          .maxTimestamp = newest.maxTimestamp,
          .lastAppend = newest.lastAppend};
}

// Under LogAppendTime the timestamps come from the leader's wall clock, which may have been behind.
std::vector<SegmentInfo> agedSegments(const LogParts& log) {
  std::vector<SegmentInfo> segments = log.segments.describe();
  if (log.settings().timestampType == config::TimestampType::logAppendTime)
    for (SegmentInfo& segment : segments) segment.ageFrom = segment.lastAppend;
  return segments;
}

kj::Promise<Result<Offset>> LogStart::deleteRecordsTo(Offset offset) {
  log_.appender.flush();
  if (auto failure = log_.unusable()) return Result<Offset>(std::move(*failure));
  if (offset > log_.appender.end() || offset.value() < 0) {
    return Result<Offset>(failure(Error::offsetOutOfRange, "{} is not in [{}, {}] of {}", offset, start_,
                                  log_.appender.end(), log_.name));
  }
  if (offset <= storedStart_) return Result<Offset>(storedStart_);  // a crash may still undo a later one
  auto paf = kj::newPromiseAndFulfiller<Result<Offset>>();
  if (offset > start_) {
    if (offset > hiddenEnd_)
      log_.lastRuns.deletion =
          DeletionRun{.at = log_.home->shard.wallNow(),
                      .reason = trimming_ ? DeletionRun::Reason::fullDisk : DeletionRun::Reason::request,
                      .first = start_,
                      .end = offset};
    advanceStart(offset, kj::mv(paf.fulfiller));
  } else {  // asked again: the first time is not stored yet, or could not be
    storeStart(kj::mv(paf.fulfiller));
  }
  return kj::mv(paf.promise);
}

// The new start is durable before any file goes: a start that a crash forgets would leave a hole where files are gone.
void LogStart::advanceStart(Offset start, Answer answer) {
  MQ_CHECK(start > start_ && start <= log_.appender.end(), start, start_, log_.appender.end());
  start_ = start;
  if (log_.observer != nullptr) {
    log_.tasks.add(kj::evalLater([this, start] {
      if (log_.observer != nullptr) log_.observer->startMoved(start);
    }));
  }
  storeStart(kj::mv(answer));
}

void LogStart::storeStart(Answer answer) {
  if (!log_.durability.isListed()) {  // the directory knows nothing of this log yet: first its files, then its start
    log_.durability.requestSync();
  }
  log_.tasks.add(storeStartNow(start_, kj::mv(answer)));
}

Co<void> LogStart::storeStartNow(Offset start, Answer answer) {
  LogLock lock = log_.locks.request(LogOp::storeStart);
  Result<Offset> stored = start;
  try {
    if (!lock.mayRun() && !co_await lock.whenRunning()) stored = *log_.unusable();
    if (stored && !log_.durability.isListed()) co_await log_.durability.whenDurable(log_.appender.end());
    if (stored) co_await log_.home->storeStart(log_.name, start);
  } catch (const kj::Exception& reason) {
    stored = Failure(Error::kafkaStorageError, describe(reason));
  }
  if (stored) {
    storedStart_ = std::max(storedStart_, start);
    dropEpochsBelow(log_, std::min(start, start_));
    // Otherwise later: Kafka Streams trims all the time.
    if (log_.home->shortage != DiskShortage::none || start <= hiddenEnd_) sealIfDeleted();
    dropSegmentsBelowStart();
  }
  trimming_ = false;
  lock = {};
  if (answer.get() != nullptr) answer->fulfill(std::move(stored));
}

// The active segment is never deleted, so it is sealed once all its records lie below the start.
void LogStart::sealIfDeleted() {
  if (log_.locks.admits(LogOp::append) && start_ >= log_.appender.end()) seal();
}

bool LogStart::isStalled() const {
  return stall_ && stall_->lasts && stall_->highWatermark == log_.offsets.highWatermark();
}

// Appends with acks=1 would keep the segment of the last committed records young.
void LogStart::sealIfStalled() {
  constexpr Duration kStalledAfter = 5s;
  const Offset highWatermark = log_.offsets.highWatermark();
  if (highWatermark >= log_.appender.end()) return stall_.reset();
  const Instant now = log_.home->shard.now();
  if (!stall_ || stall_->highWatermark != highWatermark) stall_ = Stall{highWatermark, now};
  stall_->lasts = now - stall_->since >= kStalledAfter;
  if (stall_->lasts && log_.segments.active().segment->base() < highWatermark) seal();
}

void LogStart::seal() {
  if (const Result<void> rolled = log_.appender.roll(); !rolled && !log_.unusable())
    log_.home->shard.log().warning("roll-failed", "{}: {}", log_.name, rolled.failure().message);
}

// The files alone do not tell the start any more.
void LogStart::storeInsideBatch(Offset base) {
  storedStart_ = base;
  storeStart({});
}

// An empty log is nothing but its start. Were that forgotten, a replica that counts as in sync would come back at an
// earlier offset and, as leader, give offsets out twice. So it is listed even without a record, and lack of space is
// waited out: the wait ends with the log.
Co<std::optional<Failure>> LogStart::storeNewStart() {
  constexpr Duration kPause = 250ms;
  storedStart_ = Offset(0);
  while (!log_.unusable()) {
    try {
      if (!log_.durability.isListed()) {
        log_.appender.makeDirectory();
        if (log_.durability.hasUnsynced()) log_.durability.requestSync();  // the first sync lists it
      }
      while (!log_.durability.isListed() && !log_.unusable()) co_await log_.locks.changed();
      if (log_.unusable()) break;
      co_await log_.home->storeStart(log_.name, start_);
      storedStart_ = start_;
      co_return std::nullopt;
    } catch (...) {
      kj::Exception reason = caughtException();
      if (!isNoSpace(reason)) throw reason;
      if (!isShortage(reason)) {
        log_.home->shard.log().warning("disk-full", "{} waits for disk space to restart its log at offset {}",
                                       log_.name, start_);
      }
    }
    co_await log_.home->shard.after(kPause);
  }
  co_return log_.unusable();
}

Co<std::optional<Failure>> LogStart::lowerTo(Offset start) {
  const Offset before = start_;
  co_await log_.home->storeStart(log_.name, start);
  if (start_ == before) {
    start_ = storedStart_ = start;
    co_return std::nullopt;
  }
  co_await log_.home->storeStart(log_.name, start_);
  co_return failure(Error::invalidRequest, "records of {} were deleted in the meantime", log_.name);
}

// Not before the producer snapshot behind them is safe, else what only they tell of producers would be forgotten;
// unless there is no space for it, since deleting must work on a full disk.
void LogStart::dropSegmentsBelowStart() {
  if (log_.offline() || log_.isRemoved()) return;
  std::vector<std::string> paths;
  const Offset below = std::min(storedStart_, log_.journal.voidEnd());
  const Offset first = log_.segments.empty() ? Offset(0) : log_.segments.begin()->first;
  while (log_.segments.size() > 1 && std::next(log_.segments.begin())->first <= below) {
    Segment& segment = *log_.segments.begin()->second.segment;
    if (!log_.derived.isDiskFull() && log_.derived.isPending(segment.base())) break;
    if (log_.mustWait(LogOp::deleteSegments)) break;
    if (!log_.home->mayDeleteSegment()) {
      log_.tasks.add(log_.home->shard.after(1ms).then([this] {
        if (!log_.isClosing()) dropSegmentsBelowStart();
      }));
      break;
    }
    const LogLock lock = log_.locks.begin(LogOp::deleteSegments);
    const uint64_t bytes = segment.size();
    Offset base = segment.base();
    log_.derived.forget(base);
    log_.home->touch(log_);
    try {
      segment.markDeleted();
    } catch (...) {
      log_.home->diskFailed("deleting " + segment.path(), caughtException());
      return;
    }
    for (std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix}) {
      paths.push_back(filePath(log_.directory, base, suffix) + std::string(kDeletedSuffix));
    }
    if (base.value() > 0) paths.push_back(filePath(log_.directory, base, kSnapshotSuffix));
    log_.segments.erase(base, lock);
    log_.repair.forgetBelow(log_.segments.begin()->first);
    ++log_.home->figures.deletedSegments;
    log_.metrics.deletedBytes.add(bytes);
  }
  if (!paths.empty()) unlinkLater(std::move(paths), first);
}

// After file.delete.delay.ms, or at once where the space is needed. What a stop leaves over, recovery removes.
void LogStart::unlinkLater(std::vector<std::string> paths, Offset first) {
  const bool now =
      first < hiddenEnd_ || trimming_ || log_.home->shortage != DiskShortage::none || log_.copy == CopyState::paused;
  log_.home->unlinking += now;
  auto erasure = kj::newPromiseAndFulfiller<void>();
  const auto entry = unlinks_.emplace(first, kj::mv(erasure.fulfiller));
  log_.tasks.add(log_.home->shard.after(durationOfMs(now ? 0 : log_.settings().fileDeleteDelayMs))
                     .exclusiveJoin(kj::mv(erasure.promise))
                     .then([&shard = log_.home->shard, paths = std::move(paths)]() mutable {
                       return shard.run(Pool::background, [&system = shard.files(), paths = std::move(paths)] {
                         for (const std::string& path : paths) removeUnlessGone(system, path);
                       });
                     })
                     .then([] {},
                           [this, first](kj::Exception&& reason) {
                             // This entry stays, so that no erasure succeeds before a start has removed the files.
                             unlinks_.emplace(first, kj::newPromiseAndFulfiller<void>().fulfiller);
                             if (!log_.isRemoved())
                               log_.home->shard.log().warning("unlink-failed", "{}", describe(reason));
                           })
                     .attach(kj::defer([this, &home = *log_.home, now, entry] {
                       unlinks_.erase(entry);
                       home.endUnlinking(now);
                     })));
}

bool LogStart::eraseBelow(Offset below) {
  if (start_ < below) return false;
  if (!log_.segments.empty()) {
    if (log_.segments.active().segment->base() < below && log_.locks.admits(LogOp::append)) seal();
    const auto oldest = log_.segments.begin();
    if (oldest->second.segment->size() > 0 && log_.segments.endOf(oldest) <= below) return false;
  }
  const auto later = unlinks_.lower_bound(below);
  for (auto at = unlinks_.begin(); at != later; ++at) at->second->fulfill();
  return later == unlinks_.begin();
}

bool eraseBelow(Log& log, Offset below) { return log.parts().start.eraseBelow(below); }

// Neither retention nor a full disk deletes a segment that reaches above this offset.
Offset LogStart::keepFrom() const {
  Offset offset = std::min(log_.offsets.highWatermark(), log_.durability.durableEnd());
  // A tiered log keeps everything until its replica has said what is uploaded.
  const bool hasTierLimit = limits_[static_cast<size_t>(RetentionOwner::tier)].ms.has_value();
  if (log_.settings().remoteStorage && !hasTierLimit) return Offset(0);
  for (const RetentionLimits& limits : limits_) offset = std::min(offset, limits.keepFrom);
  return offset;
}

RetentionRules LogStart::retentionRules() const {
  const auto& [tier, policy] = limits_;
  return {.ms = tier.ms.value_or(policy.ms.value_or(log_.settings().retentionMs)),
          .bytes = tier.bytes.value_or(policy.bytes.value_or(log_.settings().retentionBytes)),
          .now = log_.home->wall.now(),
          .start = start_,
          .keepFrom = keepFrom()};
}

std::vector<SegmentInfo> LogStart::committedSegments() {
  std::vector<SegmentInfo> segments = agedSegments(log_);
  const Offset highWatermark = log_.offsets.highWatermark();
  if (log_.settings().retentionBytes >= 0 && highWatermark < log_.appender.end()) {
    uint64_t above = log_.reads.bytesFrom(highWatermark);
    for (SegmentInfo& segment : std::views::reverse(segments)) {
      if (segment.base >= highWatermark) {
        above -= std::min(above, std::exchange(segment.bytes, 0));
        continue;
      }
      // If bytesFrom() has left the segment out, only one byte of it is known to be committed.
      if (segment.end > highWatermark)
        segment.bytes = above > 0 ? segment.bytes - above : std::min<uint64_t>(segment.bytes, 1);
      break;
    }
  }
  if (isStalled()) endSegmentAt(segments, highWatermark);
  return segments;
}

std::vector<SegmentInfo> committedSegmentsOf(Log& log) { return log.parts().start.committedSegments(); }

void LogStart::enforceRetention() {
  if (log_.unusable() || !log_.locks.admits(LogOp::append) || log_.segments.empty()) return;
  sealIfDeleted();
  sealIfStalled();
  if (!log_.settings().cleanup.deletes) return;
  // For the next check, because bytesFrom() reads no disk.
  if (isStalled() && log_.settings().retentionBytes >= 0)
    log_.tasks.add(log_.reads.prepareRead({log_.offsets.highWatermark(), log_.appender.end()}, 1));
  const std::vector<SegmentInfo> segments = committedSegments();
  const RetentionRules rules = retentionRules();
  auto [start, rollActive] = decideRetention(segments, rules);
  if (start > start_ && rollActive && !log_.appender.roll()) {
    if (log_.unusable()) return;
    start = segments.back().base;  // on a full disk, the sealed segments make room for the roll
  }
  if (start <= start_) {
    // What could not be stored before (the disk was full) still holds up the files below it.
    if (storedStart_ < start_ && !log_.locks.has(LogOp::storeStart)) storeStart({});
    return;
  }
  log_.home->shard.log().info("retention", "{}: log start moves from {} to {}", log_.name, start_, start);
  if (start > hiddenEnd_) log_.lastRuns.deletion = retentionRunOf(segments, rules, start);
  if (!log_.settings().remoteStorage) log_.lastRuns.retentionEnd = start;
  advanceStart(start, {});
}

std::optional<LogStart::Trimmable> LogStart::trimmable() const {
  if (log_.unusable() || !log_.locks.admits(LogOp::append) || trimming_ || log_.segments.size() < 2 ||
      !log_.settings().cleanup.deletes)
    return std::nullopt;
  const HeldSegment& oldest = log_.segments.begin()->second;
  Offset end = log_.segments.endOf(log_.segments.begin());
  if (end <= start_ || end > keepFrom()) return std::nullopt;
  return Trimmable{oldest.lastAppend, oldest.segment->size(), end};
}

kj::Promise<bool> LogStart::trimTo(Offset start) {
  trimming_ = true;
  return deleteRecordsTo(start).then([](Result<Offset>&& moved) { return moved.has_value(); },
                                     [](kj::Exception&&) { return false; });  // removed meanwhile
}

}  // namespace mq::storage
