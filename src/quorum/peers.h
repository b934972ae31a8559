// Peers: how this member of the quorum reaches the other nodes. On shard 0.
#pragma once
#include <map>
#include <optional>
#include <set>

#include <kj/async.h>

#include "quorum/requests.h"
#include "raft/messages.h"

namespace mq::quorum {

class Peers {
 public:
  virtual ~Peers() noexcept(false) {}
  // All other nodes, and where they are.
  virtual void setPeers(const std::map<NodeId, Address>& peers) = 0;
  // Only connections to and from these nodes stay open, so directoryOf() and refusedAt() know only about those.
  virtual void setVoters(std::set<NodeId> voters) = 0;
  virtual void send(const raft::Message& message) = 0;  // dropped when it cannot go now
  // The nodes to which a live connection is still carrying many bytes of entries or of a snapshot.
  virtual std::vector<NodeId> stillReceiving() const { return {}; }
  // Rejected when the node cannot be reached, or does not answer in time.
  virtual kj::Promise<NodeStatus> status(NodeId node, Duration limit) = 0;
  virtual kj::Promise<NodeStatus> join(NodeId node, JoinRequest request, Duration limit) = 0;
  // Whose metadata log answers there now; nullopt: it is away.
  virtual std::optional<Uuid> directoryOf(NodeId node) const = 0;
  // When the connection to it broke; nullopt: it is connected, or never was.
  virtual std::optional<Instant> lostAt(NodeId) const { return std::nullopt; }
  // Its process has ended: the connection closed, and its host refused another one at that time; nullopt: not so.
  virtual std::optional<Instant> refusedAt(NodeId node) const = 0;
  // The node has accepted this process earlier, and now refuses it because another one is connected under its id.
  virtual bool hasReplacedUs(NodeId) const { return false; }
};

}  // namespace mq::quorum
