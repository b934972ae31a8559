// LogDirectory: one data directory, owned by this process, this cluster and this node; and LogShard: one shard's logs
// in it, or in all directories of the node (disks.h).
//
//   mq-directory                      format version, cluster id, node id, directory id (identity_file.h)
//   .lock                             flock, held while the process lives
//   partitions                        which partitions have files here, with topic ids: a listed one without files is
//   an
//                                     error, never an empty log
//   recovery-point-offset-checkpoint  durable marks: synced log ends, written every few seconds and at each roll
//   log-start-offset-checkpoint       log starts moved by DeleteRecords
//   cleaner-offset-checkpoint         how far compacted logs are compacted; without it that begins anew
//   high-watermark-checkpoint         by topic id; written with the durable marks
//   compacted-everywhere-checkpoint   by topic id; see Log::compactedEverywhere()
//   unreported-trim-checkpoint        only 0.10.0 adds lines to it; they go with their partitions
//   offsets                           the six files above once more, with a checksum
//   partitions.journal                recent changes to the eight files above (catalog.h)
//   journal/                          recent appends of all logs, until their segments are synced (journal/journal.h)
//   clean-shutdown                    after a clean stop, with the catalog's fingerprint; a start removes it first
//   reserve                           space that is given up when the disk is full at start
//   quarantine/                       partition directories that are unknown or damaged: moved aside, never deleted
//   quarantine/truncated/             committed records that a truncation removed (set_aside.h)
//   kept/                             the logs of deleted topics that can still be restored (kept_folder.h)
//   <topic>-<partition>/              a log; renamed to <topic id>-<partition>-delete when it is deleted
//   <topic id>-<partition>-future/    the unfinished copy of a log on another disk
//
// LogDirectory lives on shard 0, which writes the files above; they are shared by all shards, so changes are posted to
// it and what many shards want at once shares one write. LogShard lives on each shard, owns that shard's Logs, and
// holds copies of what may be asked of the directory (offline, writable). The directory outlives its LogShards: stop
// them all with close() first.
//
// A directory that another process holds, that belongs to another cluster or node, that a newer mq wrote, or that is
// Apache Kafka's, is refused with one line of reason and left untouched.
//
// Offline: after an I/O error other than lack of space nothing in the directory is trusted any more; every log on every
// shard answers KAFKA_STORAGE_ERROR with the reason until the process is restarted.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kj/async.h>

#include "base/error.h"
#include "base/types.h"
#include "config/topic_settings.h"
#include "metrics/histogram.h"
#include "runtime/disk_work.h"
#include "runtime/shard.h"
#include "storage/log.h"
#include "storage/options.h"

namespace mq::storage {

struct DirectoryOwner {
  std::optional<Uuid> clusterId;  // unset: what the directory says, or a new one
  NodeId node;
  bool joins = false;  // instead of a new one: none, until adopt()
};

struct ListedPartition {
  TopicPartition name;
  TopicId topic;
};

struct DirectoryUsage {
  uint64_t totalBytes = 0;  // of the file system
  uint64_t availableBytes = 0;
  uint64_t reservedBytes = 0;  // free, but not available
  uint32_t inodePercent = 0;   // as in DiskSpace
};

inline constexpr uint32_t kKeptInodePercentMax = 90;  // from here on, nothing is kept for a restore

// As df counts.
inline uint64_t onePercentOf(const DirectoryUsage& usage) {
  return (usage.totalBytes - std::min(usage.totalBytes, usage.reservedBytes)) / 100;
}

// Such a disk keeps nothing for a restore. Also without a floor, kept bytes must go before a write fails.
inline bool isNearlyFull(const DirectoryUsage& usage, uint64_t floorBytes) {
  return usage.availableBytes < (floorBytes > 0 ? 2 * floorBytes : onePercentOf(usage)) ||
         usage.inodePercent >= kKeptInodePercentMax;
}

inline constexpr uint64_t kUnknownShortfall = UINT64_MAX;  // of a write that has failed although the disk shows room

struct JournalFigures {
  uint64_t fileBytes = 0;  // now
  uint64_t liveBytes = 0;  // now: not yet covered by a checkpoint
  uint64_t frames = 0;
  uint64_t writtenBytes = 0;
  uint64_t checkpoints = 0;
  uint64_t replayedBytes = 0;  // by this start
};

// Why a partition's directory goes. The first moves it to kept/, the next four delete it, and the others move it to
// quarantine/.
enum class Removal : uint8_t {
  kept,          // its topic was deleted, and can be restored. On a disk that is nearly full, it is deleted instead
  topicDeleted,  // by a committed record
  evicted,       // likewise, and the disk needs the space of the kept folder
  reassigned,    // by a committed record that is newer than the files, and other replicas have all committed records
  moved,         // another disk has the copy that the file `disks` names
  damaged,       // the replica is copied again
  replaced,      // it was copied again while this disk was away
  unproven,      // the records may exist nowhere else, so health reports them
};
// Called on shard 0. `isListed`: the list of partitions names the log, so this node has written it.
using RemovalOf = std::function<Removal(const TopicIdPartition&, bool isListed)>;

struct WantedRefill {
  TopicIdPartition id;
  uint64_t bytes = 0;  // of the old copy, in case the leader does not tell its own; 0: unknown
};
struct ReservedRefills {
  std::vector<TopicIdPartition> ids;
  bool lacksRoom = false;  // for one of the others
};

class Disks;
class ShardDisks;

// Disks makes it.
class LogDirectory {
 public:
  ~LogDirectory();
  KJ_DISALLOW_COPY(LogDirectory);

  const Options& options() const;
  const Uuid& clusterId() const;  // zero: of none yet
  // The cluster that it belongs to from now on, durably. Throws when it is another one's. Blocks.
  void adopt(const Uuid& clusterId);
  const Uuid& directoryId() const;
  bool isNew() const;       // this is its first life
  bool wasClean() const;    // the last stop was clean
  bool wasAltered() const;  // the list of partitions or their offsets are not those that the last run left
  std::vector<ListedPartition> partitions() const;  // that have files, in order of name
  const std::optional<std::string>& offlineReason() const;
  DiskShortage shortage() const;
  bool writable() const { return shortage() == DiskShortage::none; }
  uint64_t tailBytes() const;  // of memory in use
  DirectoryUsage usage() const;
  JournalFigures journalFigures() const;
  DiskFigures diskFigures() const;
  WallMs lastClean() const;          // when compaction last finished a log; kNoTimestamp: not since the start
  uint32_t dirtyPercentMax() const;  // of the compacted log of which most is not compacted

  // New values for all shards, in force within Options::spaceCheckInterval.
  void tune(const Tuning& tuning);

  // Removes the partition directories that are not open, once all of the node's partitions are.
  kj::Promise<void> settleUnknown(RemovalOf removalOf);

  // After all LogShards are closed: writes marks, starts and the clean-shutdown mark.
  kj::Promise<void> close();

  struct State;  // log_directory_state.h

 private:
  friend class Disks;
  explicit LogDirectory(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

class LogShard {
 public:
  struct Figures {  // plain counters, read by metrics
    uint64_t appendedBatches = 0;
    uint64_t appendedBytes = 0;
    uint64_t recoveredLogs = 0;
    uint64_t cutBytes = 0;        // by recovery, kept as .cut
    uint64_t damagedBatches = 0;  // found by scrubbing
    uint64_t mendedBatches = 0;   // of these
    uint64_t scrubbedBytes = 0;
    uint64_t deletedSegments = 0;
    uint64_t refusedForSpace = 0;
    uint64_t scannedBytes = 0;   // by recovery
    uint64_t trimmedBytes = 0;   // deleted before their time (Tuning::trim)
    uint64_t bypassedBytes = 0;  // that could have gone through the journal, and did not
    uint64_t syncRounds = 0;
    uint64_t syncedFiles = 0;
    metrics::Histogram syncTime;  // of rounds
    uint64_t cleans = 0;          // of compacted logs
    uint64_t cleanReadBytes = 0;
    uint64_t cleanWrittenBytes = 0;
    uint64_t cleanRecordsDropped = 0;
    uint64_t cleanKeyless = 0;  // of these: without a key
    uint64_t uncleanable = 0;   // logs, now
    uint64_t openFiles = 0;     // now
    uint64_t openedFiles = 0;
  };

  // On its own shard, which may be any; the disks have been opened on shard 0.
  LogShard(Shard& shard, Disks& disks);
  ~LogShard();
  KJ_DISALLOW_COPY(LogShard);

  // Opens a log: one without files at once, one with files after recovery. A log whose files are damaged below its
  // durable mark, or missing, opens too: offlineReason() then says what and where. So does one whose disk is away.
  // KAFKA_STORAGE_ERROR when the home is offline. The Log belongs to this LogShard and lives until remove() resolves or
  // the LogShard goes; after close() it takes nothing any more.
  //
  // While a log of another topic id is open under this name, on any shard, the call waits for its removal. Files of
  // another topic id go where `removalOf` says, or to quarantine without it. A kept log of this topic id comes back.
  kj::Promise<Result<Log*>> open(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                 RemovalOf removalOf = nullptr);
  // Ends an open() that still waits for its name, with NOT_LEADER_OR_FOLLOWER. Any other open() goes on.
  void cancelOpen(TopicPartition name, TopicId topic);
  Log* find(const TopicPartition& name);
  std::vector<Log*> logs();  // in order of name

  // Deletes a partition's data for good: what is in flight fails with UNKNOWN_TOPIC_OR_PARTITION, the directory is
  // renamed, the list synced (then this resolves), the files unlinked off the loop. Fine if there are no files. Also
  // for a partition that is not open. A log that is away is given up instead: its files are never served again.
  kj::Promise<void> remove(TopicPartition name, TopicId topic, Removal how);
  // For a log that is offline: stores a higher log start, up to its recovery point (-1: that one), and returns it.
  kj::Promise<Result<Offset>> trimDamaged(TopicPartition name, TopicId topic, Offset start);
  // Closes such a log and keeps its files, so that open() recovers it again.
  kj::Promise<void> forget(TopicPartition name, TopicId topic);

  // Whether the disks may hold deleted topics or hidden records. Appends then wait for their eviction (Evict).
  void setKeeping(bool isKeeping);
  bool writable() const;       // false if a disk is at its free-space floor
  bool refusesWrites() const;  // that, or a write found no space within the last seconds
  bool refusesWrites(DiskIndex disk) const;
  // Chooses disks for the new copies of up to `countMax` logs that are away, and keeps their space. A disk must stay
  // under 80% full or, once a forgotten disk is replaced, above its floor.
  kj::Promise<ReservedRefills> reserveRefills(std::vector<WantedRefill> wanted, size_t countMax);
  // One line for each partition of the node with records that were set aside (set_aside.h). Empty but on shard 0.
  std::vector<std::string> setAside() const;
  const std::optional<std::string>& offlineReason() const;  // of the home
  DiskIndex diskCount() const;                              // it grows when a disk is replaced
  const std::string& pathOf(DiskIndex disk) const;          // a replaced disk and its successor have the same
  Figures figures(DiskIndex disk = kHomeDisk) const;
  // LogWatch::check() on each disk; call it at a fixed interval. Returns the results by disk.
  std::vector<int> checkLogs();

  // Flushes, syncs, seals the state of every log, so that the next start scans nothing.
  kj::Promise<void> close();

 private:
  std::unique_ptr<ShardDisks> disks_;
};

}  // namespace mq::storage
