// Disks: the log directories of a node, and which replica is on which. README.md in disks/ has the design.
//
// It lives on shard 0, and only that shard may call it. It outlives the LogShards. With one directory it adds no file
// or thread to what LogDirectory does.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/kept_copy.h"
#include "storage/erasure.h"
#include "storage/kept_folder.h"
#include "storage/log_directory.h"

namespace mq::storage {

struct DisksOptions {
  Options home;                    // the other disks take these too; memory and descriptors are divided among them
  std::vector<std::string> paths;  // log.dirs, absolute and normal as the home's path is; empty: the home alone
  Duration failureTimeout = 30s;
  bool isClustered = false;  // a start goes on after damage that may have cost records; see registeredId()
};

struct DisksTuning {
  Tuning directory;
  std::vector<std::string> cordoned;  // paths, or "*"
  uint64_t moveBytesPerSecond = UINT64_MAX;
};

enum class DiskState : uint8_t {
  online,
  failed,     // by an I/O error; the next start tries it again
  hung,       // a call took too long; see whenDiskReturns()
  missing,    // the start did not find it, or could not open it
  forgotten,  // given up; an empty directory at its path becomes a new disk
};

struct DiskStatus {
  DiskIndex index = 0;
  std::string path;
  Uuid id;
  DiskState state = DiskState::online;
  std::string reason;  // unless it is online
  bool isHome = false;
  bool isConfigured = true;  // log.dirs names it
  bool isCordoned = false;   // also set if log.dirs does not name it
  bool isSlow = false;
  bool sharesHome = false;  // it is another directory on the home's file system, as an absent mount is
  DiskShortage shortage = DiskShortage::none;
  DirectoryUsage usage;  // zero unless it is online
  uint64_t floorBytes = 0;
  uint64_t keptBytes = 0;   // of deleted topics
  uint64_t fileSystem = 0;  // equal for directories that share their space; 0: unknown
};

struct ReplicaOnDisk {
  TopicIdPartition id;
  TopicPartition name;
  DiskIndex disk = 0;
  uint64_t bytes = 0;    // unknown, and perhaps 0, on a disk that is not online
  bool isPlaced = true;  // false: it has never had records, and `disk` is the one that it will get
};

struct KeptLogInfo {
  TopicIdPartition id;
  DiskIndex disk = 0;
  uint64_t bytes = 0;
  bool isLeaving = false;  // its files are being unlinked
  bool isSpared = false;   // a restore is under way
};
using NameOf = std::function<std::string(const TopicId&)>;  // empty: there is no such topic

struct MoveStatus {
  TopicIdPartition id;
  TopicPartition name;
  DiskIndex from = 0, to = 0;
  bool isRunning = false;  // otherwise it waits for another move to its target, or it has failed
  uint64_t copiedBytes = 0, totalBytes = 0;
  int64_t offsetLag = 0;
  std::optional<Failure> failure;  // it is over; this stays until the next request for the replica
};

// Those of the given replicas that are out of sync, each with the size that it will have once it has caught up. The
// size is unset if the leader has not responded.
using LeaderSizes = std::map<TopicIdPartition, std::optional<uint64_t>>;
using AskLeaders = std::function<kj::Promise<LeaderSizes>(std::vector<TopicIdPartition>)>;

// A write or a move lacks this many bytes on the disk, or kUnknownShortfall.
struct Eviction {
  DiskIndex disk = 0;
  uint64_t bytes = 0;
  std::optional<TopicIdPartition> moved = std::nullopt;  // its hidden records need not move either
};
// Begins to remove deleted topics and hidden records. Returns whether free space is to be expected.
using Evict = std::function<kj::Promise<bool>(Eviction)>;

// Whether an item of cordoned.log.dirs is this absolute and normal path, however it is spelled.
bool namesDisk(std::string_view item, std::string_view path);
// A mistyped path would cordon nothing. `paths` is log.dirs, or else data.dir.
Result<void> checkCordon(std::string_view item, const std::vector<std::string>& paths);

class Disks {
 public:
  // The two lock, check, claim and read the directories, replay the journals and finish half-done deletions. With one
  // directory the constructor does all that, and blocks. Each may refuse the start: the description of its exception is
  // one line for the person who started mq. Only isOpen() and close() may precede open()'s end.
  Disks(Shard& shard0, DisksOptions options, DirectoryOwner owner);
  kj::Promise<void> open();
  ~Disks() noexcept(false);
  KJ_DISALLOW_COPY(Disks);

  bool isOpen() const;
  bool isSeveral() const;  // the node has, or misses, a disk besides its home
  LogDirectory& home() const { return directory(kHomeDisk); }
  LogDirectory& directory(DiskIndex disk) const;
  // Without a home that neither takes nor has logs, and without forgotten disks that were replaced or left log.dirs.
  std::vector<DiskStatus> status() const;
  kj::Promise<std::vector<ReplicaOnDisk>> replicas();  // those that are open, also on disks that are not online
  std::vector<MoveStatus> moves() const;
  // The replicas on disks that are not online. Before settleUnknown(), some may no longer be assigned to the node.
  std::vector<TopicIdPartition> away() const;
  std::vector<TopicIdPartition> replicasOn(DiskIndex disk) const;  // sorted; empty with one directory
  std::vector<TopicIdPartition> withoutDisk() const;   // sorted: the replicas without files, while no disk is online
  std::vector<TopicPartition> pausedCopies() const;    // replicas that do not catch up, because no disk has room
  std::vector<TopicIdPartition> awaitingRoom() const;  // those of them that have no move in sight, and refills
  void setAskLeaders(AskLeaders ask);
  void setEvict(Evict evict);  // it is called before a write or a move is refused for lack of space; null: nothing is

  // The logs of deleted topics (kept_folder.h), on the disks that are online.
  std::vector<KeptLogInfo> keptLogs() const;
  std::set<TopicId> openTopics() const;  // also those whose logs are on their way to kept/
  // Recovers the topic's kept logs. With `spares`, none of them is evicted for a minute.
  kj::Promise<std::vector<KeptCopy>> inspectKept(TopicId topic, bool spares);
  // Resolves when the space is free, or the disk has failed. A log that is spared is not evicted. An unproven one moves
  // to quarantine/, under the name of `topic`.
  kj::Promise<void> discardKept(DiskIndex disk, TopicIdPartition id, Removal how = Removal::evicted,
                                std::string topic = {});
  std::vector<TopicIdPartition> takeEvicted();  // also those that were never kept, for lack of space
  // Empties the journals and awaits the deleted folders, for at most `patience`. Rejects if a disk cannot be read.
  kj::Promise<std::vector<Leftover>> finishErasure(ErasedTopic topic, Duration patience);
  // Before any log opens: a topic that was restored under another name while the node was down gets its files.
  kj::Promise<void> keepRenamed(NameOf nameOf);

  // For the watchdog. A slow disk takes no new replicas. A probe is a small sync, which the disk's scheduler times.
  std::optional<int64_t> sampledCall(DiskIndex disk) const;
  void setSlow(DiskIndex disk, bool isSlow);
  void probe(DiskIndex disk);

  // As in LogDirectory, over the disks that are online.
  bool wasClean() const;
  // The directory id that the broker registers. A start renews it if the home's journal is damaged. The controller then
  // trusts none of the node's replicas, and only an unclean election lets a last one lead.
  const Uuid& registeredId() const;
  bool wasAltered() const;        // also: a disk has missed a run of the node, or a replica was moved by hand
  size_t partitionCount() const;  // with those that are away
  DiskShortage shortage() const;  // of the disk with the least
  kj::Promise<void> adopt(Uuid clusterId);
  void tune(const DisksTuning& tuning);
  kj::Promise<void> settleUnknown(RemovalOf removalOf);  // moves run from then on
  kj::Promise<void> close();

  // Set if the node can hold no log any more: its home has failed, or no disk of log.dirs is left.
  const std::optional<std::string>& offlineReason() const;
  kj::Promise<std::string> whenOffline();
  // A hung disk works again. Only a start can open it, because the controller must compare its replicas.
  kj::Promise<std::string> whenDiskReturns();

  // Resolves once the request is stored. The replica's present disk cancels a move. Errors:
  //   LOG_DIR_NOT_FOUND           the path is no disk
  //   KAFKA_STORAGE_ERROR         one of the two disks is not online, or the target has no room
  //   INVALID_REPLICA_ASSIGNMENT  the target is cordoned
  //   REPLICA_NOT_AVAILABLE       the replica is not here; it goes to that disk if it arrives before a restart
  kj::Promise<Result<void>> move(TopicIdPartition id, std::string path);
  // Gives up a disk that is not online; its logs become Absence::forgotten. It may be repeated. Errors:
  // LOG_DIR_NOT_FOUND, or INVALID_REQUEST for a disk in another state.
  kj::Promise<Result<void>> forget(std::string path);

  struct State;  // disks/state.h

 private:
  friend class LogShard;
  std::unique_ptr<State> state_;
};

}  // namespace mq::storage
