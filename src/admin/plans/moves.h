// The workflows that move replicas or leaders: reassign, balance, cancel, leader transfer and decommission.
#pragma once
#include "admin/reassign_plan.h"

namespace mq::quorum {
struct QuorumState;
}

namespace mq::admin {

struct ClusterLayout {
  struct Broker {
    bool isOnline = false;
    std::optional<bool> isDrained = std::nullopt;  // none: unknown
    std::optional<std::string> rack = std::nullopt;
    bool isCordoned = false;  // cordoned.log.dirs=*
  };
  struct Partition {
    Replicas replicas, inSync;  // during a reassignment, `replicas` has the old and the new ones
    int32_t leader = -1;
    bool isMoving = false;
    int32_t balancingTo = -1;  // the target of a move that the controller has begun by itself
  };
  std::map<int32_t, Broker> brokers;  // the registered ones
  Racks alive;                        // the brokers that can take a new replica
  std::map<TopicPartition, Partition> partitions;
  Assignment assigned;  // of every partition, once its reassignment has ended
  balance::Sizes sizes;

  void add(const TopicPartition& name, Partition partition, const Replicas& removing);
};

// These four return the partitions that change. An empty list of replicas cancels a reassignment. A drained or cordoned
// broker keeps its replicas, and gets more only if the wish or the list names it.
Result<Assignment> proposeMoves(const ClusterLayout& layout, PlanWish wish);  // balances if nothing else is asked for
Result<Assignment> planBalance(const ClusterLayout& layout);
Result<Assignment> planMoves(const ClusterLayout& layout, Assignment wanted);
Result<Assignment> planCancel(const ClusterLayout& layout,
                              const std::vector<TopicPartition>& chosen);  // sorted; or all

// A warning if partitions span fewer racks after these changes. A plan does that only where it has no other way.
std::optional<std::string> racksLostBy(const ClusterLayout& layout, const Assignment& changes);
// The partitions that have fewer replicas after these changes, and a warning if there are any.
std::vector<TopicPartition> shrunkBy(const ClusterLayout& layout, const Assignment& changes);
std::optional<std::string> replicasLostBy(const ClusterLayout& layout, const Assignment& changes);

struct LeaderTransfer {
  Assignment changes;                   // they make the broker the preferred leader
  std::vector<TopicPartition> elected;  // the partitions that have another leader now
  std::string warning;
};
Result<LeaderTransfer> planLeaderTransfer(const ClusterLayout& layout, const std::vector<TopicPartition>& chosen,
                                          int32_t broker);

// The next step. A decommission keeps no state, so the caller applies the step and plans again.
struct Decommission {
  enum class Step : uint8_t { move, stopProcess, unregister } step = Step::move;  // the first two drain the broker
  Assignment changes;
  std::set<TopicPartition> held;
  bool isVoter = false;
};
// `hasUnseenReplicas`: the broker holds replicas of topics that the layout lacks.
Result<Decommission> planDecommission(const ClusterLayout& layout, const quorum::QuorumState& quorum, int32_t broker,
                                      bool hasUnseenReplicas);

}  // namespace mq::admin
