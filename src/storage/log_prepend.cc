// LogTruncation: puts a segment in front of the log. Like a truncation, this needs the log to itself.
#include <algorithm>

#include "storage/clean_job.h"
#include "storage/file_names.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

// Validates the downloaded file and gives it a segment's name. Until the lower start is stored, recovery removes it.
Result<RecoveredSegment> placeOlderSegment(FileSystem& files, const std::string& directory, const std::string& path,
                                           const OlderSegment& older) {
  const auto [base, end] = older.offsets;
  FileRef file = files.open(path, OpenMode::readWrite);
  int64_t offsets = 0;
  const ScanResult scan = scanSegment(*file, base, {.nextOffset = base}, [&](const record::BatchView& batch, uint64_t) {
    offsets += batch.nextOffset() - batch.baseOffset();
  });
  if (scan.stop != ScanStop::end || scan.nextOffset > end) {
    return failure(Error::corruptMessage, "{} is not a segment of the offsets [{}, {}): {}", path, base, end,
                   scan.problem.empty() ? "it reaches beyond them" : scan.problem);
  }
  file->sync();
  if (offsets != end - base && gapsBelow(files, directory) < end)
    files.replaceFile(directory + "/" + std::string(kCompactedFile), fmt::format("{}\n", end));
  removeFiles(files, directory, base, "");
  files.replaceFile(filePath(directory, base, kTransactionIndexSuffix), asText(encodeIndex(older.aborted)));
  files.rename(path, filePath(directory, base, kLogSuffix));
  files.syncDirectory(directory);
  return RecoveredSegment{.facts = {base, scan.nextOffset, scan.validEnd, scan.maxTimestamp, scan.maxTimestampOffset},
                          .modified = older.lastAppend,
                          .indexes = {},
                          .aborted = older.aborted.size()};
}

}  // namespace

kj::Promise<Result<void>> LogTruncation::prepend(OlderSegment older) {
  log_.appender.flush();
  if (auto failure = log_.unusable()) return Result<void>(std::move(*failure));
  const Offset first = log_.segments.empty() ? log_.start.offset() : log_.segments.begin()->first;
  if (exclusive_ || log_.cleaning.isReplacing() || !log_.start.isStored() || !log_.durability.isListed() ||
      older.offsets.end != first || older.start < older.offsets.first || older.start >= log_.start.offset())
    return Result<void>(failure(Error::invalidRequest, "{} has changed in the meantime", log_.name));
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  exclusive_ = true;
  log_.tasks.add(prependNow(std::move(older), kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

Co<void> LogTruncation::prependNow(OlderSegment older, Answer answer) {
  std::optional<Failure> failed;
  try {
    if (older.offsets.first < older.offsets.end) failed = co_await insertOlder(older);
    if (!failed) {
      log_.appender.epochs().extendBackwards(older.epochs, older.start);
      log_.derived.noteEpochsChanged();
      failed = co_await log_.start.lowerTo(older.start);
    }
  } catch (...) {
    failed = log_.ioFailed("adding a segment to " + log_.directory, caughtException());
  }
  finishCut(std::move(failed), *answer);
  log_.start.dropSegmentsBelowStart();
}

Co<std::optional<Failure>> LogTruncation::insertOlder(const OlderSegment& older) {
  if (log_.segments.empty()) {  // the older segment must not become the active one
    log_.appender.openSegment(log_.appender.end());
    log_.durability.requestSync();
  }
  auto place = [&files = log_.home.shard.files(), directory = log_.directory, older,
                path = olderSegmentPath(log_.directory, older.offsets.first)] {
    return placeOlderSegment(files, directory, path, older);
  };
  Result<RecoveredSegment> placed = co_await log_.home.shard.run(Pool::sync, std::move(place));
  if (!placed) co_return placed.failure();
  auto segment = std::make_unique<Segment>(log_.segments.context(), placed->facts);
  segment->adoptTransactions(*placed->aborted);
  log_.segments.insert(
      {.segment = std::move(segment), .firstAppend = placed->modified, .lastAppend = placed->modified});
  log_.segments.setGapsEnd(std::nullopt);
  log_.home.rolledLogs.insert(log_.name);
  co_return std::nullopt;
}

std::string olderSegmentPath(const std::string& directory, Offset base) {
  return filePath(directory, base, kLogSuffix) + std::string(kCleanedSuffix);
}

}  // namespace mq::storage
