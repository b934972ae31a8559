// One round of the balancer: which replicas the controller moves by itself, and what the others wait for. Pure.
//
// A move replaces one replica. The goals, the most urgent first:
//   repair  the replicas of brokers and disks that are overdue; it may lose a rack, and brings that back later
//   disk    the largest replicas leave brokers above the high mark; one that is out of sync may lose its rack
//   racks   replicas move into racks that their partitions lack
//   spread  replicas move from heavy brokers to light ones
//
// Growth counts as used room: a target must stay below the low mark after a day of its own growth and that of the new
// replica. A repair only prefers a target that stays below the high mark.
//
// Moves end: while sizes stay, each one lowers the first of these that it changes: lost replicas, bytes above the high
// mark, pairs of replicas in one rack, the sum of the squared weights.
#pragma once
#include "balance/replica_layout.h"
#include "balance/requests.h"
#include "config/topic_settings.h"

namespace mq::balance {

struct RoundInput {
  struct Broker {
    std::optional<std::string> rack = {};
    bool isDown = false;
    Duration downFor{0}, delay{0};  // it is overdue once it has been down for its delay
    bool isSpared = false;          // drained or cordoned
    bool isSettled = true;          // it has been up for long enough to get replicas
    bool isGivenUp = false;         // it has been down for too long to wait for the moves to it
    bool isCutOff = false;          // see cut_off_brokers.h
    bool isOverdue() const { return isDown && downFor >= delay; }
  };
  struct Partition {
    Replicas replicas;      // once its reassignment has ended
    Replicas leaving = {};  // that reassignment removes them
    Replicas inSync = {}, eligible = {};
    Replicas substitutes = {};  // as in metadata::Partition
    Replicas lostDisks = {};    // their disks are overdue
    int32_t leader = -1;
    size_t minInSync = 1;
    config::BalanceMode mode = config::BalanceMode::on;  // of its topic
    bool isMoving = false;
    metadata::MoveGoal goal = metadata::MoveGoal::none;  // of the balancer's own move
    int32_t from = -1, to = -1;                          // likewise
    bool isStuck = false;                                // that move gains no ground
    std::string whyHeld = {};                            // not empty: no move begins
    bool isCancelled = false;                            // by an operator, within an hour: only a repair begins
    bool isJustCancelled = false;       // within a round: only the repair of a partition below minInSync begins
    int32_t avoided = -1;               // the target of a move that has failed
    std::optional<int64_t> growth = 0;  // the bytes that it gains in a day, or loses; nullopt: unknown
  };
  config::BalanceMode mode = config::BalanceMode::on;
  std::map<int32_t, Broker> brokers = {};  // the registered ones; any other is overdue
  std::map<TopicPartition, Partition> partitions = {};
  Sizes sizes = {};
  int64_t replicasMax = INT64_MAX;  // of one broker
  std::string outage = {};          // not empty: only the most urgent repairs begin
  std::string whyResting = {};      // not empty: racks and spread wait
  bool isPreview = false;           // it plans all moves at once
};

struct RoundPlan {
  struct Change {
    BalanceStatus::Move move;
    Replicas replicas;     // empty: the move is cancelled
    std::string why = {};  // of a cancellation, unless the mode has caused it
  };
  std::vector<Change> changes;
  std::vector<BalanceStatus::Move> running;  // those that go on, and those that begin
  std::vector<BalanceStatus::Note> notes;
};

bool allows(config::BalanceMode mode, metadata::MoveGoal goal);
// Whether it has no leader, or too few in-sync replicas on brokers with room.
bool mayRefuseWrites(const RoundInput::Partition& partition, const Sizes& sizes);
RoundPlan planRound(const RoundInput& input);

}  // namespace mq::balance
