// Watchdog: measures whether this node's shards, disks and metadata make progress, and gives the verdict (Vitals) to
// the node's controller, from where heartbeats carry it. On shard 0.
//
// Every disk is judged by the same rule. The home has the metadata, so its pace is that of the whole node. The pace of
// another disk concerns only the replicas on it.
//
// Waits are counted in ticks of the watchdog, not by the clock. So a process that was paused as a whole is not stalled.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "elections/broker_reports.h"
#include "runtime/coro.h"
#include "runtime/file.h"
#include "runtime/tasks.h"

namespace mq::broker {

struct NodeParts;

class Watchdog {
 public:
  explicit Watchdog(NodeParts& node);

  // Names a shard that has not responded for node.stall.timeout.ms. Empty if there is none.
  std::string stuckShard() const;
  bool isLate(uint32_t shard) const { return shards_[shard].response > 0; }  // by at least one tick

 private:
  struct ShardWaits {
    std::optional<int> response;  // ticks since the shard was called; unset once it has responded
    std::vector<int> syncs = {};  // by disk
  };
  // Counts the ticks for which a wait has stayed at one position.
  struct Standstill {
    int tick(std::optional<int64_t> now);
    std::optional<int64_t> position;
    int ticks = 0;
  };

  // Turns the waits for one disk into its pace.
  struct DiskJudge {
    // `sync` tells which small sync is running. `longest` is the longest other wait, in ticks.
    elections::Pace tick(std::optional<int64_t> sync, int longest, int slowTicks);
    bool hasSlowSyncs() const;

    Standstill running;
    int slowSyncs = 0;  // that have outlasted `slowTicks`, while they follow each other closely
    int quietTicks = 0;
    int recoveryTicksLeft = 0;
    bool isWithdrawn = false;  // only of a disk besides the home
  };

  Co<void> run();
  void reportOverload();
  Co<void> checkShard(uint32_t index);
  int slowTicks() const;
  int longestSyncWait(DiskIndex disk) const;
  elections::Vitals judge();
  std::vector<elections::ImpairedDisk> judgeDisks(bool probes);
  elections::Pace judgeDisk(DiskIndex index, const std::string& path, bool probes);

  NodeParts& node_;
  std::vector<ShardWaits> shards_;
  Standstill metadata_;
  std::map<DiskIndex, DiskJudge> disks_;
  bool wasOverloaded_ = false;
  Tasks tasks_;
};

}  // namespace mq::broker
