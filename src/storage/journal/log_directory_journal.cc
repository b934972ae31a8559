// LogDirectory: the life of the journal, from the replay at the start through checkpoints to its removal.
#include <algorithm>

#include "base/wording.h"
#include "storage/directory_files.h"
#include "storage/journal/format.h"
#include "storage/journal/replay.h"
#include "storage/log_directory_state.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr Duration kJournalTick = 1s;
// On a slow disk, a short journal is replayed soon, and reuses blocks that the file system has allocated already. Such
// checkpoints take at most this fraction of the time.
constexpr uint64_t kSlowJournalBytes = 48_MiB;
constexpr int kSlowCheckpointShare = 10;
constexpr uint64_t kJournalDiskShare = 20;  // the journal takes at most this fraction of the file system

}  // namespace

void LogDirectory::State::openJournal(bool hasOtherNodes) {
  FileSystem& files = shard.files();
  const Replayed replayed = replayJournal(files, shard.log(), *identity, catalog, options.path, [&] {
    // No disk loses the whole directory. Whoever has left it out of a copy can still put it back.
    if (!hasOtherNodes || !files.exists(path(kJournalDirectory))) return JournalDamage::refuse;
    renewId();
    return JournalDamage::acceptLoss;
  });
  if (replayed.damage) {
    shard.log().error("checkpoint-damaged",
                      "the journal is damaged: {}. It was moved to {}. The node copies what it has lost from other "
                      "replicas, and a partition without one stays offline; see: mq help recovery",
                      *replayed.damage, path(kQuarantineDirectory));
    clean = false;
  }
  replayedBytes = replayed.bytes;
  replayedTails = replayed.tails;
  if (replayed.bytes > 0) {
    shard.log().info("journal-replayed", "{}: {} bytes of {} were copied from the journal", options.path,
                     replayed.bytes, counted(replayed.logs, "partition"));
  }
  reserved =
      files.exists(path(kReserveFile)) && files.open(path(kReserveFile), OpenMode::read)->size() >= reserveBytes(space);
  space = files.space(options.path);
  judgeSpace();
  if (options.journalBytes == 0 || space.isInMemory) return;
  journal =
      std::make_shared<Journal>(files, shard.scheduler(), shard.log(), identity, options.path, shard.random().uuid(),
                                std::min(options.journalBytes, space.total / kJournalDiskShare));
  tellJournalSpace();
  // A deferred append is acknowledged, so its write must not lack space.
  if (options.tailBytes > 0 && space.keepsReservations)
    tails = std::make_shared<TailMemory>(std::max(options.tailBytes, TailFile::kBytesMin));
}

void LogDirectory::State::tellJournalSpace() {
  if (journal) journal->setSpareSpace(space.available - std::min(space.available, floorBytes(space)));
}

void LogDirectory::State::wakeJournal() {
  if (journalWake) journalWake->fulfill();
  if (!closingSince && !std::exchange(watchesJournal, true)) tasks.add(watchJournal());
  if (!closingSince && !std::exchange(erasesJournal, true)) tasks.add(eraseJournalRegularly());
}

Co<void> LogDirectory::State::eraseJournalRegularly() {
  while (!offline && !closingSince) {
    co_await shard.after(options.journalEraseInterval);
    if (journal->eraseSoon()) wakeJournal();
  }
}

// Runs only while the journal has live frames or files to erase, so an idle node has no timer for it.
Co<void> LogDirectory::State::watchJournal() {
  Instant due = shard.now() + options.checkpointAge;
  Instant mayBeEarly;
  uint64_t writtenBefore = 0;
  int attempts = 0;
  while (!offline && !journal->goIdle()) {
    if (!journal->status().isUrgent) {
      auto wake = kj::newPromiseAndFulfiller<void>();
      journalWake = kj::mv(wake.fulfiller);
      co_await shard.after(std::min(kJournalTick, options.checkpointAge)).exclusiveJoin(kj::mv(wake.promise));
    }
    const Journal::Status status = journal->status();
    bool isDone = false;
    try {
      const Instant began = shard.now();
      const bool isLong = !shard.scheduler().isFast() && journal->figures().liveBytes >= kSlowJournalBytes;
      if (std::exchange(isCheckpointDue, false) || status.isUrgent || began >= due || (isLong && began >= mayBeEarly)) {
        due = began + options.checkpointAge;
        isDone = co_await checkpoint(status);
        mayBeEarly = began + kSlowCheckpointShare * (shard.now() - began);
      } else {
        if (std::exchange(writtenBefore, status.progress.written) == status.progress.written) {
          co_await shard.run(Pool::journal, [resting = journal] { resting->rest(); });
        }
        isDone = true;
      }
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) {
        fail("writing the head of the journal", reason);
      } else if (!shortenReserve(reason, "the head of the journal", attempts++) && !isShortage(reason)) {
        shard.log().warning("disk-full",
                            "{} has no space for the head of the journal; deletions wait until you free some",
                            options.path);
      }
    }
    if (isDone) {
      attempts = 0;
      continue;
    }
    due = shard.now();
    co_await shard.after(kJournalTick);
  }
  watchesJournal = false;
}

// False: a log could not be synced.
Co<bool> LogDirectory::State::checkpoint(Journal::Status status) {
  const uint64_t first = journal->beginCheckpoint();
  std::vector<kj::Promise<bool>> syncs;
  for (ShardLogs* member : members) {
    if (member == nullptr) continue;
    syncs.push_back(shard.call(member->shard.index(), [member] { return member->journal.syncLogs(false); }));
  }
  bool isSynced = true;
  for (auto& sync : syncs) isSynced &= co_await sync;
  if (status.isSuspended) co_await shard.after(kJournalTick);  // before the journal tries the full disk again
  if (!isSynced || keepsJournal || offline) co_return false;
  Journal::ThreadClaim claim = journal->claimForThread();
  const Journal::Waiter wake = [weak = std::weak_ptr(changes)](Shard& here) {
    here.post(0, [weak] {
      if (const auto alive = weak.lock()) alive->notify();
    });
  };
  while (journal->awaitShardWrite(wake)) co_await changes->wait();
  co_await shard.run(Pool::journal,
                     [finishing = journal, first, held = std::move(claim)] { finishing->finishCheckpoint(first); });
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member] { member->journal.advance(); });
  }
  co_return true;
}

// Leaves format 1, unless the catalog's journal could not be folded in.
Co<void> LogDirectory::State::closeJournal() {
  auto remove = [&files = shard.files(), closing = journal, file = identity, root = options.path] {
    if (closing) closing->close();
    removeJournal(files, *file, root);
  };
  co_await runRetrying(journal ? Pool::journal : Pool::sync, std::move(remove));
}

uint64_t LogDirectory::tailBytes() const { return state_->tails ? state_->tails->usedBytes.load() : 0; }

JournalFigures LogDirectory::journalFigures() const {
  JournalFigures figures = state_->journal ? state_->journal->figures() : JournalFigures();
  figures.replayedBytes = state_->replayedBytes;
  return figures;
}

}  // namespace mq::storage
