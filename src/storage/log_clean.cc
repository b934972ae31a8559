#include "storage/log_clean.h"

#include <algorithm>

#include "base/check.h"
#include "storage/file_names.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

std::optional<WallMs> firstTimestampOf(LogParts& log, HeldSegment& held) {
  if (held.firstTimestamp != kNoTimestamp) return held.firstTimestamp;
  auto first =
      held.segment->read({.offset = held.segment->base(), .upper = held.segment->end(), .bytesMax = 1}, Disk::avoid);
  if (first && first->cold.file)
    log.tasks.add(load(log.home->shard, {first->cold}).ignoreResult());  // for the next look
  if (!first || first->file == nullptr) return std::nullopt;
  uint8_t header[record::Layout::kHeaderBytes];
  if (first->file->read(first->position, header) < sizeof header) return std::nullopt;
  held.firstTimestamp = record::BatchView(Bytes(header)).maxTimestamp();
  if (held.firstTimestamp < WallMs(0)) return std::nullopt;
  return held.firstTimestamp;
}

// The leader of a tiered partition compacts its objects in the store. Records that are not uploaded never get there.
bool isCleanedLocally(const config::TopicSettings& settings) {
  return !settings.remoteStorage || (settings.remoteCopyDisabled && !settings.remoteRecall);
}

// A follower that has no room to copy the log as far as its leader has compacted it.
bool isStuckBelow(const LogParts& log, Offset limit) {
  if (limit == CompactionLimit{}.end || limit <= log.appender.end()) return false;
  return log.home->shortage != DiskShortage::none || log.copy == CopyState::paused;
}

}  // namespace

LogCleaning::LogCleaning(LogParts& log, const RecoveredLog& recovered)
    : log_(log), cleanedTo_(recovered.cleanedTo <= recovered.end ? recovered.cleanedTo : recovered.start) {}

CompactionLimit LogCleaning::done() const {
  return {log_.settings().remoteStorage ? std::max(cleanedTo_, tailCleanedTo_) : cleanedTo_, tombstonesFrom_,
          longKept_};
}

// The active segment is never cleaned, and a quiet one would never be sealed.
void LogCleaning::rollForCompaction() {
  if (log_.unusable() || !log_.settings().cleanup.compacts || log_.segments.empty()) return;
  int64_t ageMax = log_.settings().maxCompactionLagMs;
  // A follower seals what its leader has compacted, whatever its age.
  if (limit_.end <= log_.appender.end() || isStuckBelow(log_, limit_.end)) {
    if (limit_.end <= std::max(log_.segments.active().segment->base(), done().end)) return;
    ageMax = INT64_MIN;
  }
  if (auto rolled = log_.appender.rollIfOlderThan(ageMax); !rolled) {
    log_.home->shard.log().warning("roll-failed", "{}: {}", log_.name, rolled.failure().message);
  }
}

std::optional<CleanRange> LogCleaning::cleanRange() {
  if (!isCleanedLocally(log_.settings()) || !log_.locks.admits(LogOp::clean)) return std::nullopt;
  if ((uncleanable_ && log_.home->shard.now() < retryAt_) || log_.repair.damageFrom(Offset(0))) return std::nullopt;
  if (log_.unusable() || !log_.durability.isListed() || !log_.settings().cleanup.compacts || log_.segments.size() < 2)
    return std::nullopt;
  CleanRange range{.dirty = std::max(done().end, log_.start.offset()), .uncleanable = Offset(0)};
  if (range.dirty > log_.appender.end()) range.dirty = log_.start.offset();
  // What a record is dropped for has to be safe itself: committed, stable, and on the disk with the marker that says
  // so.
  const Offset stable = log_.offsets.lastStable(log_.offsets.highWatermark());
  Offset bound = stable;
  if (log_.durability.persistentEnd() < log_.appender.end()) bound = std::min(bound, log_.durability.syncedStable());
  bound = std::min(bound, log_.journal.voidEnd());
  // A busy log need not wait for the next checkpoint to move these limits.
  if (log_.journal.hasUnsynced() && bound < log_.segments.active().segment->base()) log_.durability.requestSyncLater();
  bound = std::min(bound, limit_.end);
  // A clean ends inside a segment only if the bound is not about to move on. All of that segment is written anew.
  const bool mayEndInside = bound == limit_.end || (bound == stable && log_.start.isStalled());
  const Offset replaceableEnd = std::min(log_.durability.persistentEnd(), log_.journal.voidEnd());
  const WallMs now = log_.home->wall.now();
  range.uncleanable = log_.segments.begin()->first;
  WallMs earliest(INT64_MAX);
  for (auto at = log_.segments.begin(); std::next(at) != log_.segments.end(); ++at) {
    Offset end = log_.segments.endOf(at);
    if (end > bound && (!mayEndInside || at->first >= bound || end > replaceableEnd)) break;
    end = std::min(end, bound);
    const bool isDirty = end > range.dirty;
    if (isDirty && log_.settings().minCompactionLagMs > 0 &&
        now - at->second.ageFrom() < log_.settings().minCompactionLagMs)
      break;
    range.uncleanable = end;
    (isDirty ? range.dirtyBytes : range.cleanBytes) += at->second.segment->size();
    if (isDirty && log_.settings().maxCompactionLagMs != config::TopicSettings::kUnlimited) {
      earliest = std::min(earliest, firstTimestampOf(log_, at->second).value_or(earliest));
    }
  }
  if (range.dirtyBytes == 0 || range.uncleanable <= range.dirty) return std::nullopt;
  range.isLate = earliest.value() != INT64_MAX && now - earliest > log_.settings().maxCompactionLagMs;
  // A follower makes one pass for each of its leader's. Its own dirty ratio could let it skip one, and keep far more.
  range.isLate |= range.uncleanable == limit_.end || isStuckBelow(log_, limit_.end);
  return range;
}

void LogCleaning::giveUp(const std::string& reason) {
  retryPause_ = std::exchange(uncleanable_, true) ? std::min(2 * retryPause_, kRetryPauseMax) : kRetryPauseMin;
  retryAt_ = log_.home->shard.now() + retryPause_;
  log_.reads.suspectAborted();
  if (std::exchange(log_.lastRuns.compactionFailure, reason) != reason)
    log_.home->shard.log().error("uncleanable", "compaction of {} has stopped, and is tried again later: {}", log_.name,
                                 reason);
}

Co<void> LogCleaning::checkAborted() {
  const std::set<Offset> bases = log_.segments.withAborted();
  try {
    for (const Offset base : bases) {
      while (!log_.unusable() && log_.segments.contains(base)) {
        Segment& segment = *log_.segments.at(base).segment;
        if (segment.isVerified() || log_.reads.isChecked(segment)) break;
        if (!log_.locks.has(LogOp::checkIndexes)) co_return;  // another operation waits for the clean
        co_await log_.locks.changed();
      }
    }
  } catch (const kj::Exception& reason) {
    if (isNoSpace(reason)) throw;
    giveUp(describe(reason));
  }
}

std::optional<CleanPlan> LogCleaning::planClean(CleanRange range) {
  isCancelled_ = false;
  CleanPlan plan;
  plan.directory = log_.directory;
  plan.dirty = range.dirty;
  plan.uncleanable = range.uncleanable;
  plan.isTail = isCleaningTail_ = log_.settings().remoteStorage;
  plan.now = log_.home->wall.now();
  if (log_.offsets.limitsExpiry()) plan.expiresBelow = log_.offsets.compactedEverywhere();
  plan.expiresBelow = std::min(plan.expiresBelow, limit_.tombstonesFrom);
  plan.replayedFrom = log_.segments.holding(log_.offsets.highWatermark())->first;
  plan.longKept = limit_.longKept;
  plan.hiddenEnd = log_.start.hiddenEnd();
  plan.startSegment = log_.segments.holding(log_.start.offset())->first;
  plan.startPosition = log_.repair.behindDamage(plan.startSegment, log_.start.offset());
  plan.gapsEnd = log_.segments.gapsEnd();
  plan.epochs = log_.repair.epochsOf({Offset(0), log_.appender.end()});
  plan.keepsMarkers = log_.offsets.keepsMarkers();
  plan.deleteRetentionMs = log_.home->wall.extended(log_.settings().deleteRetentionMs);
  plan.segmentBytesMax = static_cast<uint64_t>(log_.settings().segmentBytes);
  plan.indexBytesMax = static_cast<uint64_t>(log_.settings().segmentIndexBytes);
  plan.indexIntervalBytes = log_.segments.context().indexIntervalBytes;
  for (auto& [base, held] : log_.segments) {
    Segment& segment = *held.segment;
    if (!segment.transactionsChecked()) return std::nullopt;
    if (base < range.uncleanable) plan.segments.push_back(segment.facts());
    if (segment.abortedCount() == 0) continue;
    if (!segment.isVerified()) return std::nullopt;
    segment.flushIndexes();
    plan.aborted.push_back({base, segment.abortedCount(), segment.abortedSum()});
  }
  for (const auto& [id, producer] : log_.appender.producers().producers()) {
    LastOfProducer last{.epoch = producer.epoch};
    for (size_t i = 0; i < producer.batchCount; ++i) {
      // What is not on the disk yet may be lost, and then an earlier batch is the last.
      if (producer.batches[i].lastOffset < log_.durability.persistentEnd())
        last.lastOffset = producer.batches[i].lastOffset;
    }
    if (producer.batchCount == 0 || (last.lastOffset.value() >= 0 && last.lastOffset < range.uncleanable)) {
      plan.producers.emplace(id, last);
    }
  }
  return plan;
}

bool LogCleaning::isReplaceable(const CleanedGroup& group, const LogLock& clean) const {
  if (log_.unusable() || clean.isCancelled() || log_.derived.isDiskFull()) return false;
  if (isCancelled_ || !isCleanedLocally(log_.settings())) return false;
  if (joinsHidden(group, log_.start.hiddenEnd())) return false;  // they were deleted during the clean
  auto at = log_.segments.find(group.replaced.front().base);
  for (const SegmentFacts& facts : group.replaced) {
    if (at == log_.segments.end() || std::next(at) == log_.segments.end()) return false;
    if (at->first != facts.base || at->second.segment->size() != facts.size) return false;
    ++at;
  }
  return true;
}

// Their indexes are checked first, or a reader would find none while they are replaced. False: the clean ends.
Co<bool> LogCleaning::finishDerivedFiles(const CleanedGroup& group, const LogLock& clean) {
  for (const SegmentFacts& facts : group.replaced) {
    for (;;) {
      if (!isReplaceable(group, clean)) co_return false;
      Segment& segment = *log_.segments.at(facts.base).segment;
      const bool isFree = log_.locks.admits(LogOp::checkIndexes, oneSegment(facts.base));
      if (isFree && !log_.derived.isPending(facts.base) && log_.reads.isChecked(segment)) {
        if (!segment.indexesChecked()) co_return false;  // no space to mend them
        break;
      }
      co_await log_.locks.changed();
    }
  }
  co_return true;
}

Co<bool> LogCleaning::replaceSegments(const CleanedGroup& group, const LogLock& clean) {
  const OffsetRange bases{group.replaced.front().base, group.replaced.back().base + 1};
  if (!co_await finishDerivedFiles(group, clean) || log_.locks.refuses(LogOp::replace, bases)) co_return false;
  LogLock lock = log_.locks.request(LogOp::replace, bases);
  if (!co_await lock.whenRunning() || !isReplaceable(group, clean)) co_return false;
  std::optional<kj::Exception> failed;
  bool isCommitted = false;
  try {
    co_await log_.home->shard.run(Pool::background, [&system = log_.home->shard.files(), directory = log_.directory,
                                                     group] { commitGroup(system, directory, group); });
    isCommitted = true;  // from here on there is no way back
    co_await log_.home->runRetrying(Pool::background, [&system = log_.home->shard.files(), directory = log_.directory] {
      system.syncDirectory(directory);
    });
  } catch (...) {
    failed.emplace(caughtException());
  }
  log_.segments.setGapsEnd(std::nullopt);
  if (failed && isNoSpace(*failed) && !isCommitted) {
    log_.home->shard.log().warning(isShortage(*failed) ? "compaction-failed" : "disk-full",
                                   "compaction of {} is postponed: {}", log_.name, describe(*failed));
  } else if (failed) {
    log_.home->diskFailed("compacting " + log_.directory, *failed);
  } else if (!log_.isRemoved() && !log_.offline()) {  // else a start finishes it
    try {
      placeSegments(group, lock);
    } catch (...) {
      log_.home->diskFailed("compacting " + log_.directory, caughtException());
    }
  }
  lock = {};
  log_.derived.storeChecksums();
  log_.start.dropSegmentsBelowStart();
  co_return !failed && !log_.isRemoved() && !log_.offline();
}

void LogCleaning::placeSegments(const CleanedGroup& group, const LogLock& lock) {
  std::vector<std::string> paths;
  HeldSegment joined;
  joined.firstAppend = log_.segments.at(group.replaced.front().base).firstAppend;
  for (const SegmentFacts& facts : group.replaced) {
    auto at = log_.segments.find(facts.base);
    joined.lastAppend = std::max(joined.lastAppend, at->second.lastAppend);
    at->second.segment->close();
    for (std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix}) {
      paths.push_back(filePath(log_.directory, facts.base, suffix) + std::string(kDeletedSuffix));
    }
    log_.reads.forget(facts.base);
    log_.segments.erase(facts.base, lock);
    log_.repair.forgetBelow(facts.end);
  }
  placeGroup(log_.home->shard.files(), log_.directory, group);
  const uint64_t replacement = log_.segments.nextReplacement();
  for (const CleanedSegment& cleaned : group.segments) {
    HeldSegment held;
    held.segment = std::make_unique<Segment>(log_.segments.context(), cleaned.facts);
    held.segment->adoptIndexes(cleaned.indexes);
    held.segment->adoptTransactions(cleaned.aborted, cleaned.abortedSum);
    held.firstAppend = joined.firstAppend;
    held.lastAppend = joined.lastAppend;
    held.replacement = replacement;
    log_.segments.insert(std::move(held));
  }
  log_.start.unlinkLater(std::move(paths), group.replaced.front().base);
}

// The names are made durable first: with a replaced segment back, what is said to be clean would not be.
Co<void> LogCleaning::finishClean(CompactionLimit done, const LogLock& clean) {
  co_await log_.home->runRetrying(Pool::sync, [&system = log_.home->shard.files(), directory = log_.directory] {
    system.syncDirectory(directory);
  });
  if (clean.isCancelled() || log_.unusable()) co_return;
  uncleanable_ = false;
  log_.lastRuns.compactionFailure.clear();
  tailCleanedTo_ = done.end;
  tombstonesFrom_ = done.tombstonesFrom;
  longKept_ = done.longKept;
  if (!isCleaningTail_) {
    cleanedTo_ = done.end;
    co_await log_.home->storeCleaned(log_.name, done.end);
  }
  if (log_.observer != nullptr) log_.observer->compacted();
}

void LogCleaning::truncateTo(Offset end) {
  cleanedTo_ = std::min(cleanedTo_, end);
  tailCleanedTo_ = std::min(tailCleanedTo_, end);
  tombstonesFrom_ = std::min(tombstonesFrom_, end);
  uncleanable_ = false;
  log_.lastRuns.compactionFailure.clear();
}

}  // namespace mq::storage
