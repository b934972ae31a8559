// What stops if a rack fails, and whether another layout would do better. Pure.
#pragma once
#include <map>

#include "admin/diagnosis.h"
#include "monitor/finding.h"

namespace mq::monitor {

using Rack = std::optional<std::string>;  // the brokers without a rack are one more rack, as in the placement

struct RackLoss {
  std::vector<TopicPartition> offline;   // all replicas are in the rack
  std::vector<TopicPartition> refusing;  // fewer than min.insync.replicas are outside it, so acks=all fails
  // No leader is elected and no ISR shrinks then, so acks=all also waits in every partition with a replica in the rack.
  bool losesQuorum = false;
};

// By the rack that fails, while the nodes of the others work and are in sync; a rack that stops nothing has no entry.
// It reads only the racks of nodes and controllers, the ids of the voters, and each topic's minInSync and replicas.
// A partition counts as it will be after its reassignment. A voter without a rack is in none.
std::map<Rack, RackLoss> lossesByRack(const admin::Facts& facts);

// The warnings of `mq doctor` about those losses that another layout of the registered nodes would avoid.
std::vector<Finding> avoidableRackLosses(const admin::Facts& facts);

struct ProposedVoter {
  int32_t id = -1;
  size_t votersInRack = 0;     // without `leaving`
  bool isMoreCrowded = false;  // than the rack of `leaving`
};
// The running node without a vote whose rack has the fewest voters. A drained broker may be about to leave.
std::optional<ProposedVoter> proposeVoter(const admin::Facts& facts, int32_t leaving = -1);

}  // namespace mq::monitor
