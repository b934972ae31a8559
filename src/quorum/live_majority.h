// The rule that no command may lose the quorum. The controller enforces it, and previews predict it. Pure.
#pragma once
#include <vector>

#include "base/error.h"
#include "base/types.h"

namespace mq::quorum {

struct QuorumState;

// A member of the quorum that takes longer to respond does not count as live.
inline constexpr Duration kLiveWithin = 3s;

struct MemberLiveness {
  NodeId id = kNoNode;
  bool isVoter = false;
  bool isLive = false;
};

// Whether most voters are live after `node` has gained or lost its vote. A refusal names the nodes that are not.
Result<void> checkLiveMajority(const std::vector<MemberLiveness>& members, NodeId node, bool becomesVoter);
// The same for a preview, which judges the members by their last contact with the active controller.
Result<void> predictLiveMajority(const QuorumState& quorum, NodeId node, bool becomesVoter);

}  // namespace mq::quorum
