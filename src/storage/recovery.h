// Recovery: from the files of one partition to what a Log needs to go on. Plain functions over a FileSystem, run on
// Pool::background before the log is used; they touch that partition's directory and their arguments, nothing else.
//
// The durable mark (a log end that was synced) divides the log:
//   below it    everything was safe once, so a missing file, a hole or a batch that fails its check is corruption:
//               nothing is cut, `damage` says what is wrong in which file at which offset, and the log stays offline;
//   from it on  pages were written back in any order, so the first bad batch ends the log, whatever follows: the rest
//               of its file is kept beside it as <offset>.cut, later segments as <base>.log.cut, reported, and cut.
// What lies behind the mark may sit in the page cache only: files and directory are synced before the end counts. That
// is not enough if a sync of the last process failed: Linux then keeps the pages, as clean ones that no later sync
// writes (Rebello et al., "Can Applications Recover from fsync Failures?", ATC 2020). Hence `readsDisk`.
//
// A sealed segment is not read if its file has the size and time that `checksums` notes, and no known damage.
// After a clean stop the mark is the log end, so no batch is read but those behind the last index entry.
// Otherwise the batches from the newest usable producer snapshot on are read and checked.
// Derived files (indexes, snapshots, epoch checkpoint, partition.metadata) that are missing or wrong are rebuilt
// (checksums.h); but a partition.metadata that names another topic is damage: somebody moved directories. `.deleted`
// and `.cleaned` files are removed, complete `.swap` ones put in place.
#pragma once
#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/types.h"
#include "record/compression.h"
#include "runtime/file.h"
#include "storage/checksums.h"
#include "storage/damage.h"
#include "storage/leader_epochs.h"
#include "storage/producer_state.h"
#include "storage/segment_scan.h"

namespace mq::storage {

// The journal's replay has written and synced this segment from this position to its end.
struct ReplayedTail {
  Offset segment{-1};
  uint64_t position = 0;
};

struct RecoverySettings {
  std::optional<TopicId> topic;  // what partition.metadata has to say; unset: it is not looked at
  bool clean = false;            // the last stop was clean: the mark is the log end
  bool readsDisk = false;        // behind the mark, not the page cache: for a log that promises to survive power loss
  ReplayedTail replayed;         // there the page cache is as good as the disk
  Offset mark{0};
  Offset start{0};           // as last stored
  bool gapsAllowed = false;  // everywhere; else only below what the file `compacted` says
  uint32_t indexIntervalBytes = 4096;
  WallMs now = kNoTimestamp;  // stands in for append times that are not known or not credible
};

struct RecoveredSegment {
  SegmentFacts facts;
  WallMs firstAppend = kNoTimestamp;  // see append_time.h; of a sealed segment, the same as lastAppend
  WallMs lastAppend = kNoTimestamp;
  std::optional<IndexCounts> indexes;  // unset: to be checked on first use
  std::optional<size_t> aborted;       // entries of its transaction index; unset only when there are no records
  std::vector<AbortedTransaction> abortedUnwritten;  // and those that there was no space for
  uint32_t abortedSum = 0;                           // of the entries
  bool isVerified = true;                            // as in Segment

  SegmentSummary summary() const { return {facts, aborted.value_or(0), abortedSum, indexes}; }
};

// The offsets of a log that the data directory stores every few seconds.
struct StoredOffsets {
  Offset mark{0};
  Offset highWatermark{0};
  Offset compactedEverywhere{0};
  friend bool operator==(const StoredOffsets&, const StoredOffsets&) = default;
};

struct RecoveredLog {
  bool exists = false;     // there was a directory
  bool listed = false;     // the data directory's list names it
  bool isNew = false;      // the data directory knows nothing under its name
  bool isAdopted = false;  // it was not listed, but its directory is synced now, so every start finds it
  Offset start{0};
  Offset end{0};
  Offset cleanedTo{0};  // everything below has been compacted once
  Offset gapsEnd{0};    // what the file `compacted` says
  ScrubPosition scrub;
  std::vector<Checksums::OfSnapshot> snapshots;  // at which the next recovery may begin
  StoredOffsets stored;
  std::vector<RecoveredSegment> segments;
  LeaderEpochs epochs;
  bool epochsChanged = false;         // the file must be written
  std::optional<uint32_t> epochsSum;  // of the file, if it is sound
  ProducerState producers;
  std::optional<std::string> damage;   // it keeps the log offline
  bool epochsFall = false;             // as in Checksums
  std::optional<LastBatch> lastBatch;  // if its epoch was taken from its header
  bool doubtsLastEpoch = false;        // it has no other batch, or a checked file has another one
  // What is left of the damage that was known before this start, and damage that no state depends on. The log serves
  // its other batches.
  std::vector<Damage> damagedBatches;
  std::vector<Offset> damagedBefore;                         // as in Checksums
  std::optional<std::pair<Offset, std::string>> unreadable;  // the base of a segment, and the error
  bool wasClean = false;                                     // nothing had to be looked at
  uint64_t cutBytes = 0;
  uint64_t scannedBytes = 0;
  std::vector<std::string> notes;  // what was repaired or cut, one line each, for the person who runs mq
};

// Bytes read so far, over all recoveries that share it.
using RecoveryProgress = std::atomic<uint64_t>;

RecoveredLog recoverLog(FileSystem& files, const std::string& directory, const RecoverySettings& settings,
                        RecoveryProgress* progress = nullptr);

}  // namespace mq::storage
