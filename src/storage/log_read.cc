#include "storage/log_read.h"

#include <algorithm>

#include "base/check.h"
#include "storage/shard_logs.h"

namespace mq::storage {

// Derived files are checked once, when they are first needed, and rebuilt if they are wrong.
void LogReads::ensureIndexes(Segment& segment) {
  if (!segment.indexesChecked() && log_.locks.admits(LogOp::checkIndexes, oneSegment(segment.base())))
    checkIndexesNow(segment);
}

void LogReads::checkIndexesNow(Segment& segment) {
  if (segment.indexesChecked()) return;
  if (segment.tail()) log_.tail.end();
  if (segment.tail()) return;  // the disk has failed
  IndexCounts counts;
  try {
    counts = checkIndexes(log_.home->shard.files(), log_.directory, segment.facts(),
                          log_.segments.context().indexIntervalBytes);
  } catch (...) {
    kj::Exception reason = caughtException();
    if (!isNoSpace(reason)) kj::throwFatalException(kj::mv(reason));
    return;  // a full disk cannot be mended on; without indexes the segment walks
  }
  adoptIndexes(segment, counts);
}

void LogReads::adoptIndexes(Segment& segment, const IndexCounts& counts) {
  if (!counts.mended.empty()) {
    log_.home->shard.log().warning("index-mended", "the indexes of {} were rebuilt: {}", segment.path(), counts.mended);
  }
  segment.adoptIndexes(counts);
}

// Whether the segment can be read now. A small one is made ready here; for a large one, of which the files may be cold
// and the walk over a damaged one long, that happens on a pool, and then the observer hears of it.
bool LogReads::indexesReady(Segment& segment) {
  if (segment.indexesChecked()) return true;
  const bool isSmall = segment.size() <= log_.home->options.inlineCheckBytesMax;
  if (!isSmall && log_.mustWait(LogOp::checkIndexes, oneSegment(segment.base()))) return false;
  bool isActive = &segment == log_.segments.active().segment.get();
  if (isActive || isSmall || checkFailed_.contains(segment.base())) {
    ensureIndexes(segment);
    return true;
  }
  startIndexCheck(segment);
  log_.retryLater(LogOp::checkIndexes);
  return false;
}

void LogReads::startIndexCheck(Segment& segment) {
  const OffsetRange range = oneSegment(segment.base());
  if (segment.indexesChecked() || !log_.locks.admits(LogOp::checkIndexes, range)) return;
  struct Job {
    SegmentFacts facts;
    IndexCounts counts;
    std::optional<kj::Exception> failure;
  };
  auto job = std::make_shared<Job>(Job{segment.facts(), {}, std::nullopt});
  log_.home->shard.offload(
      Pool::read,
      [job, &system = log_.home->shard.files(), directory = log_.directory,
       interval = log_.segments.context().indexIntervalBytes] {
        try {
          job->counts = checkIndexes(system, directory, job->facts, interval);
        } catch (...) {
          job->failure.emplace(caughtException());
        }
      },
      // The lock keeps the log and the segment.
      [this, job, lock = std::make_unique<LogLock>(log_.locks.begin(LogOp::checkIndexes, range))] {
        if (job->failure) {
          checkFailed_.insert(job->facts.base);  // the next read meets the error itself
        } else {
          adoptIndexes(*log_.segments.at(job->facts.base).segment, job->counts);
        }
      });
}

uint64_t LogReads::bytesFrom(Offset from) {
  from = std::max(from, log_.start.offset());
  if (from >= log_.appender.end() || log_.segments.empty()) return 0;
  auto at = log_.segments.holding(from);
  uint64_t bytes = 0;
  if (const Segment& first = *at->second.segment; first.base() < from) {
    const Result<LogSlice> slice = read(from, 1, first.end(), true, Disk::avoid);
    if (slice && slice->file) bytes = first.size() - std::min(first.size(), slice->position);
    ++at;
  }
  for (; at != log_.segments.end(); ++at) bytes += at->second.segment->size();
  return bytes;
}

Result<LogSlice> LogReads::read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, Disk disk) {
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
  try {
    for (auto at = log_.segments.holding(from); at != log_.segments.end(); ++at) {
      Segment& segment = *at->second.segment;
      if (segment.base() >= upper) break;
      if (segment.size() == 0) continue;
      if (!indexesReady(segment)) return LogSlice{.base = from, .end = from, .isPending = true};
      auto found = segment.read({.offset = from,
                                 .upper = std::min(upper, segment.end()),
                                 .bytesMax = bytesMax,
                                 .atLeastOneBatch = atLeastOne},
                                disk);
      if (!found) {
        log_.home->suspect(log_.name, from);
        return found.failure();
      }
      Slice& slice = *found;
      if (slice.cold.file) return LogSlice{.base = from, .end = from, .cold = std::move(slice.cold)};
      // Nobody would see the checksum of a header that makes its reader skip it, or wait for it without end.
      const bool skips =
          (slice.firstBatchBytes > 0 ? slice.base : segment.end()) > from && from >= log_.segments.gapsEnd();
      const bool overhangs = slice.firstBatchBytes > 0 && slice.length == 0 && atLeastOne && upper >= segment.end();
      if (skips || overhangs) {
        log_.home->suspect(log_.name, from);
        return failure(Error::corruptMessage, "{}: a batch at offset {} has a damaged header", segment.path(), from);
      }
      if (slice.length == 0 && slice.firstBatchBytes == 0) continue;
      return LogSlice{.file = slice.length > 0 ? std::move(slice.file) : nullptr,
                      .position = slice.position,
                      .length = static_cast<uint32_t>(slice.length),
                      .base = slice.length > 0 ? slice.base : from,
                      .end = slice.length > 0 ? slice.end : from};
    }
  } catch (...) {
    kj::Exception reason = caughtException();
    if (isShortage(reason)) return log_.ioFailed("reading " + log_.directory, reason);
    log_.home->shard.log().error("read-failed", "{} at offset {}: {}", log_.name, from, describe(reason));
    log_.home->suspect(log_.name, from);
    return Failure(Error::kafkaStorageError, describe(reason));
  }
  if (damaged) return std::move(*damaged);
  return LogSlice{.file = nullptr, .base = from, .end = from};
}

Result<std::vector<AbortedTransaction>> LogReads::abortedTransactions(Offset first, Offset end) {
  if (auto failure = log_.unusable(); failure && !log_.isClosing()) return std::move(*failure);
  try {
    return log_.segments.aborted(first, end);
  } catch (...) {
    kj::Exception reason = caughtException();
    if (isShortage(reason)) return log_.ioFailed("reading " + log_.directory, reason);
    log_.home->shard.log().error("read-failed", "transaction index of {}: {}", log_.name, describe(reason));
    return Failure(Error::kafkaStorageError, describe(reason));
  }
}

kj::Promise<Result<TimestampedOffset>> LogReads::offsetForTime(int64_t timestamp) {
  using Answer = Result<TimestampedOffset>;
  if (auto failure = log_.unusable(); failure && !log_.isClosing()) return Answer(std::move(*failure));
  switch (timestamp) {
    case kLatestTimestamp:
      return Answer(TimestampedOffset{.offset = log_.appender.end(),
                                      .epoch = log_.appender.epochs().latest().value_or(kNoLeaderEpoch)});
    case kEarliestTimestamp:
    case kEarliestLocalTimestamp:
      return Answer(
          TimestampedOffset{.offset = log_.start.offset(),
                            .epoch = log_.appender.epochs().epochOf(log_.start.offset()).value_or(kNoLeaderEpoch)});
    case kLatestTieredTimestamp:
    case kEarliestPendingUploadTimestamp: return Answer(TimestampedOffset{});  // nothing is tiered
    default: break;
  }
  auto paf = kj::newPromiseAndFulfiller<Answer>();
  auto& answer = *paf.fulfiller;
  log_.tasks.add(timeLookUp(timestamp)
                     .then([&answer](Answer&& found) { answer.fulfill(kj::mv(found)); },
                           [this, &answer](kj::Exception&& reason) {
                             log_.home->shard.log().error("read-failed", "time look-up in {}: {}", log_.name,
                                                          describe(reason));
                             answer.fulfill(Answer(Failure(Error::kafkaStorageError, describe(reason))));
                           })
                     .attach(kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

Co<Result<TimestampedOffset>> LogReads::timeLookUp(int64_t timestamp) {
  for (;;) {
    if (auto failure = log_.unusable(); failure && !log_.isClosing()) co_return std::move(*failure);
    if (auto found = co_await tryTimeLookUp(timestamp)) co_return std::move(*found);
  }
}

// On Pool::read, one segment at a time, in views that stay good whatever happens to the log meanwhile. nullopt: the
// segments may have changed, so the search begins again.
Co<std::optional<Result<TimestampedOffset>>> LogReads::tryTimeLookUp(int64_t timestamp) {
  using Answer = Result<TimestampedOffset>;
  const Offset from = log_.start.offset();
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
    if (!log_.locks.admits(LogOp::checkIndexes, oneSegment(candidate.base)) || !indexesReady(segment)) {
      co_await log_.locks.changed();
      co_return std::nullopt;
    }
    auto answer = co_await log_.home->shard.run(
        Pool::read, [view = segment.view(), time = WallMs(timestamp), wantMax, from, upper]() mutable {
          return wantMax ? view.findMaxTimestamp(from, upper) : view.findTimestamp(time, from, upper);
        });
    if (!answer) co_return Answer(answer.failure());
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
                 return Answer(rebuildProducers(system, directory, facts, end, now).encodeSnapshot());
               })
          .catch_([](kj::Exception&& reason) { return Answer(Failure(Error::kafkaStorageError, describe(reason))); })
          .then([this, changed, first, lock = log_.locks.begin(LogOp::scan),
                 answer = kj::mv(paf.fulfiller)](Answer&& snapshot) mutable {
            const bool isSame = !log_.unusable() && !lock.isCancelled() &&
                                (log_.segments.empty() || log_.segments.begin()->first == first);
            answer->fulfill(isSame ? std::move(snapshot) : Answer(changed));
          }));
  return kj::mv(paf.promise);
}

}  // namespace mq::storage
