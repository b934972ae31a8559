// Activity: the traffic of one replica, and the time that its producers have waited, over some period.
#pragma once
#include <cstdint>
#include <utility>
#include <vector>

#include "base/types.h"

namespace mq::replica {

// The time that batches spent in one stage of a produce.
struct StageTime {
  static const Duration kSlow;

  uint64_t batches = 0;
  uint64_t slowBatches = 0;  // those that took kSlow or longer
  Duration total{0};

  void add(Duration time);
  StageTime& operator+=(const StageTime& other);
};

struct Activity {
  uint64_t bytesIn = 0, recordsIn = 0;  // appended as the leader
  uint64_t bytesOut = 0;                // sent to consumers
  uint64_t bytesCopied = 0;             // appended as an in-sync follower

  StageTime queue;        // from reading the request to writing the batch
  StageTime sync;         // from there until the batch is durable on the leader
  StageTime replication;  // from there until it is durable on all in-sync replicas
  // The parts of `replication`, by the follower that was the last to have the batch.
  std::vector<std::pair<NodeId, StageTime>> followers;

  StageTime& follower(NodeId node);
  bool isEmpty() const { return bytesIn + bytesOut + bytesCopied + queue.batches + sync.batches == 0; }
  Activity& operator+=(const Activity& other);
};

}  // namespace mq::replica
