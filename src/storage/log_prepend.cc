// LogTruncation: puts a segment in front of the log. Like a truncation, this needs the log to itself.
#include <kj/common.h>

#include "storage/clean_job.h"
#include "storage/file_names.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

// Gives the validated file a segment's name and indexes. Until the lower start is stored, recovery removes them.
IndexCounts placeOlderSegment(FileSystem& files, const std::string& directory, const OlderSegment& older,
                              const SegmentFacts& facts, bool hasGaps, uint32_t indexInterval) {
  const auto [base, end] = older.offsets;
  if (hasGaps && gapsBelow(files, directory) < end)
    files.replaceFile(directory + "/" + std::string(kCompactedFile), fmt::format("{}\n", end));
  removeFiles(files, directory, base, "");
  files.replaceFile(filePath(directory, base, kTransactionIndexSuffix), asText(encodeIndex(older.aborted)));
  files.rename(olderSegmentPath(directory, base), filePath(directory, base, kLogSuffix));
  files.syncDirectory(directory);
  return rebuildIndexes(files, directory, facts, indexInterval);
}

// Recovery takes the epochs of sealed segments from the checkpoint, so it must have them before the lower start is
// stored.
Co<std::optional<Failure>> storeEpochs(LogParts& log) {
  // A round that is under way may leave the checkpoint out.
  while (log.locks.has(LogOp::derive) && !log.unusable()) co_await log.locks.changed();
  log.derived.noteEpochsChanged();
  log.derived.startWork();
  while (log.locks.has(LogOp::derive) && !log.unusable()) co_await log.locks.changed();
  if (auto unusable = log.unusable()) co_return unusable;
  if (log.derived.isDiskFull())
    co_return failure(Error::kafkaStorageError, "{}: the disk has no space for the leader epoch checkpoint", log.name);
  co_return std::nullopt;
}

}  // namespace

kj::Promise<Result<void>> LogTruncation::prepend(OlderSegment older) {
  if (auto failure = log_.unusable()) return Result<void>(std::move(*failure));
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  log_.tasks.add(prependNow(std::move(older), kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

Co<void> LogTruncation::prependNow(OlderSegment older, Answer answer) {
  const bool hasFile = older.offsets.first < older.offsets.end;
  const std::string directory = log_.directory;
  Result<CheckedSegment> checked = CheckedSegment();
  if (log_.locks.has(LogOp::move)) checked = failure(Error::invalidRequest, "{} is moving to another disk", log_.name);
  if (hasFile && checked) checked = co_await checkOlder(older.offsets);
  if (!checked) co_return answer->fulfill(checked.failure());

  log_.appender.flush();
  if (auto failure = log_.unusable()) co_return answer->fulfill(std::move(*failure));
  const Offset first = log_.segments.empty() ? log_.start.offset() : log_.segments.begin()->first;
  if (!log_.locks.admits(LogOp::prepend) || log_.directory != directory || !log_.start.isStored() ||
      !log_.durability.isListed() || older.offsets.end != first || older.start < older.offsets.first ||
      older.start >= log_.start.offset())
    co_return answer->fulfill(failure(Error::invalidRequest, "{} has changed in the meantime", log_.name));

  lock_ = log_.locks.begin(LogOp::prepend);
  const Offset startBefore = log_.start.offset();
  std::optional<Failure> failed;
  try {
    // No local clean has seen these records. The next one must map every key, or a tombstone could outlive its effect.
    if (log_.cleaning.cleanedTo() > older.start) co_await log_.home->storeCleaned(log_.name, older.start);
    log_.cleaning.truncateTo(older.start);
    if (hasFile) co_await insertOlder(older, *checked);
    log_.appender.epochs().extendBackwards(older.epochs, older.start);
    failed = co_await storeEpochs(log_);
    if (!failed && log_.start.offset() != startBefore)
      failed = failure(Error::invalidRequest, "records of {} were deleted in the meantime", log_.name);
    if (!failed) failed = co_await log_.start.lowerTo(older.start);
  } catch (...) {
    failed = log_.ioFailed("adding a segment to " + log_.directory, caughtException());
  }
  finishCut(std::move(failed), *answer);
  log_.start.dropSegmentsBelowStart();
}

// Reads and syncs the whole file, while appends go on.
Co<Result<LogTruncation::CheckedSegment>> LogTruncation::checkOlder(OffsetRange offsets) {
  auto check = [&files = log_.home->shard.files(), path = olderSegmentPath(log_.directory, offsets.first),
                offsets]() -> Result<CheckedSegment> {
    const auto [base, end] = offsets;
    if (!files.exists(path)) return failure(Error::invalidRequest, "{} is not there; the log may have moved", path);
    const FileRef file = files.open(path, OpenMode::readWrite);
    int64_t covered = 0;
    auto count = [&](const record::BatchView& batch, uint64_t) { covered += batch.nextOffset() - batch.baseOffset(); };
    const ScanResult scan = scanSegment(*file, base, {.nextOffset = base}, count);
    if (scan.stop != ScanStop::end || scan.nextOffset > end) {
      return failure(Error::corruptMessage, "{} is not a segment of the offsets [{}, {}): {}", path, base, end,
                     scan.problem.empty() ? "it reaches beyond them" : scan.problem);
    }
    file->sync();
    return CheckedSegment{
        {base, scan.nextOffset, scan.validEnd, scan.maxTimestamp, scan.maxTimestampOffset, file->modified()},
        covered != end - base};
  };
  const LogLock lock = log_.locks.begin(LogOp::validate);
  try {
    co_return co_await log_.home->shard.run(Pool::background, std::move(check));
  } catch (...) {
    co_return log_.ioFailed("checking a recalled segment of " + log_.directory, caughtException());
  }
}

Co<void> LogTruncation::insertOlder(const OlderSegment& older, CheckedSegment checked) {
  if (log_.segments.empty()) {  // the older segment must not become the active one
    log_.appender.openSegment(log_.appender.end());
    log_.durability.requestSync();
  }
  auto place = [&files = log_.home->shard.files(), directory = log_.directory, older, checked,
                interval = log_.segments.context().indexIntervalBytes] {
    return placeOlderSegment(files, directory, older, checked.facts, checked.hasGaps, interval);
  };
  const IndexCounts indexes = co_await log_.home->shard.run(Pool::sync, std::move(place));
  auto segment = std::make_unique<Segment>(log_.segments.context(), checked.facts);
  segment->adoptIndexes(indexes);
  segment->adoptTransactions(older.aborted.size(), sumOf(older.aborted));
  log_.segments.insert(
      {.segment = std::move(segment), .firstAppend = older.lastAppend, .lastAppend = older.lastAppend});
  log_.segments.setGapsEnd(std::nullopt);
  log_.home->rolledLogs.insert(log_.name);
}

std::string olderSegmentPath(const std::string& directory, Offset base) {
  return filePath(directory, base, kLogSuffix) + std::string(kCleanedSuffix);
}

}  // namespace mq::storage
