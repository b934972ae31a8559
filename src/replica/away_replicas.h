// AwayReplicas: the replicas of one shard whose disk has failed or is missing.
//
//   disk fails ──▶ withdrawn at once ──▶ listed as away ──▶ given up at the controller ──▶ follows from nothing
//
// A replica is given up only if its partition has a leader and another disk has room: after log.dir.refill.delay.ms, or
// at once if its disk was forgotten. Only a forgotten replica is also given up without a leader.
// Each step is derived from the log and the image, so a lost response or a restart only repeats it.
// A shard refills a few replicas at a time, and storage/disks/ keeps their room.
//
// This class is apart from Healer, whose rounds can wait for other nodes, and which a single node lacks.
#pragma once
#include <map>

#include "config/broker_settings.h"
#include "replica/healer.h"
#include "storage/log_directory.h"

namespace mq::replica {

class AwayReplicas {
 public:
  // The references outlive this object; `config` has the live values. `endNode` is called if a withdrawal is not
  // committed within log.dir.failure.timeout.ms.
  AwayReplicas(Shard& shard, NodeId self, Healer::Home& home, storage::LogShard& logs,
               const config::BrokerConfig& config, Withdraw withdraw, std::function<void(std::string)> endNode);
  KJ_DISALLOW_COPY(AwayReplicas);

  // For every replica that is offline. A damaged one is only watched, because its disk may fail later.
  void watch(Partition& partition);

 private:
  struct Watched {
    std::shared_ptr<Partition> partition;
    std::optional<Instant> awaySince = {};
    std::optional<Instant> withdrawBy = {};  // set while the image does not list it as away
  };
  struct Refill {
    Offset end{0};
    Instant progressAt;
  };
  using Items = std::vector<planner::WithdrawReplicasRequest::Partition>;

  Co<void> run();
  const metadata::Partition* stateOf(const Watched& watched);  // null: the replica was removed
  Items toWithdraw();
  Instant deadline() const;
  void reviewRefills();
  Co<Items> toGiveUp();
  Co<void> send(Items items);

  Shard& shard_;
  const NodeId self_;
  Healer::Home& home_;
  storage::LogShard& logs_;
  const config::BrokerConfig& config_;
  const Withdraw withdraw_;
  const std::function<void(std::string)> endNode_;
  std::map<TopicIdPartition, Watched> watched_;  // only run() erases
  std::map<TopicIdPartition, Refill> refills_;
  bool lacksRoom_ = false;
  kj::Own<kj::PromiseFulfiller<void>> wake_;
  Tasks tasks_;
};

}  // namespace mq::replica
