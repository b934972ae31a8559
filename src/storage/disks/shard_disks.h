// ShardDisks: the inside of a LogShard. It has a ShardLogs for each disk, and takes logs from one to another.
// Belongs to its shard.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "storage/disks/state.h"
#include "storage/shard_logs.h"

namespace mq::storage {

class ShardDisks {
 public:
  ShardDisks(Shard& shard, Disks::State& disks);
  ~ShardDisks() noexcept(false);
  KJ_DISALLOW_COPY(ShardDisks);

  // --- for LogShard
  const std::vector<ShardLogs*>& all() const { return all_; }
  ShardLogs& home() const { return *all_.front(); }
  ShardLogs* on(DiskIndex disk) const;
  ShardLogs& holderOf(const TopicPartition& name, const TopicId& topic) const;
  kj::Promise<Result<Log*>> open(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                 RemovalOf removalOf);
  void cancelOpen(TopicPartition name, TopicId topic);
  // Without `how`, the files stay.
  kj::Promise<void> remove(TopicPartition name, TopicId topic, std::optional<Removal> how);
  kj::Promise<ReservedRefills> reserveRefills(std::vector<WantedRefill> wanted, size_t countMax);
  Co<void> close();

  // --- for Disks
  void attach(const DiskParts& disk, bool isForgotten);  // may be repeated
  std::vector<ReplicaOnDisk> replicas() const;
  void setCopyStates(const std::map<TopicIdPartition, CopyState>& states);
  std::optional<MoveProgress> sizeOf(const TopicIdPartition& id) const;
  kj::Promise<Result<void>> move(TopicIdPartition id, DiskIndex to);  // BROKER_NOT_AVAILABLE: the node stops

 private:
  // From open() to the end of remove(). A log is not removed or closed while it is being placed or moved.
  struct Held {
    TopicPartition name;
    DiskIndex disk = kHomeDisk;
    bool isBusy = false;
    std::optional<Failure> interruption;  // of the open or the move
  };

  void add(Shard& shard, LogDirectory::State& directory, DiskIndex disk);
  LogParts* find(const TopicIdPartition& id) const;
  Co<Result<Log*>> openOnDisk(TopicPartition name, TopicId topic, config::TopicSettings settings, RemovalOf removalOf);
  Co<void> removeFromDisk(TopicPartition name, TopicId topic, std::optional<Removal> how);
  void interrupt(const TopicIdPartition& id, Failure why);
  Co<void> place(LogParts& log);
  Co<Result<void>> moveNow(TopicIdPartition id, DiskIndex to);

  Shard& shard_;
  Disks::State* const disks_;  // on shard 0
  const bool isSeveral_;
  bool isClosing_ = false;
  std::vector<std::unique_ptr<DiskShard>> shards_;
  std::map<DiskIndex, std::unique_ptr<ShardLogs>> logs_;
  std::vector<ShardLogs*> all_;
  size_t interruptedRemovals_ = 0;         // they wait for the end of a placement or a move
  std::map<TopicIdPartition, Held> held_;  // only with several disks
  Waiters changes_;                        // of Held::isBusy and interruptedRemovals_
  Tasks tasks_;
};

}  // namespace mq::storage
