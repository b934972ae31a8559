#include "storage/log_read.h"

#include <algorithm>
#include <variant>

#include "base/check.h"
#include "runtime/disk_scheduler.h"
#include "storage/file_names.h"
#include "storage/producer_replay.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {
constexpr Duration kCheckAgainAfter = 10s;

bool needsCheck(const Segment& segment) { return !segment.indexesChecked() || !segment.isVerified(); }

// One request can start a job for each of a thousand logs. In the pool's queue, they would hold up the load that an
// append waits for. Their bytes are unknown, so they are not timed.
template <class Job>
auto readInTurn(ShardLogs& logs, Job job) {
  DiskScheduler& scheduler = logs.scheduler;
  return scheduler.turn(logs.shard, DiskWork::coldRead, scheduler.stepBytes(), scheduler.nextRank())
      .then([&shard = logs.shard, job = std::move(job)](DiskTurnRef&& turn) mutable {
        return shard.run(Pool::read, [turn = std::move(turn), job = std::move(job)]() mutable { return job(); });
      });
}
}  // namespace

SegmentCheck LogReads::planCheck(Segment& segment, bool again) {
  SegmentCheck check{.directory = log_.directory,
                     .segment = segment.summary(),
                     .indexIntervalBytes = log_.segments.context().indexIntervalBytes,
                     .hasBadIndex = segment.badIndex(),
                     .checksAborted = (again || !segment.isVerified()) && segment.abortedCount() > 0,
                     .start = log_.start.offset(),
                     .now = log_.home->wall.now()};
  if (!check.checksAborted) return check;
  for (auto at = log_.segments.begin(); at->first < segment.base(); ++at)
    check.earlier.push_back(at->second.segment->facts());
  return check;
}

void LogReads::adopt(Segment& segment, const SegmentFindings& found) {
  Logger& logger = log_.home->shard.log();
  const bool isNews = !segment.indexesChecked() || !found.indexes.mended.empty();
  if (!found.indexes.mended.empty())
    logger.warning("index-mended", "the indexes of {} were rebuilt: {}", segment.path(), found.indexes.mended);
  // The entry that did not match may be right, and its batch damaged.
  if (segment.badIndex() || found.indexes.hadMismatch) log_.home->suspectSegment(log_.name, segment.base());
  if (isNews) segment.adoptIndexes(found.indexes);
  if (const auto& aborted = found.rebuiltAborted) {
    logger.warning("index-mended", "{} is damaged and was rebuilt",
                   filePath(log_.directory, segment.base(), kTransactionIndexSuffix));
    segment.adoptTransactions(aborted->size(), sumOf(*aborted));
  }
  segment.setVerified(true);
  checkFailed_.erase(segment.base());
  if (isNews && !log_.unusable() && log_.locks.admits(LogOp::append)) log_.derived.storeChecksums();
}

void LogReads::checkNow(Segment& segment) {
  if (!needsCheck(segment)) return;
  if (segment.tail()) log_.tail.end();
  if (segment.tail()) return;  // the disk has failed
  try {
    adopt(segment, checkSegment(log_.home->shard.files(), planCheck(segment)));
  } catch (const kj::Exception& reason) {
    // On a full disk the segment does without indexes, but not without its aborted transactions.
    if (!isNoSpace(reason) || (!segment.isVerified() && segment.abortedCount() > 0)) throw;
    if (!segment.isVerified()) segment.forgetIndexes();
    segment.setVerified(true);
  }
}

bool LogReads::isChecked(Segment& segment, Disk disk) {
  if (!needsCheck(segment)) return true;
  if (log_.mustWait(LogOp::checkIndexes, oneSegment(segment.base()))) return false;
  if (const auto failed = checkFailed_.find(segment.base()); failed != checkFailed_.end()) {
    const auto& [reason, at] = failed->second;
    if (isNoSpace(reason))
      disk = Disk::await;
    else if (log_.home->shard.now() - at < kCheckAgainAfter)
      kj::throwFatalException(kj::cp(reason));
  }
  if (disk == Disk::await) {
    checkNow(segment);
    return true;
  }
  startCheck(segment);
  log_.retryLater(LogOp::checkIndexes);
  return false;
}

bool LogReads::hasFinalIndexes(Segment& segment) {
  return &segment != log_.segments.active().segment.get() && !log_.derived.isPending(segment.base()) &&
         !segment.hasUnwrittenAborted();
}

void LogReads::suspectAborted() {
  for (const Offset base : log_.segments.withAborted()) {
    Segment& segment = *log_.segments.at(base).segment;
    if (hasFinalIndexes(segment)) segment.setVerified(false);
  }
}

// Appends go on meanwhile, and get no index entries.
void LogReads::startCheck(Segment& segment, bool again) {
  const OffsetRange range = oneSegment(segment.base());
  again = again && hasFinalIndexes(segment);
  if (!(again || needsCheck(segment)) || !log_.locks.admits(LogOp::checkIndexes, range)) return;
  if (segment.tail()) log_.tail.end();
  if (segment.tail()) return;  // the disk has failed
  using Found = std::variant<SegmentFindings, kj::Exception>;
  auto job = [&system = log_.home->shard.files(), check = planCheck(segment, again)]() -> Found {
    try {
      return checkSegment(system, check);
    } catch (...) {
      return caughtException();
    }
  };
  // The lock keeps the log and the segment.
  auto lock = std::make_unique<LogLock>(log_.locks.begin(LogOp::checkIndexes, range));
  log_.tasks.add(
      readInTurn(*log_.home, std::move(job)).then([this, &segment, lock = std::move(lock)](Found&& found) mutable {
        KJ_DEFER(lock = nullptr);
        if (const auto* findings = std::get_if<SegmentFindings>(&found)) return adopt(segment, *findings);
        forget(segment.base());
        log_.repair.readFailed(segment.base(), std::get<kj::Exception>(found));
        checkFailed_.emplace(segment.base(), FailedCheck{std::get<kj::Exception>(found), log_.home->shard.now()});
      }));
}

// The segment before the offset becomes the active one.
Co<void> LogReads::prepareTruncation(Offset offset) {
  log_.tail.end();
  const std::set<Offset> bases{log_.segments.holding(offset - 1)->first, log_.segments.holding(offset)->first};
  for (const Offset base : bases) {
    if (log_.unusable()) break;
    Segment& segment = *log_.segments.at(base).segment;
    Shard& shard = log_.home->shard;
    try {
      // The segment's largest timestamp and aborted transactions will come from what is left of its indexes.
      segment.flushIndexes();
      auto job = [&system = shard.files(), check = planCheck(segment, true)] { return checkSegment(system, check); };
      adopt(segment, co_await shard.run(Pool::read, std::move(job)));
      auto load = [view = segment.view(), offset]() mutable { view.loadForTruncation(offset); };
      co_await shard.run(Pool::read, std::move(load));
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) throw;
    }
    checkNow(segment);
  }
}

Co<void> LogReads::prepareRead(OffsetRange offsets, uint32_t bytesMax) {
  for (int loads = 0; loads < kLoadsMax && !log_.unusable();) {
    Result<LogSlice> slice = read(offsets.first, bytesMax, offsets.end, true, Disk::avoid);
    if (slice && slice->file) {
      const Offset end = std::min(offsets.end, log_.segments.holding(slice->base)->second.segment->end());
      if (!abortedTransactions(offsets.first, end, &*slice)) break;
    }
    if (!slice || slice->isReady()) break;
    if (slice->isPending) {
      co_await log_.locks.changed().exclusiveJoin(log_.checks.whenOneEnds());
    } else {
      std::vector<ColdRange> cold(1, std::move(slice->cold));
      if (!co_await load(log_.home->shard, std::move(cold))) co_return log_.home->suspect(log_.name, offsets.first);
      ++loads;
    }
  }
}

void LogReads::checkAgain(Offset offset) {
  if (log_.unusable() || log_.segments.empty()) return;
  // A reader in a gap at the end of a compacted segment gets the batches of a later one.
  auto held = log_.segments.holding(offset);
  while (held->second.segment->end() <= std::max(offset, held->first) && std::next(held) != log_.segments.end()) ++held;
  held->second.segment->forgetReaders();
  if (!std::exchange(isReadingAgain_, true)) log_.tasks.add(readAgain(offset));
}

// A read that fails tells the scrubber.
Co<void> LogReads::readAgain(Offset offset) {
  constexpr uint32_t kBytes = 1_MiB;
  co_await log_.home->shard.after(100ms);  // a reader may fail again and again
  isReadingAgain_ = false;
  offset = std::max(offset, log_.start.offset());
  const Offset end = log_.appender.end();
  co_await prepareRead({offset, end}, kBytes);
}

uint64_t LogReads::bytesFrom(Offset from) {
  from = std::max(from, log_.start.offset());
  if (from >= log_.appender.end() || log_.segments.empty()) return 0;
  auto at = log_.segments.holding(from);
  uint64_t bytes = 0;
  if (const Segment& first = *at->second.segment; first.base() < from) {
    const Result<LogSlice> slice = read(from, 1, first.end(), true, Disk::avoid, false);
    if (slice && slice->file) bytes = first.size() - std::min(first.size(), slice->position);
    ++at;
  }
  for (; at != log_.segments.end(); ++at) bytes += at->second.segment->size();
  return bytes;
}

static LogSlice asLogSlice(Slice slice) {
  return {.file = std::move(slice.file),
          .position = slice.position,
          .length = static_cast<uint32_t>(slice.length),
          .base = slice.base,
          .end = slice.end};
}

Result<LogSlice> LogReads::serve(Segment& segment, const ReadWish& wish, Slice slice, Disk disk) try {
  SegmentFacts sound = segment.facts();
  if (wish.damage) std::tie(sound.size, sound.end) = std::tie(wish.damage->position, wish.damage->offset);
  const Result<bool> passes = log_.checks.passes(segment, sound, slice, disk);
  if (!passes) return passes.failure();
  if (!*passes) return LogSlice{.base = wish.offset, .end = wish.offset, .isPending = true};
  segment.noteServed(slice);
  return asLogSlice(std::move(slice));
} catch (ColdRange& cold) {
  log_.checks.evicted(segment, cold);
  return LogSlice{.base = wish.offset, .end = wish.offset, .cold = std::move(cold)};
}

Result<LogSlice> LogReads::read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, Disk disk,
                                bool isServed) {
  if (auto failure = log_.unusable(); failure && !log_.isClosing()) return std::move(*failure);
  if (from < log_.start.offset() || from > log_.appender.end()) {
    return failure(Error::offsetOutOfRange, "offset {} is not in [{}, {}] of {}", from, log_.start.offset(),
                   log_.appender.end(), log_.name);
  }
  Offset upper = std::min(upTo, log_.appender.end());
  std::optional<Failure> damaged;  // the answer if there is no batch before the damage
  if (const auto bad = log_.repair.damageFrom(from); bad && (bad->first <= from || bad->first < upper)) {
    damaged =
        failure(Error::corruptMessage, "the batch [{}, {}) of {} is damaged on disk", bad->first, bad->end, log_.name);
    if (bad->first <= from) return std::move(*damaged);
    upper = bad->first;
  }
  if (from >= upper || log_.segments.empty()) return LogSlice{.file = nullptr, .base = from, .end = from};
  Offset place = from;  // in the segment that is being read
  try {
    for (auto at = log_.segments.holding(from); at != log_.segments.end(); ++at) {
      Segment& segment = *at->second.segment;
      if (segment.base() >= upper) break;
      if (segment.size() == 0) continue;
      place = std::max(from, segment.base());
      if (!segment.indexesChecked() && !isChecked(segment, disk))
        return LogSlice{.base = from, .end = from, .isPending = true};
      const ReadWish wish{.offset = from,
                          .upper = std::min(upper, segment.end()),
                          .bytesMax = bytesMax,
                          .atLeastOneBatch = atLeastOne,
                          .positionMin = log_.repair.behindDamage(segment.base(), from),
                          .damage = log_.repair.nextDamage(segment.facts(), from)};
      auto found = segment.read(wish, disk);
      // Until the scrubber has found the bad batch, the reader may have failed before it.
      const auto refuse = [&](std::string why) {
        log_.home->suspect(log_.name, place);
        return Failure(Error::kafkaStorageError, std::move(why));
      };
      if (!found) return refuse(found.failure().message);
      Slice& slice = *found;
      if (slice.cold.file) {
        log_.checks.evicted(segment, slice.cold);
        return LogSlice{.base = from, .end = from, .cold = std::move(slice.cold)};
      }
      // No check would see a header that makes its reader skip it, or wait for it without end.
      const bool skips =
          (slice.firstBatchBytes > 0 ? slice.base : segment.end()) > from && from >= log_.segments.gapsEnd();
      const bool overhangs = slice.firstBatchBytes > 0 && slice.length == 0 && atLeastOne && upper >= segment.end();
      if (skips || overhangs)
        return refuse(fmt::format("{}: a batch at offset {} has a damaged header", segment.path(), from));
      if (slice.firstBatchBytes == 0) continue;
      if (slice.length == 0) return LogSlice{.position = slice.position, .base = from, .end = from};
      return isServed ? serve(segment, wish, std::move(slice), disk) : asLogSlice(std::move(slice));
    }
  } catch (...) {
    kj::Exception reason = caughtException();
    if (isShortage(reason)) return log_.ioFailed("reading " + log_.directory, reason);
    log_.home->shard.log().error("read-failed", "{} at offset {}: {}", log_.name, from, describe(reason));
    log_.home->suspect(log_.name, place);
    return Failure(Error::kafkaStorageError, describe(reason));
  }
  if (damaged) return std::move(*damaged);
  return LogSlice{.file = nullptr, .base = from, .end = from};
}

Result<std::vector<AbortedTransaction>> LogReads::abortedTransactions(Offset first, Offset end, LogSlice* missing) {
  if (auto failure = log_.unusable(); failure && !log_.isClosing()) return std::move(*failure);
  const Disk disk = missing != nullptr ? Disk::avoid : Disk::await;
  const std::set<Offset>& bases = log_.segments.withAborted();
  std::vector<AbortedTransaction> found;
  if (bases.empty()) return found;
  auto base = bases.lower_bound(log_.segments.holding(first)->first);
  try {
    for (; base != bases.end(); ++base) {
      Segment& segment = *log_.segments.at(*base).segment;
      if (!segment.isVerified() && !(isChecked(segment, disk) && segment.isVerified())) {
        if (missing == nullptr)
          return failure(Error::kafkaStorageError, "{} is being checked: try again", segment.path());
        missing->isPending = true;
        break;
      }
      if (segment.collectAborted(first, end, found, disk, log_.home->shard.now())) break;
    }
    return found;
  } catch (ColdRange& cold) {
    if (missing != nullptr) missing->cold = std::move(cold);
    return found;
  } catch (...) {
    kj::Exception reason = caughtException();
    if (isShortage(reason)) return log_.ioFailed("reading " + log_.directory, reason);
    log_.home->shard.log().error("read-failed", "transaction index of {}: {}", log_.name, describe(reason));
    suspectAborted();
    // Only the index of a sealed segment can be rebuilt. The log reports a failure.
    log_.tasks.add(kj::evalLater([this, failed = *base] {
      if (!log_.segments.empty() && log_.segments.active().segment->base() == failed)
        std::ignore = log_.appender.roll();
    }));
    return Failure(Error::kafkaStorageError, describe(reason));
  }
}

kj::Promise<Result<TimestampedOffset>> LogReads::offsetForTime(int64_t timestamp, Offset from) {
  using Answer = Result<TimestampedOffset>;
  from = std::max(from, log_.start.offset());
  if (auto failure = log_.unusable(); failure && !log_.isClosing()) return Answer(std::move(*failure));
  switch (timestamp) {
    case kLatestTimestamp:
      return Answer(TimestampedOffset{.offset = log_.appender.end(),
                                      .epoch = log_.appender.epochs().latest().value_or(kNoLeaderEpoch)});
    case kEarliestTimestamp:
    case kEarliestLocalTimestamp:
      return Answer(
          TimestampedOffset{.offset = from, .epoch = log_.appender.epochs().epochOf(from).value_or(kNoLeaderEpoch)});
    case kLatestTieredTimestamp:
    case kEarliestPendingUploadTimestamp: return Answer(TimestampedOffset{});  // nothing is tiered
    default: break;
  }
  auto paf = kj::newPromiseAndFulfiller<Answer>();
  auto& answer = *paf.fulfiller;
  log_.tasks.add(timeLookUp(timestamp, from)
                     .then([&answer](Answer&& found) { answer.fulfill(kj::mv(found)); },
                           [this, &answer](kj::Exception&& reason) {
                             log_.home->shard.log().error("read-failed", "time look-up in {}: {}", log_.name,
                                                          describe(reason));
                             answer.fulfill(Answer(Failure(Error::kafkaStorageError, describe(reason))));
                           })
                     .attach(kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

Co<Result<TimestampedOffset>> LogReads::timeLookUp(int64_t timestamp, Offset from) {
  for (;;) {
    if (auto failure = log_.unusable(); failure && !log_.isClosing()) co_return std::move(*failure);
    if (auto found = co_await tryTimeLookUp(timestamp, std::max(from, log_.start.offset())))
      co_return std::move(*found);
  }
}

// On Pool::read, one segment at a time, in views that stay good whatever happens to the log meanwhile. nullopt: the
// segments may have changed, so the search begins again.
Co<std::optional<Result<TimestampedOffset>>> LogReads::tryTimeLookUp(int64_t timestamp, Offset from) {
  using Answer = Result<TimestampedOffset>;
  const Offset upper = log_.appender.end();
  const bool wantMax = timestamp == kMaxTimestamp;
  struct Candidate {
    WallMs maxTimestamp;
    Offset base;
  };
  std::vector<Candidate> candidates;
  for (const auto& [base, held] : log_.segments) {
    const Segment& segment = *held.segment;
    if (segment.size() == 0 || segment.end() <= from) continue;
    if (wantMax || segment.maxTimestamp().value() >= timestamp) candidates.push_back({segment.maxTimestamp(), base});
  }
  if (wantMax) {
    std::sort(candidates.begin(), candidates.end(), [](const Candidate& a, const Candidate& b) {
      return a.maxTimestamp != b.maxTimestamp ? a.maxTimestamp > b.maxTimestamp : a.base < b.base;
    });
  }
  std::optional<TimestampOffset> found;
  for (const Candidate& candidate : candidates) {
    // A segment's largest timestamp may lie below the start, so the first candidate need not have the answer.
    if (found && (!wantMax || found->timestamp >= candidate.maxTimestamp)) break;
    auto at = log_.segments.find(candidate.base);
    if (at == log_.segments.end()) co_return std::nullopt;
    Segment& segment = *at->second.segment;
    // view() writes index entries.
    if (!log_.locks.admits(LogOp::checkIndexes, oneSegment(candidate.base)) || !isChecked(segment)) {
      co_await log_.locks.changed();
      co_return std::nullopt;
    }
    const auto view = std::make_shared<SegmentView>(segment.view(log_.repair.rulesOf(segment.facts())));
    const uint64_t version = segment.version();
    auto search = [view, time = WallMs(timestamp), wantMax, from, upper,
                   position = log_.repair.behindDamage(candidate.base, from)] {
      return wantMax ? view->findMaxTimestamp(from, upper, position) : view->findTimestamp(time, from, upper, position);
    };
    Result<std::optional<TimestampOffset>> answer;
    try {
      answer = co_await readInTurn(*log_.home, std::move(search));
    } catch (const kj::Exception&) {
      log_.home->suspectSegment(log_.name, candidate.base);
      throw;
    }
    at = log_.segments.find(candidate.base);
    if (view->badIndex() && at != log_.segments.end() && at->second.segment->version() == version &&
        log_.locks.admits(LogOp::checkIndexes, oneSegment(candidate.base)))
      at->second.segment->forgetIndexes();
    if (!answer) {
      log_.home->suspectSegment(log_.name, candidate.base);
      co_return Answer(answer.failure());
    }
    if (*answer && (!found || (*answer)->timestamp > found->timestamp)) found = **answer;
  }
  if (!found) co_return Answer(TimestampedOffset{});
  co_return Answer(TimestampedOffset{.offset = found->offset, .timestamp = found->timestamp, .epoch = found->epoch});
}

// The job opens files by name. Its result counts only if no truncation or deletion has changed them meanwhile.
kj::Promise<Result<Buffer>> LogReads::producerSnapshotAt(Offset end) {
  using Answer = Result<Buffer>;
  log_.tail.end();
  if (auto failure = log_.unusable()) return Answer(std::move(*failure));
  const Offset first = log_.segments.empty() ? log_.start.offset() : log_.segments.begin()->first;
  if (end < first || end > log_.appender.end()) {
    return Answer(failure(Error::offsetOutOfRange, "offset {} is not in [{}, {}] of {}", end, first,
                          log_.appender.end(), log_.name));
  }
  const Failure changed = failure(Error::kafkaStorageError, "the segments of {} are changing: try again", log_.name);
  if (!log_.locks.admits(LogOp::scan)) return Answer(changed);
  auto paf = kj::newPromiseAndFulfiller<Answer>();
  log_.tasks.add(
      log_.home->shard
          .run(Pool::background,
               [&system = log_.home->shard.files(), directory = log_.directory, facts = log_.segments.facts(), end,
                now = log_.home->wall.now()] {
                 LastDamaged damaged;
                 Buffer snapshot = rebuildProducers(system, directory, facts, end, now, damaged).encodeSnapshot();
                 return std::pair(std::move(snapshot), damaged);
               })
          .then(
              [this](std::pair<Buffer, LastDamaged>&& rebuilt) {
                if (rebuilt.second < log_.start.offset()) return Answer(std::move(rebuilt.first));
                return Answer(log_.repair.stateUnknown(*rebuilt.second));
              },
              [](kj::Exception&& reason) { return Answer(Failure(Error::kafkaStorageError, describe(reason))); })
          .then([this, changed, first, lock = log_.locks.begin(LogOp::scan),
                 answer = kj::mv(paf.fulfiller)](Answer&& snapshot) mutable {
            const bool isSame = !log_.unusable() && !lock.isCancelled() &&
                                (log_.segments.empty() || log_.segments.begin()->first == first);
            answer->fulfill(isSame ? std::move(snapshot) : Answer(changed));
          }));
  return kj::mv(paf.promise);
}

}  // namespace mq::storage
