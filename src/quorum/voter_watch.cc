#include "quorum/voter_watch.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <kj/vector.h>

#include "quorum/live_majority.h"
#include "quorum/members.h"
#include "quorum/quorum.h"

namespace mq::quorum {
namespace {

constexpr Duration kStatusWithin = 1s;
constexpr size_t kPollsBehindMax = 6;
constexpr uint64_t kObserverPollsEvery = 5;  // while the leader reports no problem

}  // namespace

VoterWatch::VoterWatch(NodeId self, Peers* peers, Duration electionTimeout)
    : self_(self), peers_(peers), silenceMax_(std::max(electionTimeout, kLiveWithin)) {}

kj::Promise<void> VoterWatch::poll(const raft::Core& core, const metadata::Image& image) {
  commits_.push_back({core.commitIndex(), core.term()});
  if (commits_.size() > kPollsBehindMax) commits_.pop_front();
  std::set<NodeId> watched{core.leader()};
  for (const raft::Member& member : core.membership().members)
    if (core.leader() == self_ && (member.isVoter || hasLostVote(image, member.replica.id)))
      watched.insert(member.replica.id);
  std::erase_if(statuses_, [&](const auto& entry) { return !watched.contains(entry.first); });
  const NodeStatus* leader = statusOf(core.leader());
  const bool isQuiet = !core.mayCampaign() && leader != nullptr && leader->voterProblems.empty();
  if (isQuiet && ++polls_ % kObserverPollsEvery != 0) return kj::READY_NOW;
  kj::Vector<kj::Promise<void>> fetching;
  for (NodeId node : watched) fetching.add(fetchStatus(node));
  return kj::joinPromises(fetching.releaseAsArray());
}

Co<void> VoterWatch::fetchStatus(NodeId node) {
  if (node == self_ || node == kNoNode) co_return;
  try {
    NodeStatus status = co_await peers_->status(node, kStatusWithin);
    statuses_[node] = std::move(status);
  } catch (const kj::Exception&) {
    // A node that is only late keeps its status. A disconnected one may come back as a new process.
    if (!peers_->directoryOf(node)) statuses_.erase(node);
  }
}

const NodeStatus* VoterWatch::statusOf(NodeId node) const {
  const auto found = statuses_.find(node);
  return found == statuses_.end() ? nullptr : &found->second;
}

std::string VoterWatch::problemOf(const raft::Core& core, const raft::Replica& replica, Instant now) const {
  const raft::Progress* follower = core.progressOf(replica.id);
  if (follower != nullptr &&
      (peers_->directoryOf(replica.id) != replica.directory || now - follower->heardAt > silenceMax_))
    return "it does not respond to the active controller";
  if (const NodeStatus* status = statusOf(replica.id)) {
    if (status->isOutOfSpace) return "its disk is full";
    if (status->vitals.pace >= elections::Pace::slow) return status->vitals.cause;
  }
  const bool isBehind = follower != nullptr && commits_.size() == kPollsBehindMax &&
                        commits_.front().term == core.term() && follower->match < commits_.front().index;
  return isBehind ? "it is behind in the metadata log" : "";
}

std::vector<std::string> VoterWatch::blockedMovesOf(NodeId leader) const {
  const NodeStatus* status = statusOf(leader);
  return status != nullptr ? status->blockedMoves : std::vector<std::string>();
}

std::vector<std::string> VoterWatch::problems(const raft::Core& core, const metadata::Image& image, Instant now) const {
  std::vector<std::string> lines;
  if (core.leader() != self_) {
    const NodeStatus* leader = statusOf(core.leader());
    return leader != nullptr ? leader->voterProblems : lines;
  }
  for (const raft::Member& member : core.membership().members) {
    std::string problem = member.isVoter ? problemOf(core, member.replica, now) : "";
    if (hasLostVote(image, member.replica.id)) problem = "it has lost its metadata log and has not regained its vote";
    if (!problem.empty()) lines.push_back(fmt::format("node {}: {}", member.replica.id, problem));
  }
  return lines;
}

QuorumState VoterWatch::describe(const raft::Core& core, Instant now, WallMs wall) const {
  QuorumState state = quorumState(core, now, wall);
  for (QuorumState::Replica& voter : state.voters) {
    // A new leader has no status of a voter yet, and counts its silence from the election.
    const bool hasStored = voter.logEnd > 0 && core.log().termAt(voter.logEnd).value_or(core.term()) == core.term();
    const bool isSound = hasStored && problemOf(core, {voter.id, voter.directory}, now).empty();
    voter.lastCaughtUp = isSound ? voter.lastFetch : kNoTimestamp;
  }
  return state;
}

bool VoterWatch::isFit(const raft::Core& core, const raft::Replica& replica, Instant now) const {
  const NodeStatus* status = statusOf(replica.id);
  return status != nullptr && status->vitals.pace == elections::Pace::normal && problemOf(core, replica, now).empty();
}

std::optional<raft::Replica> VoterWatch::successor(const raft::Core& core, Instant now) const {
  std::optional<raft::Replica> best;
  auto rankOf = [&](const raft::Replica& voter) {
    return std::pair(isFit(core, voter, now), core.progressOf(voter.id)->match);
  };
  for (const auto& [replica, isVoter] : core.membership().members) {
    if (!isVoter || core.progressOf(replica.id) == nullptr || !peers_->directoryOf(replica.id)) continue;
    if (!best || rankOf(replica) > rankOf(*best)) best = replica;
  }
  return best;
}

std::optional<raft::Replica> VoterWatch::dueForVote(const raft::Core& core, const metadata::Image& image,
                                                    Instant now) const {
  std::vector<raft::Replica> due;
  for (const auto& [replica, isVoter] : core.membership().members) {
    if (isVoter || !hasLostVote(image, replica.id) || !isFit(core, replica, now)) continue;
    if (std::ranges::count(statuses_.at(replica.id).controllers | std::views::keys, replica.id) > 0)
      due.push_back(replica);
  }
  // Two voters fail more often than one, so a sole voter waits until there can be three.
  if (due.empty() || core.membership().voterCount() + due.size() < 3) return std::nullopt;
  return due.front();
}

}  // namespace mq::quorum
