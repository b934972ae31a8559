// DiskShard: a shard as the code of one disk sees it, with that disk's files, pools and scheduler. It has no
// SyncedWriter, because a slow disk would keep the shard's only one busy.
#pragma once
#include "runtime/shard.h"

namespace mq {

class DiskShard final : public Shard {
 public:
  DiskShard(Shard& shard, DiskIndex disk, FileSystem& files)
      : shard_(shard), disk_(disk), files_(files), random_(shard.random().next()) {}

  FileSystem& files() override { return files_; }
  DiskScheduler& scheduler(DiskIndex) override { return shard_.scheduler(disk_); }
  Prng& random() override { return random_; }  // its own, so that a pool may open the disk
  void offload(Pool pool, Task job, Task done) override {
    shard_.offloadTo(disk_, pool, std::move(job), std::move(done));
  }

  uint32_t index() const override { return shard_.index(); }
  uint32_t count() const override { return shard_.count(); }
  Instant now() const override { return shard_.now(); }
  WallMs wallNow() const override { return shard_.wallNow(); }
  kj::Timer& timer() override { return shard_.timer(); }
  Logger& log() override { return shard_.log(); }
  Network& network() override { return shard_.network(); }
  void post(uint32_t shard, Task task) override { shard_.post(shard, std::move(task)); }
  void spawn(kj::Promise<void> task) override { shard_.spawn(kj::mv(task)); }
  void atEnd(Task task) override { shard_.atEnd(std::move(task)); }
  const TurnStats& turns() const override { return shard_.turns(); }
  int timeoutFactor() const override { return shard_.timeoutFactor(); }

 private:
  Shard& at(uint32_t shard) override { return shard_.at(shard); }

  Shard& shard_;
  const DiskIndex disk_;
  FileSystem& files_;
  Prng random_;
};

}  // namespace mq
