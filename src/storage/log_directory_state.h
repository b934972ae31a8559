// What LogDirectory keeps on shard 0, as its LogShards reach it: every method is called by tasks on shard 0. Inside
// storage/ only.
#pragma once
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/kept_copy.h"
#include "runtime/tasks.h"
#include "storage/catalog.h"
#include "storage/copy_room.h"
#include "storage/disks/failure_signal.h"
#include "storage/identity_file.h"
#include "storage/journal/journal.h"
#include "storage/kept_folder.h"
#include "storage/log_directory.h"
#include "storage/recovery.h"
#include "storage/retry.h"
#include "storage/tail_file.h"
#include "storage/waiters.h"

namespace mq::storage {

class ShardLogs;

inline constexpr std::string_view kCleanFile = "clean-shutdown";
inline constexpr std::string_view kCleanVersion = "1\n";  // older releases write only this line

inline constexpr Duration kEvictionAwaitedFor = 3s;

// What a LogShard needs to know to open a partition.
struct OpenTicket {
  bool files = false;   // there may be some
  bool listed = false;  // there must be some
  bool isNew = false;   // there are none, and no log start of an earlier log is stored
  bool clean = false;
  bool cancelled = false;
  StoredOffsets offsets;
  Offset start{0};
  Offset cleanedTo{0};
  ReplayedTail replayed;
  std::shared_ptr<const RecoveredLog> inspected = nullptr;  // a restore has just recovered the files
};

struct MovedOffsets {
  TopicPartition name;
  TopicId topic;
  StoredOffsets offsets;
};

// Why a directory without an identity is not taken.
struct ForeignFile {
  std::string name;
  bool isKafkas = false;
};
std::optional<ForeignFile> findForeignFile(FileSystem& files, const Options& options);  // blocks
[[noreturn]] void refuseForeignFile(const std::string& directory, const ForeignFile& file);
void checkOwner(const std::string& directory, const DirectoryIdentity& found, const DirectoryOwner& owner);

struct LogDirectory::State {
  State(Shard& shard0, Options options);

  // --- opening; blocking
  void claim(const DirectoryOwner& owner, DiskRole roleIfNew = DiskRole::only);
  void load(bool hasOtherNodes);  // the three steps after adopt()
  void adopt(const Uuid& cluster);
  void readLists(bool hasOtherNodes);
  void openJournal(bool hasOtherNodes);
  void renewId();
  void survey();
  void startTasks();

  // --- for LogShards
  void join(ShardLogs& logs);
  Co<void> leave(uint32_t shard, std::vector<TopicPartition> closed, bool isSynced);
  Co<OpenTicket> prepareOpen(TopicPartition name, TopicId topic, RemovalOf removalOf);
  void cancelOpen(const TopicPartition& name, const TopicId& topic);
  kj::Promise<void> list(TopicPartition name, TopicId topic);
  Co<void> removePartition(TopicPartition name, TopicId topic, Removal how, std::optional<KeptFolder> ofOpenLog = {});
  Co<Result<Offset>> trimDamaged(TopicPartition name, TopicId topic, Offset start);
  kj::Promise<void> storeStart(TopicPartition name, Offset start);
  kj::Promise<void> storeCleaned(TopicPartition name, Offset cleanedTo);
  kj::Promise<void> storeOffsets(const std::vector<MovedOffsets>& moved);
  void noteOffsets(const std::vector<MovedOffsets>& moved);  // as storeOffsets(), but nobody waits
  void goOffline(const std::string& reason);
  void wakeJournal();
  Co<void> checkSpace(uint64_t wanted);  // measures, makes room for a write of that size, and judges

  // --- for Disks
  Co<bool> isForeign(TopicPartition name, TopicId topic);
  bool knows(const TopicPartition& name) const;                // a log of this name is open here, or has files
  Co<std::vector<ListedPartition>> foundAtStart();             // the partition directories, listed or not
  Co<void> listCopy(MovedOffsets log, const Catalog& source);  // gives the copy of a move its name and its offsets
  Co<void> settle(TopicPartition name, RemovalOf removalOf);   // removes its files, unless it is open
  Co<void> settleUnknown(RemovalOf removalOf);
  void judgeSpace();  // sets `shortage` from `space`
  Co<void> close();

  // --- log_directory_kept.cc
  void findKept();  // blocks
  bool isNearlyFull() const { return storage::isNearlyFull(usage(), floorBytes(space)); }
  Co<std::shared_ptr<void>> holdKept(TopicIdPartition id);  // one operation at a time uses a folder
  // False: the directory is still in its place, or there is none.
  Co<bool> keep(std::string directory, TopicIdPartition id, std::optional<KeptFolder> ofOpenLog);
  Co<bool> takeBack(TopicPartition name, TopicId topic);  // true: the kept files are listed under this name
  Co<std::optional<KeptCopy>> inspectKept(TopicIdPartition id, bool spares);
  Co<void> discardKept(TopicIdPartition id, Removal how, std::string topic = {});
  Co<void> removeKept(TopicIdPartition id);  // the caller holds it
  Co<bool> evictAllKept();
  Co<void> syncKept();
  kj::Promise<void> storeEmptyList();  // whole and durably
  void writeEmptyListSoon();
  Co<void> writeEmptyList();

  // --- inside
  Co<OpenTicket> claimName(TopicPartition name, TopicId topic, RemovalOf removalOf);
  OpenTicket listedTicket(const TopicPartition& name, const TopicId& topic, ReplayedTail replayed) const;
  void release(const TopicPartition& name);  // of `open`: who waits for the name goes on
  std::string path(std::string_view name) const { return options.path + "/" + std::string(name); }
  DirectoryUsage usage() const;
  uint64_t floorBytes(const DiskSpace& space) const;
  uint64_t reserveBytes(const DiskSpace& space) const;
  kj::Promise<void> stored();  // resolves when every change made so far is on disk
  Co<void> writeChanges();
  Co<std::optional<kj::Exception>> writeCatalog();  // the error, if the changes are not durable
  void fail(const std::string& what, const kj::Exception& reason);
  bool mayRetry(const kj::Exception& reason) const;
  template <class Job>
  auto runRetrying(Pool pool, Job job) {
    return runWithRetries(shard, pool, std::move(job),
                          [this](const kj::Exception& reason) { return mayRetry(reason); });
  }
  Co<void> clearAway(TopicPartition name, std::optional<TopicId> topic, Removal how);
  Co<std::string> retire(std::string directory, TopicIdPartition id, Removal how,
                         std::optional<KeptFolder> ofOpenLog = {});
  Co<void> watchSetAside();
  Co<void> refreshSetAside();
  Co<void> watchSpace();
  Co<void> measureSpace();
  Co<void> makeRoom(uint64_t wanted);
  Co<void> trim(uint64_t bytes);
  size_t unrecovered() const;
  Co<void> unlinkDirectory(std::string name);
  Co<void> quarantine(std::string name, Removal why);
  Co<void> quarantineAs(std::string name, std::string as, OffsetRange synced, Removal why);
  Co<void> renameDurably(std::string from, std::string to);
  // Callers share one sync, so that many deletions do not queue theirs ahead of the syncs of producers.
  kj::Promise<void> syncDirectory(const std::string& directory);
  Co<void> runDirectorySyncs(std::string directory);
  kj::Promise<std::optional<TopicId>> topicOf(const std::string& directory);
  Co<void> makeReserve(uint64_t bytes);
  bool shortenReserve(const kj::Exception& reason, std::string_view toWrite, int attempt);
  Co<void> storeRemoval(std::vector<std::string> doomed);
  void tellJournalSpace();
  Co<void> watchJournal();
  Co<void> eraseJournalRegularly();
  Co<bool> checkpoint(Journal::Status status);
  Co<void> closeJournal();

  Shard& shard;
  const Options options;
  Tuning tuning;
  const std::shared_ptr<IdentityFile> identity;
  std::unique_ptr<FileLock> lock;
  Uuid clusterId;
  Uuid directoryId;
  Uuid registeredId;  // see Disks
  bool isNew = false;
  bool clean = false;       // it was when it was claimed
  bool wasStopped = false;  // cleanly, whatever has happened to the files since
  bool altered = false;
  bool surveyed = false;               // every partition of the node has been opened
  std::set<TopicPartition> recovered;  // and closed in order

  Catalog catalog;
  std::map<std::string, bool> unlisted;  // partition directories that the list does not name
  std::set<TopicPartition> absent;       // found at the start: listed, but without a directory
  std::vector<std::string> deleted;      // found at the start: half-deleted
  struct Open {
    TopicId topic;
    std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiting;  // for its removal
    bool wasKept = false;                                      // its files are not as a clean stop leaves them
  };
  std::map<TopicPartition, Open> open;
  std::set<std::pair<TopicPartition, TopicId>> queuedOpens;  // they wait for a name in `open`
  std::vector<std::string> setAside;                         // as describeSetAside() last answered
  std::optional<Instant> closingSince;
  // Who waits for the next sync, by the directories that are being synced.
  std::map<std::string, std::vector<kj::Own<kj::PromiseFulfiller<void>>>> directorySyncs;

  struct Kept {
    KeptFolder folder;
    bool hasFiles = false;
    uint64_t bytes = 0;
    bool isLeaving = false;
    Instant sparedUntil = {};                                 // a restore counts on it, so it is not evicted
    std::shared_ptr<const RecoveredLog> inspected = nullptr;  // by that restore
    std::optional<KeptCopy> found = {};                       // by the last inspection
    size_t foundIn = 0;                                       // a digest of the folder's listing after it
    bool wasOpenInThisRun = false;  // so no failed sync has left pages in the cache that the disk lacks
  };
  std::map<TopicIdPartition, Kept> kept;
  struct EmptyList {  // the file kept/empty
    std::string unwritten;
    std::vector<kj::Own<kj::PromiseFulfiller<void>>> awaitingStore;
    bool isWriting = false;
  } emptyList;
  struct HeldKept {
    std::set<TopicIdPartition> ids;
    Waiters released;
  };
  const std::shared_ptr<HeldKept> heldKept = std::make_shared<HeldKept>();
  std::vector<TopicIdPartition> evicted;  // until Disks::takeEvicted()

  std::shared_ptr<Journal> journal;   // null: there is none. Set before any LogShard exists
  std::shared_ptr<TailMemory> tails;  // likewise; only with a journal
  uint64_t replayedBytes = 0;
  std::map<TopicPartition, ReplayedTail> replayedTails;  // of logs that have not been opened yet
  bool watchesJournal = false;
  bool erasesJournal = false;
  bool isCheckpointDue = false;  // an erasure waits for it
  kj::Own<kj::PromiseFulfiller<void>> journalWake;
  bool keepsJournal = false;  // a shard has stopped with entries that are in no synced segment

  std::atomic<Instant> scrubPaidAt = Instant();  // all shards share the scrubber's rate
  WallMs lastClean = kNoTimestamp;
  std::vector<uint32_t> dirtyPercents;  // of the dirtiest log, by shard
  bool writing = false;
  const std::shared_ptr<Waiters> changes =
      std::make_shared<Waiters>();  // a write of the catalog or of a frame has ended
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiting;

  std::vector<ShardLogs*> members;  // by shard; null: none
  std::optional<std::string> offline;
  std::function<void()> onOffline;
  FailureSignal failureSignal;
  DiskShortage shortage = DiskShortage::none;
  uint64_t severeBelow = 0;  // half of what was free when the space fell below the floor
  bool reserved = false;     // the reserve file has its full size
  bool catalogLacksSpace = false;
  DiskSpace space;
  CopyRoom copyRoom;
  // While deleted records are kept, a shard appends only this much before the space is judged again.
  std::atomic<uint64_t> appendShare = UINT64_MAX, judgements = 0;
  std::function<kj::Promise<bool>(uint64_t bytes)> evict;  // as Evict in disks.h
  Instant awaitsEvictionFrom;
  Tasks tasks;
};

}  // namespace mq::storage
