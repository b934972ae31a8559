#include "quorum/discovery.h"

#include <algorithm>

#include "quorum/quorum_recovery.h"
#include "runtime/tasks.h"

namespace mq::quorum {
namespace {

constexpr Duration kAskEvery = 100ms;
constexpr Duration kAnswerWithin = 1s;
constexpr Duration kTellEvery = 5s;
constexpr Duration kRebuiltQuorumCallsWithin = 10s;

struct Heard {
  NodeId node;
  std::optional<NodeStatus> status;
  std::string problem;  // without status
};

Co<Heard> askOne(Peers& peers, NodeId node) {
  Heard heard{node, std::nullopt, {}};
  try {
    heard.status = co_await peers.status(node, kAnswerWithin);
  } catch (...) {
    heard.problem = describe(caughtException());
  }
  co_return heard;
}

std::vector<NodeId> idsOf(const std::vector<config::Voter>& controllers) {
  std::vector<NodeId> ids;
  for (const config::Voter& voter : controllers) ids.emplace_back(voter.id);
  std::ranges::sort(ids);
  return ids;
}

// Empty: all of them may begin a cluster.
std::string obstacle(const std::vector<Heard>& all, const std::vector<NodeId>& listed) {
  for (const Heard& heard : all) {
    if (!heard.status) return fmt::format("node {} cannot be reached ({})", heard.node, heard.problem);
    if (!heard.status->isEmpty) return fmt::format("node {} has data but has not found its quorum yet", heard.node);
    std::vector<NodeId> theirs;
    for (const auto& [id, address] : heard.status->controllers) theirs.push_back(id);
    std::ranges::sort(theirs);
    if (theirs != listed)
      return fmt::format("node {} lists the controllers {}, but this node lists {}", heard.node, fmt::join(theirs, ","),
                         fmt::join(listed, ","));
  }
  return {};
}

}  // namespace

Co<std::vector<NodeStatus>> statusesOf(Peers& peers, const KnownNodes& known) {
  std::vector<kj::Promise<Heard>> asked;
  for (const auto& [node, address] : known) asked.push_back(askOne(peers, node));
  std::vector<NodeStatus> reached;
  for (auto& response : asked) {
    Heard heard = co_await response;
    if (heard.status) reached.push_back(std::move(*heard.status));
  }
  co_return reached;
}

Co<FoundQuorum> findQuorum(Shard& shard, Peers& peers, raft::Replica self, std::vector<config::Voter> controllers) {
  const std::vector<NodeId> listed = idsOf(controllers);
  const bool isListed = std::ranges::find(listed, self.id) != listed.end();
  Instant tellAt = shard.now() + kTellEvery;
  while (true) {
    std::vector<kj::Promise<Heard>> asked;
    for (NodeId node : listed)
      if (node != self.id) asked.push_back(askOne(peers, node));
    std::vector<Heard> all;
    for (auto& answer : asked) all.push_back(co_await answer);
    for (const Heard& heard : all)
      if (heard.status && heard.status->members.voterCount() > 0) co_return FoundQuorum{};
    std::string why = isListed ? obstacle(all, listed) : "none of the listed controllers belongs to a cluster yet";
    if (why.empty()) {
      FoundQuorum found{.isNew = true, .members = {}};
      for (const Heard& heard : all) found.members.members.push_back({heard.status->replica, true});
      found.members.members.push_back({self, true});
      std::ranges::sort(found.members.members, {}, [](const raft::Member& member) { return member.replica.id; });
      co_return found;
    }
    if (shard.now() >= tellAt) {
      shard.log().warning("quorum-awaited", "node {} waits for its cluster: {}", self.id, why);
      tellAt = shard.now() + kTellEvery;
    }
    co_await shard.after(kAskEvery);
  }
}

Co<NodeId> awaitRebuiltQuorum(Shard& shard, Peers& peers, const KnownNodes& known) {
  for (const Instant end = shard.now() + kRebuiltQuorumCallsWithin; shard.now() < end;) {
    const std::vector<NodeStatus> reached = co_await statusesOf(peers, known);
    for (const NodeStatus& status : reached)
      if (status.leader == status.replica.id) co_return status.leader;
    co_await shard.after(kAskEvery);
  }
  co_return kNoNode;
}

Co<NodeId> findRivalQuorum(Peers& peers, const KnownNodes& known, int64_t term) {
  const std::vector<NodeStatus> reached = co_await statusesOf(peers, known);
  for (const NodeStatus& status : reached)
    if (status.leader != kNoNode && isRivalRecovery(term, status.term)) co_return status.replica.id;
  co_return kNoNode;
}

Co<void> meetOtherGenerations(Peers& peers, KnownNodes known, raft::Membership members, JoinRequest self,
                              int64_t term) {
  std::erase_if(known, [&](const auto& row) {
    const raft::Member* member = members.find(row.first);
    return member != nullptr && peers.directoryOf(row.first) == member->replica.directory;
  });
  const std::vector<NodeStatus> reached = co_await statusesOf(peers, known);
  for (const NodeStatus& status : reached) {
    // Its own leader may be gone, so that no other message would ever tell it of this generation.
    if (status.members.voterCount() > 0 && raft::generationOf(status.term) < raft::generationOf(term)) {
      peers.send({.from = self.replica, .to = status.replica, .term = term, .body = raft::Heartbeat{.round = 1}});
      continue;
    }
    if (status.leader != status.replica.id || raft::generationOf(status.term) == raft::generationOf(term)) continue;
    // The next call tries again.
    co_await peers.join(status.leader, self, kAnswerWithin).then([](NodeStatus&&) {}, [](kj::Exception&&) {});
  }
}

}  // namespace mq::quorum
