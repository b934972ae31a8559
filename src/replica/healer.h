// Healer: makes the ailing replicas of one shard whole again, with the help of the others.
//
//   a damaged batch ──▶ copied from any other replica, written in place; leader and ISR stay as they are
//        │ good copies do not fit (compaction), or it can be neither committed nor truncated
//        ▼
//   a log that cannot be used or read ──▶ withdrawn at the controller ──▶ files to quarantine ──▶ follows from nothing
//
//   no space for an append ──▶ withdrawn, if enough others stay in sync; it comes back by catching up
//
// Nothing is given up before the controller has committed that another replica leads and this one does not count. What
// cannot be healed now is tried again every second; a shard where all is well does nothing.
#pragma once
#include <functional>
#include <map>

#include "planner/requests.h"
#include "replica/partition.h"
#include "runtime/tasks.h"

namespace mq::replica {

using CopyFrom = std::function<kj::Promise<Result<Buffer>>(NodeId, CopyRequest)>;
using Withdraw = std::function<kj::Promise<Result<planner::AlterPartitionsResponse>>(planner::WithdrawReplicasRequest)>;

class Healer {
 public:
  // What it needs of Partitions.
  class Home {
   public:
    virtual ~Home() = default;
    virtual Partition* partitionOf(const TopicIdPartition& id) = 0;
    virtual const metadata::Image& image() const = 0;
    virtual bool isOffline() const = 0;  // the data directory has failed, so the node stops and keeps its files
    virtual void refill(const TopicIdPartition& id) = 0;
  };

  Healer(Shard& shard, NodeId self, Home& home, CopyFrom copy, Withdraw withdraw);
  KJ_DISALLOW_COPY(Healer);

  void ails(Partition& partition);

 private:
  struct Case {
    std::shared_ptr<Partition> partition;
    bool needsRefill = false;
    int uncommittedRounds = 0;
    std::string told;  // why it could not be helped: logged once
  };
  Co<void> serve();
  Co<void> pause();
  Co<void> withdrawDuring(kj::Promise<void> mending);
  Co<void> mend(Case& ailing);
  Co<Result<storage::Mended>> mendFrom(NodeId node, Partition& partition, OffsetRange damage, Buffer& copy);
  Co<void> withdraw();
  void withdrawn(Case& ailing, const Result<void>& outcome);
  void tell(Case& ailing, std::string why);

  Shard& shard_;
  const NodeId self_;
  Home& home_;
  const CopyFrom copy_;
  const Withdraw withdraw_;
  std::map<TopicIdPartition, Case> cases_;  // only serve() takes one out, and runs while there are any
  bool isUrgent_ = false;                   // clients wait for the next round
  Tasks tasks_;
};

}  // namespace mq::replica
