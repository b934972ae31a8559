// VoterWatch: which voters can do their job. The leader of the quorum polls the voters and judges them. Every other
// node polls the leader for that verdict, because a broker need not be connected to every voter. On shard 0.
#pragma once
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "quorum/peers.h"
#include "raft/core.h"
#include "runtime/coro.h"

namespace mq::quorum {

class VoterWatch {
 public:
  static constexpr Duration kPollEvery = 1s;

  // `peers` outlive this object. If they are null, the node is alone and only calls describe().
  VoterWatch(NodeId self, Peers* peers, Duration electionTimeout);

  kj::Promise<void> poll(const raft::Core& core, const metadata::Image& image);  // every kPollEvery
  Co<void> fetchStatus(NodeId node);
  void setOwnStatus(NodeStatus status) { statuses_[self_] = std::move(status); }

  // One line for each voter that the quorum cannot count on, and for each lost vote.
  std::vector<std::string> problems(const raft::Core& core, const metadata::Image& image, Instant now) const;
  std::vector<std::string> blockedMovesOf(NodeId leader) const;  // as it has last told them

  // The rest is for the leader.
  QuorumState describe(const raft::Core& core, Instant now,
                       WallMs wall) const;  // a voter with a problem is not caught up
  bool isFit(const raft::Core& core, const raft::Replica& replica, Instant now) const;
  // The best of the other voters that can be reached: a fit one if possible, then by the length of its log.
  std::optional<raft::Replica> successor(const raft::Core& core, Instant now) const;
  // An observer that has lost its vote, is fit, and lists itself among the controllers.
  std::optional<raft::Replica> dueForVote(const raft::Core& core, const metadata::Image& image, Instant now) const;

 private:
  const NodeStatus* statusOf(NodeId node) const;
  std::string problemOf(const raft::Core& core, const raft::Replica& replica, Instant now) const;

  const NodeId self_;
  Peers* const peers_;
  const Duration silenceMax_;
  std::map<NodeId, NodeStatus> statuses_;
  uint64_t polls_ = 0;
  std::deque<raft::Position> commits_;  // the commit index and the term at the last polls, oldest first
};

}  // namespace mq::quorum
