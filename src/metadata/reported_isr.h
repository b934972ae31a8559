// The ISR as clients and operators see it.
#pragma once
#include <algorithm>
#include <vector>

#include "metadata/image.h"

namespace mq::metadata {

// Below cluster.version 5, a restarted replica stays in the stored ISR until the leader's next heartbeat. It cannot
// take over meanwhile, so a script that waits for a full ISR must not see it. Without a leader, the ISR names logs that
// will be compared.
inline std::vector<NodeId> reportedIsr(const Partition& partition) {
  std::vector<NodeId> isr = partition.isr;
  if (partition.leader != kNoNode) std::erase_if(isr, [&](NodeId node) { return partition.unverified.contains(node); });
  return isr;
}

}  // namespace mq::metadata
