// Discovery: how a node with an empty metadata log finds its quorum. A new cluster begins only when every listed node
// is reachable, empty, and lists the same nodes; if one of them knows a cluster, this node belongs to that one.
#pragma once
#include <map>
#include <vector>

#include "config/broker_settings.h"
#include "quorum/peers.h"
#include "runtime/coro.h"
#include "runtime/shard.h"

namespace mq::quorum {

struct FoundQuorum {
  bool isNew = false;        // this node writes its first entry, as each of the others does
  raft::Membership members;  // of a new one
};

// Waits until it is decided, and says every few seconds for whom. `peers` outlive the promise.
Co<FoundQuorum> findQuorum(Shard& shard, Peers& peers, raft::Replica self, std::vector<config::Voter> controllers);

// `known` are the addresses of the other nodes. They may grow meanwhile, and outlive the promise.
using KnownNodes = std::map<NodeId, Address>;

Co<std::vector<NodeStatus>> statusesOf(Peers& peers, const KnownNodes& known);  // of those that respond

// For a node that has belonged to a cluster, and so must not found one. A quorum that was rebuilt from an unlisted node
// calls the listed ones. Returns a member of it, or kNoNode if none calls within some seconds.
Co<NodeId> awaitRebuiltQuorum(Shard& shard, Peers& peers, const KnownNodes& known);

// For a survivor that has not led its new quorum yet: a node that follows or leads another recovery, or kNoNode.
Co<NodeId> findRivalQuorum(Peers& peers, const KnownNodes& known, int64_t term);

// For the leader of a rebuilt quorum: asks to join every node of another generation that is not among `members`. Their
// Raft messages then meet, and the earlier generation ends.
Co<void> meetOtherGenerations(Peers& peers, KnownNodes known, raft::Membership members, JoinRequest self, int64_t term);

}  // namespace mq::quorum
