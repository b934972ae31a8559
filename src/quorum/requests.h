// The requests about the members of the quorum, and what the nodes tell each other of themselves.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/types.h"
#include "elections/broker_reports.h"
#include "raft/types.h"

namespace mq::quorum {

// AddRaftVoter, RemoveRaftVoter (KIP-853). A voter must have been an observer that has caught up.
struct ChangeVoterRequest {
  NodeId id = kNoNode;
  Uuid directory;
  bool isVoter = true;  // false: it goes
};

// DescribeQuorum (KIP-595).
struct DescribeQuorumRequest {};
struct QuorumState {
  struct Replica {
    NodeId id = kNoNode;
    Uuid directory;
    int64_t logEnd = -1;  // -1: not known
    WallMs lastFetch;     // answered last; -1: never
    WallMs lastCaughtUp;
  };
  NodeId leader = kNoNode;
  int64_t term = -1;
  int64_t highWatermark = -1;
  std::vector<Replica> voters, observers;
};

// What a node tells another one that looks for its cluster.
struct NodeStatus {
  raft::Replica replica;
  std::optional<Uuid> cluster;
  bool isEmpty = false;      // its metadata log holds nothing, and it has promised nothing
  raft::Membership members;  // as it knows them; none while it is empty
  NodeId leader = kNoNode;   // of the quorum; kNoNode: not known
  int64_t term = 0;
  std::vector<std::pair<NodeId, Address>> controllers;  // as its settings list them
  std::vector<std::pair<NodeId, Address>> addresses;    // of the other nodes, as far as it knows them
  int16_t clusterVersionMax = 0;                        // the highest level of cluster.version that it supports
  elections::NodeSettings settings = {};
  elections::Vitals vitals = {};
  bool isOutOfSpace = false;                    // its metadata log cannot grow
  std::vector<std::string> voterProblems = {};  // from the active controller: ControllerHealth::voterProblems
  int16_t shareVersionMax = 0, streamsVersionMax = 0;
  std::vector<std::string> blockedMoves = {};  // from the active controller, like voterProblems
};

// A node that is no member yet wants the metadata log. The leader makes it an observer; any other node answers with who
// leads. Said again until the log comes.
struct JoinRequest {
  raft::Replica replica;
  Address address;  // where it listens for peers
};

}  // namespace mq::quorum
