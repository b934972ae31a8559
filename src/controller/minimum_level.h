// The wait of a node whose stored metadata is below the minimum of cluster.version. It precedes the opening of the data
// directory and changes nothing, so the operator can still go back to the former release.
#pragma once
#include "controller/controller.h"
#include "quorum/raft_log.h"

namespace mq::controller {

bool isBelowMinimumLevel(const metadata::Image& image);
void warnOfLowLevel(Logger& log, NodeId self);

// The last entry that has lowered the level, of those that the log keeps although its snapshot covers them. 0: none.
int64_t coveredLowering(const quorum::RaftLog& log);

struct LowLevelNode {
  quorum::NodeStatus status;  // `mq cluster finalize` needs that of every node
  std::map<NodeId, Address> others;
  std::vector<raft::Replica> voters = {};

  // No log has the address of a dedicated controller, and `controllers` need not list it.
  void greeted(NodeId node, const Address& address);
  quorum::NodeStatus statusWithAddresses() const;
};

// Only reads the metadata log. Nullopt: its level is high enough, or there is no readable log of a cluster; the start
// then reports what is wrong with it.
std::optional<LowLevelNode> findLowLevel(Shard& shard, const ControllerOptions& options);

// Ends when the active controller has the level, or when there is none and this node's vote can elect one.
// A controller of this release raises the level itself. No node of a refused release may run then.
Co<void> awaitMinimumLevel(Shard& shard, Peers& peers, LowLevelNode& node);

}  // namespace mq::controller
