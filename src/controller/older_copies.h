// Replicas that are known to be older copies, because their directory shows an earlier clean stop. Pure.
//
// Such a replica stands twice among the unverified ones, which older releases take as once.
#pragma once
#include <algorithm>

#include "controller/elections.h"

namespace mq::controller::older_copies {

inline bool isMarked(const metadata::Partition& partition, NodeId node) {
  return std::ranges::count(partition.unverified, node) > 1;
}

// A replica that a move adds may never have been in sync, so a comparison waits for it only without others.
inline std::vector<NodeId> worthAwaiting(const metadata::Partition& partition, std::vector<NodeId> nodes) {
  const auto isAdded = [&](NodeId node) { return std::ranges::count(partition.adding, node) > 0; };
  if (!std::ranges::all_of(nodes, isAdded)) std::erase_if(nodes, isAdded);
  return nodes;
}

// A sole candidate that is in doubt waits for one of these.
inline std::vector<NodeId> awaitedBy(const metadata::Partition& partition, NodeId candidate) {
  std::vector<NodeId> others = partition.replicas;
  std::erase(others, candidate);
  return isMarked(partition, candidate) ? worthAwaiting(partition, std::move(others)) : others;
}

// The replicas that have left the ISR and may be newer than its older copies. A diverged replica may have records that
// an unclean election has given up.
inline std::vector<NodeId> formerMembers(const metadata::Partition& partition) {
  std::vector<NodeId> former = partition.replicas;
  for (const auto* others : {&partition.isr, &partition.eligibleLeaders, &partition.diverged})
    std::erase_if(former, [&](NodeId node) { return std::ranges::count(*others, node) > 0; });
  return worthAwaiting(partition, std::move(former));
}

// The only candidate stands in the ISR if it is an older copy. As an eligible one it is probably complete.
inline void doubtIfAlone(metadata::Partition& partition) {
  const std::vector<NodeId> candidates = Elections::candidatesOf(partition);
  if (candidates.size() != 1 || !isMarked(partition, candidates.front())) return;
  partition.isr = candidates;
  partition.eligibleLeaders.clear();
  partition.unverified.assign(2, candidates.front());
  Elections::markDiverged(partition);
}

inline void mark(metadata::Partition& partition, NodeId node) {
  while (!isMarked(partition, node)) partition.unverified.push_back(node);
  doubtIfAlone(partition);
}

}  // namespace mq::controller::older_copies
