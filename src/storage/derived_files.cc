#include "storage/derived_files.h"

#include <algorithm>

#include "base/crc32c.h"
#include "storage/checksums.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {
constexpr uint64_t kIdleSecondsMax = 256;  // fewer bytes are never worth a snapshot
}  // namespace

DerivedFiles::DerivedFiles(LogParts& log, const RecoveredLog& recovered)
    : log_(log),
      changed_(recovered.exists && !recovered.wasClean),
      epochsDirty_(recovered.epochsChanged),
      epochsSum_(recovered.epochsSum),
      recent_(recovered.snapshots),
      scrub_(recovered.scrub) {}

std::optional<Offset> DerivedFiles::firstPending() const {
  return sealed_.empty() ? std::nullopt : std::optional(sealed_.front());
}

bool DerivedFiles::isPending(Offset base) const { return std::ranges::find(sealed_, base) != sealed_.end(); }

void DerivedFiles::noteSealed(Offset base) {
  sealed_.push_back(base);
  takeSnapshot();
}

void DerivedFiles::takeSnapshot() {
  const auto& [end, bytes] = snapshots_.emplace_back(log_.appender.end(), log_.appender.producers().encodeSnapshot());
  const Segment& active = *log_.segments.active().segment;
  if (recent_.empty() || recent_.back().segment.facts.end != end) {
    if (active.size() == 0 || active.end() != end) return;
    recent_.emplace_back();
  }
  recent_.back().sum = crc32c(bytes);
  if (active.size() > 0) recent_.back().segment = active.summary();
}

uint64_t DerivedFiles::bytesSinceSnapshot() const {
  if (log_.segments.empty()) return 0;
  const Segment& active = *log_.segments.active().segment;
  const bool isInActive = !recent_.empty() && recent_.back().segment.facts.base == active.base();
  return active.size() - (isInActive ? std::min(recent_.back().segment.facts.size, active.size()) : 0);
}

// A large snapshot is taken less often.
uint64_t DerivedFiles::bytesPerSnapshot() const {
  constexpr uint64_t kProducers = 10'000;
  return log_.home->scheduler.sizes().snapshotBytes * (1 + log_.appender.producers().size() / kProducers);
}

void DerivedFiles::snapshotIfDue() {
  const uint64_t bytes = bytesSinceSnapshot();
  if (bytes * kIdleSecondsMax < bytesPerSnapshot()) return;
  if (bytes >= bytesPerSnapshot()) snapshotActive();
  if (!std::exchange(awaitsIdle_, true)) log_.tasks.add(snapshotWhenIdle());
}

// Fewer bytes are worth a snapshot after a longer pause: a tenth of them after ten seconds.
Co<void> DerivedFiles::snapshotWhenIdle() {
  constexpr uint64_t kLookSeconds = 2;
  for (uint64_t idle = 0; idle < kIdleSecondsMax && bytesSinceSnapshot() > 0;) {
    const Offset end = log_.appender.end();
    co_await log_.home->shard.after(std::chrono::seconds(kLookSeconds));
    idle = log_.appender.end() == end ? idle + kLookSeconds : 0;
    if (bytesSinceSnapshot() * idle >= bytesPerSnapshot()) snapshotActive();
  }
  awaitsIdle_ = false;
}

void DerivedFiles::snapshotActive() {
  log_.appender.flush();
  if (log_.unusable() || !log_.locks.admits(LogOp::append) || log_.locks.has(LogOp::move) ||
      log_.home->shortage != DiskShortage::none)
    return;
  try {
    log_.segments.active().segment->flushIndexes();
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) log_.home->diskFailed("writing the indexes of " + log_.directory, reason);
    return;
  }
  takeSnapshot();
  startWork();
  // A snapshot counts once the recovery point has reached it.
  if (log_.durability.hasUnsynced() && log_.settings().durability == config::Durability::fsync)
    log_.durability.requestSyncLater();
}

// Returns those whose files can go. A few stay, because a power cut may take the newest, which are not synced.
std::vector<Offset> DerivedFiles::takeOldSnapshots() {
  const size_t kept = stopping_ ? 1 : 3;
  std::vector<Offset> old;
  if (!stopping_ && (!log_.locks.admits(LogOp::append) || log_.locks.has(LogOp::move))) return old;
  auto at = recent_.begin();
  for (; at != recent_.end(); ++at) {
    const SegmentFacts& facts = at->segment.facts;
    const bool isPassed =
        std::cmp_greater(recent_.end() - at, kept) &&
        (stopping_ || std::next(at, static_cast<int>(kept))->segment.facts.end <= log_.offsets.sentMark());
    if (!isPassed && log_.segments.contains(facts.base)) break;
    // The snapshot of a roll stays with its segment.
    const bool isInside = log_.segments.contains(facts.base) && facts.end < log_.segments.at(facts.base).segment->end();
    if (isInside || (!log_.segments.empty() && facts.end < log_.segments.begin()->first)) old.push_back(facts.end);
  }
  recent_.erase(recent_.begin(), at);
  return old;
}

void DerivedFiles::truncateTo(Offset end) {
  std::erase_if(recent_, [&](const Checksums::OfSnapshot& snapshot) { return snapshot.segment.facts.end > end; });
  std::erase_if(snapshots_, [&](const auto& snapshot) { return snapshot.first > end; });
}

void DerivedFiles::storeScrubPosition(ScrubPosition position) {
  scrub_ = position;
  if (!log_.unusable() && log_.locks.admits(LogOp::append)) storeChecksums();
}

void DerivedFiles::startWork() {
  if (!log_.locks.admits(LogOp::derive) || log_.isRemoved() || log_.offline()) return;
  log_.tasks.add(work(log_.locks.begin(LogOp::derive)));
}

void DerivedFiles::noteEpochsChanged() {
  epochsDirty_ = true;
  if (log_.appender.epochs().entries().size() > 1 && !std::exchange(awaitsEpochNote_, true))
    log_.tasks.add(noteEpochsSoon());
}

// After a crash, only `checksums` can show that a batch beside a change of the epoch is damaged. It needs no sync, so a
// failover of many partitions does not delay their producers, as their checkpoints would.
Co<void> DerivedFiles::noteEpochsSoon() {
  do co_await log_.home->shard.after(500ms);
  while (!log_.unusable() && !(log_.locks.admits(LogOp::derive) && log_.locks.admits(LogOp::append)));
  awaitsEpochNote_ = false;
  if (log_.unusable() || !epochsDirty_ || log_.segments.empty()) co_return;
  checksumsDirty_ = true;
  co_await work(log_.locks.begin(LogOp::derive), true);
}

void DerivedFiles::storeChecksums() {
  checksumsDirty_ = true;
  startWork();
}

// Writes producer snapshots and the epoch checkpoint, and syncs the indexes of sealed segments, until nothing is left.
// They are derived, so lack of space only means that the durable mark stays behind and a later round tries again.
Co<void> DerivedFiles::work(LogLock lock, bool defersEpochs) {
  co_await kj::evalLater([] {});  // after the write that the work belongs to
  bool full = false;
  while (!full && !log_.offline() && !log_.isRemoved() &&
         ((epochsDirty_ && !defersEpochs) || checksumsDirty_ || !snapshots_.empty() || !sealed_.empty())) {
    defersEpochs &= snapshots_.empty() && sealed_.empty();
    const bool writesEpochs = !defersEpochs && std::exchange(epochsDirty_, false);
    std::string epochs = writesEpochs ? log_.appender.epochs().encode() : std::string();
    if (writesEpochs) epochsSum_ = crc32c(asBytes(epochs));
    checksumsDirty_ = false;
    const std::vector<Offset> old = takeOldSnapshots();
    Checksums checksums{.epochs = epochsSum_,
                        .unconfirmed = log_.repair.unconfirmedBatch(),
                        .epochsFall = log_.repair.epochsFall(),
                        .scrub = scrub_,
                        .damaged = log_.repair.toRemember(),
                        .snapshots = recent_};
    if (defersEpochs && !log_.segments.empty())
      checksums.activeEpochs = log_.repair.epochsOf({log_.segments.active().segment->base(), log_.appender.end()});
    for (const auto& [base, held] : log_.segments) checksums.add(held.segment->summary());
    // A snapshot that found no space is tried again, unless its segment is deleted by now.
    std::erase_if(snapshots_, [&](const auto& snapshot) {
      return log_.segments.empty() || snapshot.first < log_.segments.begin()->first;
    });
    const ptrdiff_t snapshotCount = std::ssize(snapshots_);
    std::vector<Offset> sealed = sealed_;
    bool moved = !sealed.empty();
    // A clean stop trusts none of these blindly, so it need not sync them: what a power cut takes is rebuilt.
    // But a transaction index that it leaves empty would say that nothing was aborted.
    // Only the snapshot of a roll knows the producers of earlier segments once these are deleted.
    bool sync = sealed.size() > (stopping_ ? 1 : 0);
    std::optional<kj::Exception> failed;
    try {
      co_await log_.home->runRetrying(
          Pool::sync, [&system = log_.home->shard.files(), directory = log_.directory, epochs = std::move(epochs),
                       snapshots = snapshots_, checksums = std::move(checksums), sealed, old, sync] {
            for (const auto& [offset, bytes] : snapshots) {
              if (offset.value() == 0) continue;
              FileRef file = system.open(filePath(directory, offset, kSnapshotSuffix), OpenMode::create);
              file->truncate(0);
              file->write(0, Bytes(bytes));
              if (sync) file->sync();
            }
            bool names = sync && !sealed.empty(), hasAborted = false;
            for (Offset base : sealed) {
              for (std::string_view suffix : {kTransactionIndexSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
                if (!sync && suffix != kTransactionIndexSuffix) continue;
                // On a full disk, retention does not wait for this job.
                const FileRef file = openUnlessGone(system, filePath(directory, base, suffix), OpenMode::readWrite);
                if (!file || (!sync && file->size() == 0)) continue;
                file->sync();
                names = true;
                hasAborted |= suffix == kTransactionIndexSuffix && file->size() > 0;
              }
            }
            if (names) system.syncDirectory(directory);
            if (!epochs.empty()) system.replaceFile(directory + "/" + std::string(kLeaderEpochFile), epochs);
            writeChecksums(system, directory, checksums);
            // A start believes a transaction index that has no checksum.
            const std::string noted = fmt::format("{}/{}", directory, kChecksumsFile);
            if (const FileRef file = hasAborted ? openUnlessGone(system, noted, OpenMode::readWrite) : nullptr) {
              file->sync();
              system.syncDirectory(directory);
            }
            for (const Offset offset : old) removeUnlessGone(system, filePath(directory, offset, kSnapshotSuffix));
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
      snapshots_.erase(snapshots_.begin(), snapshots_.begin() + std::min(snapshotCount, std::ssize(snapshots_)));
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
