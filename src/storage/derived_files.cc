#include "storage/derived_files.h"

#include <algorithm>

#include "base/crc32c.h"
#include "storage/checksums.h"
#include "storage/file_names.h"
#include "storage/shard_logs.h"

namespace mq::storage {

DerivedFiles::DerivedFiles(LogParts& log, const RecoveredLog& recovered)
    : log_(log),
      changed_(recovered.exists && !recovered.wasClean),
      epochsDirty_(recovered.epochsChanged),
      epochsSum_(recovered.epochsSum) {}

std::optional<Offset> DerivedFiles::firstPending() const {
  return sealed_.empty() ? std::nullopt : std::optional(sealed_.front());
}

bool DerivedFiles::isPending(Offset base) const { return std::ranges::find(sealed_, base) != sealed_.end(); }

void DerivedFiles::noteSealed(Offset base) {
  sealed_.push_back(base);
  snapshots_.emplace_back(log_.appender.end(), log_.appender.producers().encodeSnapshot());
}

void DerivedFiles::startWork() {
  if (!log_.locks.admits(LogOp::derive) || log_.isRemoved() || log_.offline()) return;
  log_.tasks.add(work(log_.locks.begin(LogOp::derive)));
}

void DerivedFiles::storeChecksums() {
  checksumsDirty_ = true;
  startWork();
}

// Writes producer snapshots and the epoch checkpoint, and syncs the indexes of sealed segments, until nothing is left.
// They are derived, so lack of space only means that the durable mark stays behind and a later round tries again.
Co<void> DerivedFiles::work(LogLock lock) {
  co_await kj::evalLater([] {});  // after the write that the work belongs to
  bool full = false;
  while (!full && !log_.offline() && !log_.isRemoved() &&
         (epochsDirty_ || checksumsDirty_ || !snapshots_.empty() || !sealed_.empty())) {
    std::string epochs = epochsDirty_ ? log_.appender.epochs().encode() : std::string();
    if (epochsDirty_) epochsSum_ = crc32c(asBytes(epochs));
    epochsDirty_ = checksumsDirty_ = false;
    Checksums checksums{.epochs = epochsSum_};
    for (const auto& [base, held] : log_.segments) checksums.add(held.segment->facts(), held.segment->abortedSum());
    auto snapshots = std::exchange(snapshots_, {});
    std::vector<Offset> sealed = sealed_;
    bool moved = !sealed.empty();
    // A clean stop trusts none of these blindly, so it need not sync them: what a power cut takes is rebuilt.
    // But a transaction index that it leaves empty would say that nothing was aborted.
    // Only the snapshot of a roll knows the producers of earlier segments once these are deleted.
    bool sync = !stopping_ || sealed.size() > 1;
    std::optional<kj::Exception> failed;
    try {
      co_await log_.home->runRetrying(
          Pool::sync, [&system = log_.home->shard.files(), directory = log_.directory, epochs = std::move(epochs),
                       snapshots = std::move(snapshots), checksums = std::move(checksums), sealed, sync] {
            for (const auto& [offset, bytes] : snapshots) {
              if (offset.value() == 0) continue;
              FileRef file = system.open(filePath(directory, offset, kSnapshotSuffix), OpenMode::create);
              file->truncate(0);
              file->write(0, Bytes(bytes));
              if (sync) file->sync();
            }
            bool names = sync && !sealed.empty();
            for (Offset base : sealed) {
              for (std::string_view suffix : {kTransactionIndexSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
                if (!sync && suffix != kTransactionIndexSuffix) continue;
                std::string path = filePath(directory, base, suffix);
                if (!system.exists(path)) continue;
                FileRef file = system.open(path, OpenMode::readWrite);
                if (!sync && file->size() == 0) continue;
                file->sync();
                names = true;
              }
            }
            if (names) system.syncDirectory(directory);
            if (!epochs.empty()) system.replaceFile(directory + "/" + std::string(kLeaderEpochFile), epochs);
            writeChecksums(system, directory, checksums);
          });
    } catch (...) {
      failed.emplace(caughtException());
    }
    if (failed && isNoSpace(*failed)) {
      epochsDirty_ = true;
      full = true;
    } else if (failed && !log_.isRemoved()) {
      log_.home->diskFailed("writing the index and snapshot files of " + log_.directory, *failed);
    } else if (!failed) {
      // By value: segments may have been deleted meanwhile.
      std::erase_if(sealed_, [&](Offset base) { return std::ranges::find(sealed, base) != sealed.end(); });
      log_.home->touch(log_);
      if (moved) log_.home->markMoved();
    }
  }
  diskFull_ = full;
  lock = {};
  log_.start.dropSegmentsBelowStart();
}

Co<void> DerivedFiles::writeFinalState() {
  if (log_.offline() || log_.isRemoved() || log_.segments.empty() || !changed_) co_return;
  for (bool isSealed = false; !isSealed;) {
    try {
      Segment& active = *log_.segments.active().segment;
      log_.reads.ensureIndexes(active);
      active.seal();
      isSealed = stopping_ = true;
      noteSealed(active.base());
    } catch (...) {
      kj::Exception reason = caughtException();
      if (!isShortage(reason)) log_.home->diskFailed("closing " + log_.directory, reason);
      if (!log_.home->mayRetry(reason)) co_return;  // without the snapshot, the next start scans the active segment
    }
    if (!isSealed) co_await log_.home->shard.after(kShortagePause);
  }
  startWork();
  changed_ = false;
}

}  // namespace mq::storage
