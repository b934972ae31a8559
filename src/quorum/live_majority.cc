#include "quorum/live_majority.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "quorum/requests.h"

namespace mq::quorum {

Result<void> checkLiveMajority(const std::vector<MemberLiveness>& members, NodeId node, bool becomesVoter) {
  std::vector<NodeId> voters, silent;
  for (const MemberLiveness& member : members) {
    if (member.id == node ? !becomesVoter : !member.isVoter) continue;
    if (member.id == node && !member.isLive)
      return failure(Error::ineligibleReplica,
                     "node {} is down or does not store new metadata; start it, and try again when it has caught up",
                     node);
    voters.push_back(member.id);
    if (!member.isLive) silent.push_back(member.id);
  }
  if (voters.empty())
    return failure(Error::invalidRequest, "the last voter cannot be removed; make another node a voter first");
  if (silent.size() * 2 < voters.size()) return {};
  return failure(
      Error::ineligibleReplica,
      "the voters {} would have no live majority, because node {} {} down or stalled; first repair {} or remove "
      "{} from the voters",
      fmt::to_string(fmt::join(voters, ", ")), fmt::to_string(fmt::join(silent, " and node ")),
      silent.size() == 1 ? "is" : "are", silent.size() == 1 ? "it" : "them", silent.size() == 1 ? "it" : "them");
}

Result<void> predictLiveMajority(const QuorumState& quorum, NodeId node, bool becomesVoter) {
  int64_t now = -1;
  for (const QuorumState::Replica& voter : quorum.voters) now = std::max(now, voter.lastFetch.value());
  std::vector<MemberLiveness> members;
  const int64_t since = now - kLiveWithin / 1ms;
  members.reserve(quorum.voters.size() + quorum.observers.size());
  for (const auto& voter : quorum.voters) members.push_back({voter.id, true, voter.lastCaughtUp.value() >= since});
  for (const auto& other : quorum.observers) members.push_back({other.id, false, other.lastFetch.value() >= since});
  return checkLiveMajority(members, node, becomesVoter);
}

}  // namespace mq::quorum
