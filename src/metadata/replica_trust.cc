#include "metadata/replica_trust.h"

#include "metadata/image.h"

namespace mq::metadata {

Trust UnverifiedReplicas::trustOf(NodeId node) const {
  const auto times = std::ranges::count(stored_, node);
  if (times == 0) return Trust::verified;
  return times == 1 ? Trust::unverified : Trust::olderCopy;
}

std::vector<NodeId> UnverifiedReplicas::nodes() const {
  std::vector<NodeId> nodes;
  for (const NodeId node : stored_)
    if (std::ranges::count(nodes, node) == 0) nodes.push_back(node);
  return nodes;
}

void UnverifiedReplicas::lowerTrust(NodeId node, Trust trust) {
  while (trustOf(node) < trust) stored_.push_back(node);
}

std::vector<AbsentDirectory> decodeAbsentDirectories(const std::vector<Uuid>& stored) {
  std::vector<AbsentDirectory> directories;
  for (size_t at = 0; at < stored.size();) {
    const Uuid& id = stored[at];
    const bool isRepeated = at + 2 < stored.size() && stored[at + 2] == id;
    if (!isRepeated)
      directories.push_back({id, Trust::unverified});
    else if (stored[at + 1] == id)
      directories.push_back({id, Trust::olderCopy});
    else
      directories.push_back({id, Trust::verified, stored[at + 1]});
    at += isRepeated ? 3 : 1;
  }
  return directories;
}

std::vector<Uuid> encodeAbsentDirectories(const std::vector<AbsentDirectory>& directories) {
  std::vector<Uuid> stored;
  for (const auto& [id, trust, lastIncarnation] : directories) {
    stored.push_back(id);
    if (trust != Trust::unverified) stored.insert(stored.end(), {trust == Trust::verified ? lastIncarnation : id, id});
  }
  return stored;
}

std::vector<NodeId> candidatesOf(const Partition& partition) {
  std::vector<NodeId> candidates;
  for (const NodeId node : partition.replicas)
    if (std::ranges::count(partition.isr, node) + std::ranges::count(partition.eligibleLeaders, node) > 0)
      candidates.push_back(node);
  return candidates;
}

void markDiverged(Partition& partition) {
  partition.commits.clear();  // in a diverged log, another transaction of the producer may begin at that offset
  for (const NodeId node : partition.replicas)
    if (std::ranges::count(partition.diverged, node) == 0) partition.diverged.push_back(node);
}

bool isSoleCandidateInDoubt(const Partition& partition) {
  const std::vector<NodeId> candidates = candidatesOf(partition);
  return candidates.size() == 1 && partition.replicas.size() > 1 && partition.unverified.contains(candidates.front()) &&
         std::ranges::count(partition.diverged, candidates.front()) > 0;
}

void doubtSoleCandidate(Partition& partition) {
  if (partition.replicas.size() == 1) return;
  partition.unverified = UnverifiedReplicas(candidatesOf(partition));
  markDiverged(partition);
}

void doubtOlderCopyIfAlone(Partition& partition) {
  const std::vector<NodeId> candidates = candidatesOf(partition);
  if (candidates.size() != 1 || partition.unverified.trustOf(candidates.front()) != Trust::olderCopy) return;
  partition.isr = candidates;  // as an eligible replica it would be back after a crash
  partition.eligibleLeaders.clear();
  partition.unverified.eraseIf([&](NodeId node) { return node != candidates.front(); });
  markDiverged(partition);
}

bool isBackAfterCrash(const Partition& partition, NodeId node) {
  return partition.isr.empty() && partition.eligibleLeaders == std::vector{node};
}

bool missesBetterDirectory(const Partition& partition) {
  return !partition.isr.empty() && !partition.absentDirectories.empty();
}

}  // namespace mq::metadata
