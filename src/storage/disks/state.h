// What Disks keeps on shard 0. Other shards reach it by calls to that shard. Inside storage/ only.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <set>

#include "runtime/disk_shard.h"
#include "storage/disks.h"
#include "storage/disks/choice.h"
#include "storage/disks/hang_watch.h"
#include "storage/disks/table.h"
#include "storage/log_directory_state.h"

namespace mq::storage {

// A disk that is missing has all of these too, and its directory is offline.
struct DiskParts {
  DiskIndex index = 0;
  std::shared_ptr<WatchedFiles> files;  // both null on a node with one directory
  std::unique_ptr<DiskShard> shard;
  std::unique_ptr<LogDirectory> outside;
  LogDirectory::State* directory = nullptr;  // the inside of that

  Uuid id;
  DiskState state = DiskState::online;
  bool isConfigured = true;
  bool isAttached = true;  // every shard knows it
  bool isLoaded = false;   // until then, a pool may be using `directory`
  bool isStale = false;    // it has missed a run of the node
  bool isSlow = false;
  bool isProbing = false;
  bool hasSoughtReplacement = false;  // it is forgotten, and a disk that was waiting at its path is online
  Mount mount;
  std::deque<Instant> placements;  // of the last hour
  uint64_t incomingBytes = 0;      // that copies from other nodes will still write

  const std::string& path() const { return directory->options.path; }
  bool isOnline() const { return state == DiskState::online; }
  bool sharesSpaceWith(const DiskParts& other) const {
    return this == &other || (mount.device != 0 && mount.device == other.mount.device);
  }
};

struct Placed {
  DiskIndex disk = 0;
  CopyState copy = CopyState::none;
};

struct MoveProgress {
  uint64_t copiedBytes = 0, totalBytes = 0;
  int64_t offsetLag = 0;
};

struct Disks::State {
  State(Shard& shard0, DisksOptions given, DirectoryOwner ownedBy);

  // --- disks.cc: the disks, their table and their failures
  DiskParts& addDisk(const std::string& path);
  LogDirectory::State& home() const { return *disks[kHomeDisk]->directory; }
  DiskParts* find(const Uuid& id) const;
  Result<DiskParts*> find(const std::string& path) const;
  DiskParts* diskOf(const TopicIdPartition& id) const;  // null: the replica is not placed
  bool isShown(const DiskParts& disk) const;
  Co<void> stored();          // resolves when the table's changes so far are durable. They stay pending if it rejects
  Co<void> storedOrFailed();  // the same, but it rejects only once the home is offline
  Co<void> writeTable();
  void takeOffline(DiskParts& disk, DiskState state, const std::string& reason);
  void wentOffline(DiskParts& disk);
  void checkDisksLeft();
  Co<void> watchMount(DiskParts& disk);
  Co<void> closeFiles(DiskParts& disk);
  Co<void> tellShards(DiskIndex disk);
  Co<Result<void>> forget(std::string path);
  Co<void> adopt(Uuid cluster);
  Co<void> close();

  // --- probes.cc: disks that are slow or hung
  Co<void> probe(DiskParts& disk);
  Co<void> watchHangs();
  Co<void> awaitReturn(DiskParts& hung);

  // --- opening.cc
  Co<void> open();
  Co<void> load(DiskParts& disk);
  Co<void> stamp(DiskParts& disk);
  Co<void> awaitReplacement(DiskParts& forgotten);

  // --- copies.cc: copies that the table does not name
  Co<void> adoptCopies();
  Removal removalOfCopy(const DiskParts& disk, const TopicIdPartition& id, Removal otherwise) const;
  Co<void> settleUnknown(RemovalOf removalOf);
  Co<void> settleDisk(DiskParts& disk, RemovalOf removalOf);

  // --- placement.cc
  bool isCordoned(const DiskParts& disk) const;
  // Of `moved`, a move in progress does not count.
  DiskOffer offerOf(const DiskParts& disk, const TopicIdPartition& moved) const;
  DiskParts* choose(const TopicIdPartition& id, const TopicPartition& name, uint64_t bytes);  // null: none is online
  bool intend(const TopicIdPartition& id, DiskParts& disk);                                   // false: no change
  Co<void> measureSpace(DiskParts& disk);
  // Where a log is to be opened. nullopt: in the home, and it must be placed before it gets files.
  Co<std::optional<DiskIndex>> locate(TopicPartition name, TopicId topic, uint32_t onShard, RemovalOf removalOf);
  Co<Result<Placed>> place(TopicPartition name, TopicId topic);
  Co<void> erase(TopicIdPartition id);
  Co<std::vector<ReplicaOnDisk>> replicas();

  // --- kept.cc: the logs of deleted topics
  DiskParts* keeperOf(const TopicIdPartition& id) const;  // null: no disk that is online
  std::vector<KeptLogInfo> keptLogs() const;
  Co<std::vector<KeptCopy>> inspectKept(TopicId topic, bool spares);
  Co<void> discardKept(DiskIndex disk, TopicIdPartition id, Removal how, std::string topic = {});
  Co<void> placeKept(TopicIdPartition id);  // a restored log is opened on the disk that has its folder
  Co<void> keepRenamed(NameOf nameOf);
  kj::Promise<bool> evictKept(const Eviction& eviction);

  // --- incoming.cc: replicas that are copied from other nodes
  struct Incoming {
    DiskIndex disk = 0;
    uint64_t bytes = 0;         // once it has caught up; 0: unknown
    uint64_t heldBytes = 0;     // at the last review
    uint64_t refusedBytes = 0;  // of an append that found no room; it knows better than an estimate
    bool isPaused = false;      // otherwise what is left counts in DiskParts::incomingBytes
    Instant since;
    std::optional<Instant> relocatedAt;
    std::optional<TopicPartition> name;  // once a review has found its log

    uint64_t left() const { return bytes - std::min(bytes, heldBytes); }
  };
  CopyState copyStateOf(const TopicIdPartition& id) const;
  uint64_t meanReplicaBytes() const;
  void admit(const TopicIdPartition& id, Incoming copy);  // pauses it if its disk has no room
  void uncount(const TopicIdPartition& id);
  Co<ReservedRefills> reserveRefills(std::vector<WantedRefill> wanted, size_t countMax);
  bool reserveRefill(const TopicIdPartition& id, uint64_t bytes);
  void noteCopy(const TopicIdPartition& id, uint64_t refusedBytes);
  Co<void> watchIncoming();
  Co<void> reviewIncoming();
  void relocate(const TopicIdPartition& id, Incoming& copy);

  // --- moves.cc
  Result<void> checkTarget(const DiskParts& disk, const TopicIdPartition& id, uint64_t bytes) const;
  Co<std::optional<MoveProgress>> sizeOf(TopicIdPartition id);  // nullopt: it is not open here
  Co<void> makeRoomForMove(TopicIdPartition id, DiskParts& target);
  Co<Result<void>> requestMove(TopicIdPartition id, std::string path);
  void startMoves();
  Co<void> runMove(TopicIdPartition id);
  Co<Result<void>> copyAndCommit(MoveStatus move);
  Co<void> removeSpare(MoveStatus move);
  Result<uint64_t> noteProgress(const TopicIdPartition& id, MoveProgress progress);  // bytes per second, or why to stop
  // `offsets` is unset for a log without files. It rejects only if the home has failed, and the outcome is unknown.
  Co<Result<void>> commitMove(TopicIdPartition id, std::optional<StoredOffsets> offsets);

  Shard& shard;
  const DisksOptions options;
  const DirectoryOwner owner;
  bool isSeveral = false;
  DisksTuning tuning;
  std::vector<std::unique_ptr<DiskParts>> disks;  // by index; it grows at run time only after settleUnknown()
  std::vector<ShardDisks*> members;               // by shard; null: none
  std::unique_ptr<HangWatch> hangs;
  std::string runStamp;  // what each disk gets in this run
  bool isOpening = false, isOpen = false, isAltered = false, isSettled = false, isClosing = false;
  std::optional<std::string> offline;
  kj::Own<kj::PromiseFulfiller<std::string>> offlineWaiter;
  kj::PromiseFulfillerPair<std::string> diskReturned = kj::newPromiseAndFulfiller<std::string>();

  DiskTable table;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> tableWaiters;
  bool isWritingTable = false;

  struct OpenLog {
    TopicPartition name;
    uint32_t shard = 0;
  };
  std::map<TopicIdPartition, OpenLog> openLogs;
  std::set<TopicIdPartition> placing;     // their entries may still be taken back
  std::set<TopicIdPartition> committing;  // the same, at the end of a move
  AskLeaders askLeaders;                  // null outside a cluster
  Evict evict;
  std::map<TopicIdPartition, Incoming> incoming;
  std::map<TopicIdPartition, Instant> refusedRefills;  // for lack of room; each counts as waiting until then
  Waiters arrivals;                                    // in `incoming`
  std::map<TopicIdPartition, MoveStatus> queuedMoves, runningMoves, failedMoves;
  Waiters changes;  // the opening, a placement, a commit or a move has ended
  Tasks tasks;
};

}  // namespace mq::storage
