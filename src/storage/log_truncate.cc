#include "storage/log_truncate.h"

#include <algorithm>

#include "base/check.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/producer_replay.h"
#include "storage/set_aside.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

kj::Exception truncated(const TopicPartition& name, Offset offset) {
  return kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                       kj::str(fmt::format("{} was truncated to {}", name, offset).c_str()));
}

}  // namespace

kj::Promise<Result<void>> LogTruncation::truncateTo(Offset offset, Removed removed) {
  log_.appender.withdrawCopies();
  if (auto failure = log_.unusable()) return Result<void>(std::move(*failure));
  if (offset >= log_.appender.end() && !log_.locks.refuses(LogOp::truncate)) return Result<void>();
  if (offset < log_.start.offset()) {
    return Result<void>(
        failure(Error::offsetOutOfRange, "{} starts at {}, above {}", log_.name, log_.start.offset(), offset));
  }
  if (log_.locks.refuses(LogOp::truncate))
    return Result<void>(failure(Error::invalidRequest, "{} is being truncated already", log_.name));
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  requestLock();
  log_.tasks.add(truncateNow(offset, removed, kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

kj::Promise<Result<void>> LogTruncation::restartAt(Offset offset, RestartState state, Removed removed) {
  log_.appender.withdrawCopies();
  if (auto failure = log_.unusable()) return Result<void>(std::move(*failure));
  if (log_.locks.refuses(LogOp::truncate))
    return Result<void>(failure(Error::invalidRequest, "{} is being truncated already", log_.name));
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  requestLock();
  log_.tasks.add(restartNow(offset, std::move(state), removed, kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

void LogTruncation::requestLock() {
  log_.placeIfNeeded();
  lock_ = log_.locks.request(LogOp::truncate);
}

Co<std::optional<Failure>> LogTruncation::awaitLock() {
  co_await lock_.whenRunning();
  if (auto failed = log_.unusable()) co_return failed;
  if (!log_.isPlaced) co_return failure(Error::kafkaStorageError, "no disk can take {} now", log_.name);
  co_return std::nullopt;
}

// Before a truncation of committed records: makes the directory that keeps them, and returns its path. The segment
// with the base `partOf` stays in the log, so its records from `from` on are copied. Later segments are only moved,
// which needs no space. If this fails, the log is unchanged.
Co<Result<std::string>> LogTruncation::prepareSetAside(Offset from, std::optional<Offset> partOf) {
  try {
    FileRef segment;
    uint64_t position = 0, size = 0;
    if (partOf) {
      Segment& holder = *log_.segments.at(*partOf).segment;
      auto found = holder.positionOf(from);
      if (!found) co_return found.failure();
      position = *found;
      size = holder.size();
      segment = log_.home->shard.files().open(holder.path(), OpenMode::read);
    }
    const OffsetRange committed{
        from, partOf && log_.offsets.highWatermark() > from ? log_.offsets.highWatermark() : log_.appender.end()};
    std::string directory = co_await log_.home->runRetrying(
        Pool::background, [&system = log_.home->shard.files(), root = log_.home->options.path, name = log_.name,
                           committed, segment, position, size] {
          std::string made = makeSetAsideDirectory(system, root, name, committed);
          if (position < size) copyAside(system, *segment, position, size, filePath(made, committed.first, kLogSuffix));
          return made;
        });
    log_.home->shard.log().error(
        "records-set-aside",
        "{}: committed records at offsets [{}, {}) are being truncated and are kept in {}; see: mq help quarantine",
        log_.name, committed.first, committed.end, directory);
    co_return directory;
  } catch (...) {
    co_return log_.ioFailed("keeping the committed records of " + log_.directory, caughtException());
  }
}

// Removes segments that begin at or above `base`, highest first, so that a crash never leaves a hole, and syncs the
// directory. If `aside` names a directory, the .log files are moved there.
Co<void> LogTruncation::removeSegmentsFrom(Offset base, std::string aside) {
  std::vector<Offset> bases;
  while (!log_.segments.empty() && log_.segments.active().segment->base() >= base) {
    Segment& segment = *log_.segments.active().segment;
    segment.close();
    bases.push_back(segment.base());
    log_.derived.forget(bases.back());
    log_.segments.erase(bases.back(), lock_);
  }
  log_.repair.forgetSegmentsFrom(base);
  if (!log_.appender.hasDirectory()) co_return;
  co_await log_.home->runRetrying(Pool::sync, [&system = log_.home->shard.files(), directory = log_.directory, bases,
                                               base, aside, end = std::min(base, log_.appender.end())] {
    if (!system.exists(directory)) return;
    for (Offset segment : bases) {
      const std::string log = filePath(directory, segment, kLogSuffix);
      if (!aside.empty() && system.exists(log)) {
        system.open(log, OpenMode::readWrite)->sync();
        system.rename(log, filePath(aside, segment, kLogSuffix));
      }
      removeFiles(system, directory, segment, "");
    }
    if (!aside.empty()) system.syncDirectory(aside);
    for (const DirectoryEntry& entry : system.list(directory)) {
      auto parsed = parseFileName(entry.name);
      const bool isStale = entry.name == kLeaderEpochFile
                               ? base == Offset(0)
                               : parsed && parsed->suffix == kSnapshotSuffix && parsed->base > end;
      if (isStale) removeUnlessGone(system, directory + "/" + entry.name);
    }
    system.syncDirectory(directory);
  });
}

// The batch that holds the offset may begin below it: it goes as a whole. The batches that stay are checked from the
// last index entry and from the last producer snapshot on, because the log's state will come from them.
Co<Result<LogTruncation::Cut>> LogTruncation::planCut(Offset offset) {
  if (log_.segments.empty()) co_return Cut{.end = offset};
  const Offset base = log_.segments.holding(offset - 1)->first;
  try {
    co_await log_.reads.prepareTruncation(offset);
    const SegmentFacts last = log_.segments.at(base).segment->facts();
    auto plan = [&system = log_.home->shard.files(), directory = log_.directory, facts = log_.segments.facts(), last,
                 offset, rules = log_.repair.rulesOf(last), now = log_.home->wall.now(),
                 positionMin = log_.repair.behindDamage(base, std::min(offset, log_.start.offset()))] {
      const FileRef log = system.open(filePath(directory, last.base, kLogSuffix), OpenMode::read);
      const SegmentPlace first =
          placeAt(*log, last.base, std::max(positionMin, positionBefore(system, directory, *log, last, offset - 1)));
      Cut cut{.end = offset, .position = first.position};
      const ScanResult scan = scanSegment(*log, last.base,
                                          {.from = first.position,
                                           .nextOffset = first.offset,
                                           .sizeMax = last.size,
                                           .withRecords = false,
                                           .dense = rules.dense,
                                           .untilOffset = offset},
                                          [&](const record::BatchView& batch, uint64_t position) {
                                            if (batch.nextOffset() > offset)
                                              cut.end = std::min(offset, batch.baseOffset());
                                            else
                                              cut.position = position + batch.sizeBytes();
                                          });
      if (scan.stop != ScanStop::end)
        cut.damaged = scan.nextOffset;
      else
        cut.producers = rebuildProducers(system, directory, facts, cut.end, now, cut.damaged);
      return std::pair(std::move(cut), scan.stop);
    };
    auto [cut, stop] = co_await log_.home->runRetrying(Pool::read, std::move(plan));
    if (stop != ScanStop::end || cut.damaged >= log_.start.offset()) co_return log_.repair.stateUnknown(*cut.damaged);
    co_return std::move(cut);
  } catch (...) {
    const kj::Exception reason = caughtException();
    log_.repair.readFailed(base, reason);
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
}

Co<void> LogTruncation::truncateNow(Offset offset, Removed removed, Answer answer) {
  std::optional<Failure> failed = co_await awaitLock();
  if (failed) co_return finishCut(std::move(failed), *answer);
  Result<Cut> cut = co_await planCut(offset);
  if (!cut) co_return finishCut(cut.failure(), *answer);
  offset = cut->end;
  // The start may lie inside that batch, and does not go back: nothing is left above it.
  if (offset < log_.start.offset()) {
    co_await restartNow(log_.start.offset(), {}, removed, kj::mv(answer));
    co_return;
  }
  failed = co_await lowerMark(offset);
  if (failed) co_return finishCut(std::move(failed), *answer);
  // The first segment always stays, if only as an empty one.
  const Offset removeFrom =
      log_.segments.empty() || log_.segments.begin()->first < offset ? offset : log_.segments.begin()->first + 1;
  std::string aside;
  if (removed == Removed::setAside) {
    Result<std::string> made = co_await prepareSetAside(offset, log_.segments.holding(removeFrom - 1)->first);
    if (!made) co_return finishCut(made.failure(), *answer);
    aside = *made;
  }

  // From here on nobody reads at or above the cut.
  log_.appender.truncateTo(offset);
  log_.durability.truncateTo(offset);
  log_.offsets.truncateTo(offset);
  log_.derived.truncateTo(offset);
  log_.repair.forgetFrom(offset);
  log_.durability.dropWaiters(offset, truncated(log_.name, offset));
  try {
    co_await removeSegmentsFrom(removeFrom, aside);
    if (!log_.segments.empty()) {
      for (bool isDone = false; !isDone;) {
        try {
          truncateLastSegment(cut->position);
          isDone = true;
        } catch (const kj::Exception& reason) {
          if (!log_.home->mayRetry(reason)) throw;
        }
        if (!isDone) co_await log_.home->shard.after(kShortagePause);
      }
      Segment& last = *log_.segments.active().segment;
      std::vector<FileRef> files = log_.durability.unsyncedFiles();
      co_await log_.home->runRetrying(
          Pool::sync, [&system = log_.home->shard.files(), files = std::move(files), path = last.path(),
                       aborted = filePath(log_.directory, last.base(), kTransactionIndexSuffix)] {
            for (const FileRef& file : files) file->sync();
            system.open(path, OpenMode::readWrite)->sync();  // its cut, also where nothing had been appended
            // A clean stop does not sync an empty transaction index, and the next start would trust its old entries.
            if (system.exists(aborted)) system.open(aborted, OpenMode::readWrite)->sync();
          });
    }
    log_.appender.producers() = std::move(cut->producers);
    log_.appender.countProducers();
    log_.appender.producers().onHighWatermark(log_.offsets.highWatermark());
    if (log_.appender.epochs().truncateFromEnd(log_.appender.end())) log_.derived.noteEpochsChanged();
    log_.durability.syncedByTruncation();
    log_.derived.noteLogChanged();
    failed = co_await storeLoweredOffsets();
  } catch (...) {
    kj::Exception reason = caughtException();
    log_.home->diskFailed("truncating " + log_.directory, reason);
    failed = Failure(Error::kafkaStorageError, describe(reason));
  }
  finishCut(std::move(failed), *answer);
}

void LogTruncation::truncateLastSegment(uint64_t position) {
  Segment& last = *log_.segments.active().segment;
  log_.reads.checkNow(last);
  if (last.end() > log_.appender.end()) log_.segments.truncateActive(position, log_.appender.end(), lock_);
}

// After a truncation and before the next append: other records will get these offsets, and a stored high watermark
// above them would call them committed after a crash. A lack of space is waited out.
Co<std::optional<Failure>> LogTruncation::storeLoweredOffsets() {
  constexpr Duration kPause = 250ms;
  if (!log_.offsets.areStoredTooHigh()) co_return std::nullopt;
  log_.offsets.endTruncation();
  while (!log_.unusable()) {
    if (co_await log_.home->storeOffsets(log_).then([] { return true; }, [](kj::Exception&&) { return false; })) {
      co_return std::nullopt;
    }
    co_await log_.home->shard.after(kPause);
  }
  co_return log_.unusable();
}

// Before a cut: what is under way ends, and the stored durable mark goes down first, since a log shorter than its mark
// looks like loss. A full disk may refuse that; then nothing has changed.
Co<std::optional<Failure>> LogTruncation::lowerMark(Offset mark) {
  if (auto failure = co_await awaitLock()) co_return std::move(failure);
  log_.offsets.beginTruncation(mark);
  co_await log_.journal.releaseAll();
  log_.tail.end();
  if (auto failure = co_await awaitLock()) co_return std::move(failure);  // for the jobs that the release has begun
  if (!log_.durability.isListed()) co_return std::nullopt;
  try {
    // Nor may what will be written above the cut be taken for clean.
    if (log_.cleaning.cleanedTo() > mark) co_await log_.home->storeCleaned(log_.name, mark);
    log_.offsets.keepHighWatermark();
    co_await log_.home->storeOffsets(log_);
  } catch (...) {
    co_return Failure(Error::kafkaStorageError, describe(caughtException()));
  }
  log_.cleaning.truncateTo(mark);
  co_return std::nullopt;
}

void LogTruncation::finishCut(std::optional<Failure> failed, kj::PromiseFulfiller<Result<void>>& answer) {
  lock_ = {};
  log_.offsets.endTruncation();
  log_.home->touch(log_);
  answer.fulfill(failed ? Result<void>(std::move(*failed)) : Result<void>());
  log_.durability.advanceDurable();
  log_.derived.startWork();
}

// Writes the producers and epochs that an emptied log begins with. A lack of space is waited out.
Co<std::optional<Failure>> LogTruncation::storeRestartState(Offset offset, Buffer producerSnapshot) {
  constexpr Duration kPause = 250ms;
  if (producerSnapshot.empty() && log_.appender.epochs().entries().empty()) co_return std::nullopt;
  const std::string snapshot(asText(producerSnapshot));
  while (!log_.unusable()) {
    try {
      log_.appender.makeDirectory();
      co_await log_.home->runRetrying(Pool::sync, [&system = log_.home->shard.files(), directory = log_.directory,
                                                   offset, snapshot, epochs = log_.appender.epochs().encode()] {
        if (!snapshot.empty()) system.replaceFile(filePath(directory, offset, kSnapshotSuffix), snapshot);
        system.replaceFile(directory + "/" + std::string(kLeaderEpochFile), epochs);
      });
      co_return std::nullopt;
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) throw;
    }
    co_await log_.home->shard.after(kPause);
  }
  co_return log_.unusable();
}

Co<void> LogTruncation::restartNow(Offset offset, RestartState state, Removed removed, Answer answer) {
  ProducerState producers;
  if (!state.producerSnapshot.empty()) {
    if (auto decoded = producers.decodeSnapshot(state.producerSnapshot); !decoded)
      co_return finishCut(decoded.failure(), *answer);
  }
  LeaderEpochs epochs;
  for (const EpochStart& entry : state.epochs) {
    if (entry.start < offset) epochs.assign(entry.epoch, entry.start);
  }
  // Should we stop half-way, the log is one that lost its end, not one that claims to be whole.
  std::optional<Failure> failed = co_await lowerMark(Offset(0));
  if (failed) co_return finishCut(std::move(failed), *answer);
  std::string aside;
  if (removed == Removed::setAside) {
    Result<std::string> made = co_await prepareSetAside(log_.start.offset(), std::nullopt);
    if (!made) co_return finishCut(made.failure(), *answer);
    aside = *made;
  }
  log_.durability.dropWaiters(Offset(-1), truncated(log_.name, offset));
  log_.start.restartAt(offset);
  log_.appender.restartAt(offset, std::move(producers), std::move(epochs));
  log_.durability.restartAt(offset);
  log_.offsets.restartAt(offset);
  log_.derived.truncateTo(Offset(0));
  log_.repair.forgetFrom(Offset(0));
  log_.derived.noteLogChanged();
  try {
    co_await removeSegmentsFrom(Offset(0), aside);
    failed = co_await storeRestartState(offset, std::move(state.producerSnapshot));
    if (!failed) failed = co_await log_.start.storeNewStart();
    if (!failed) failed = co_await storeLoweredOffsets();
  } catch (...) {
    kj::Exception reason = caughtException();
    // Old segments may be left, which the log no longer knows. Only a restart can sort that out.
    log_.home->diskFailed("emptying " + log_.directory, reason);
    failed = Failure(Error::kafkaStorageError, describe(reason));
  }
  finishCut(std::move(failed), *answer);
}

}  // namespace mq::storage
