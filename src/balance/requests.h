// What the balancer learns from the brokers, and what it tells an operator.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/types.h"
#include "metadata/image.h"

namespace mq::balance {

// The space of a broker's online disks. What is kept for a restore counts as free.
struct SpaceReport {
  struct Replica {
    TopicIdPartition id;
    int64_t bytes = 0;  // local ones, with the hidden records
  };
  NodeId broker = kNoNode;
  int64_t logBytes = 0;
  int64_t freeBytes = 0;      // above disk.free.min.bytes
  int64_t diskFreeBytes = 0;  // of the disk with the most
  int64_t spareBytes = 0;     // what it can take before something that is kept must go
  std::vector<Replica> replicas = {};
};

// What the controller moves by itself (balancer.h). With balance.mode=off, what it would move.
struct DescribeBalanceRequest {};
struct BalanceStatus {
  struct Move {
    TopicPartition partition;
    metadata::MoveGoal goal = metadata::MoveGoal::none;
    NodeId from = kNoNode, to = kNoNode;
    int64_t bytes = 0;
    bool isRunning = false;  // otherwise it is a preview
  };
  struct Note {
    metadata::MoveGoal goal = metadata::MoveGoal::none;  // none: it is about all goals
    std::string text;
    bool isBlocked = false;  // it waits for an operator
  };
  std::string mode;
  std::vector<Note> notes = {};
  std::vector<Move> moves = {};
};

}  // namespace mq::balance
