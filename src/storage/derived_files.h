// DerivedFiles: writes the files beside the segments of one log on a pool: producer snapshots, the leader epoch
// checkpoint and the checksums. It also syncs the indexes of sealed segments. The recovery point waits for that.
#pragma once
#include <optional>
#include <utility>
#include <vector>

#include "runtime/coro.h"
#include "storage/log.h"
#include "storage/log_locks.h"
#include "storage/recovery.h"

namespace mq::storage {

class DerivedFiles {
 public:
  DerivedFiles(LogParts& log, const RecoveredLog& recovered);

  bool isDiskFull() const { return diskFull_; }  // the last attempt found no space
  // Sealed segments whose derived files are not synced yet.
  std::optional<Offset> firstPending() const;
  bool isPending(Offset base) const;
  void forget(Offset base) { std::erase(sealed_, base); }

  void noteLogChanged() { changed_ = true; }
  void noteEpochsChanged();
  void noteSealed(Offset base);  // also takes the producer snapshot at the log end
  // Takes a producer snapshot if enough was appended since the last, so that a recovery need not read those batches.
  void snapshotIfDue();
  void truncateTo(Offset end);
  ScrubPosition scrubPosition() const { return scrub_; }
  void storeScrubPosition(ScrubPosition position);
  void startWork();
  void storeChecksums();  // all other work does that too
  // For a clean stop: begins to store the state at the log end, so that the next start reads no record.
  Co<void> writeFinalState();

 private:
  Co<void> work(LogLock lock, bool defersEpochs = false);
  Co<void> noteEpochsSoon();
  uint64_t bytesSinceSnapshot() const;
  uint64_t bytesPerSnapshot() const;
  void takeSnapshot();
  void snapshotActive();
  Co<void> snapshotWhenIdle();
  std::vector<Offset> takeOldSnapshots();

  LogParts& log_;
  bool changed_;      // since the last clean stop
  bool epochsDirty_;  // saved with the next work: recovery checks the epochs of the active segment in its batches
  std::vector<std::pair<Offset, Buffer>> snapshots_;  // to be written
  std::vector<Offset> sealed_;
  std::optional<uint32_t> epochsSum_;          // of the file
  std::vector<Checksums::OfSnapshot> recent_;  // the snapshots at which a recovery may begin
  ScrubPosition scrub_;
  bool awaitsIdle_ = false;
  bool awaitsEpochNote_ = false;
  bool checksumsDirty_ = false;
  bool diskFull_ = false;
  bool stopping_ = false;  // only the final state is left to write
};

}  // namespace mq::storage
