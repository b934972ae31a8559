// The members of the quorum, between Raft's terms and those of the metadata and of requests. No state.
#pragma once
#include <vector>

#include "config/broker_settings.h"
#include "metadata/image.h"
#include "metadata/record.h"
#include "quorum/peers.h"
#include "raft/core.h"
#include "runtime/coro.h"

namespace mq::quorum {

metadata::ClusterRecord clusterRecord(const Uuid& cluster, const raft::Membership& members);
raft::Membership membershipOf(const metadata::ClusterRecord& record);
const metadata::ClusterRecord* findCluster(const std::vector<metadata::Record>& records);  // the last one, or null

// As `core`, which leads, sees it; `now` and `wall` are the same moment.
QuorumState quorumState(const raft::Core& core, Instant now, WallMs wall);
// If the active controller or most voters have accepted another process under this node's id: one of those nodes.
// Otherwise kNoNode. `named` is the active controller according to another node.
NodeId replacedAt(const raft::Core& core, NodeId named, const Peers& peers);

// Why `self` sees no working quorum; nullopt: it sees one.
std::optional<std::string> whyNoQuorum(const raft::Core& core, NodeId self, const Peers& peers);
// A level of these features comes into force only when every node has said that it supports it.
struct ConfirmedFeature {
  const char* name;
  int16_t levelMax;
  int16_t NodeStatus::* supported;
};
inline constexpr ConfirmedFeature kConfirmedFeatures[] = {
    {metadata::kClusterVersion, metadata::kClusterVersionMax, &NodeStatus::clusterVersionMax},
    {metadata::kShareVersion, metadata::kShareVersionMax, &NodeStatus::shareVersionMax},
    {metadata::kStreamsVersion, metadata::kStreamsVersionMax, &NodeStatus::streamsVersionMax}};
// What a node tells of itself before it takes part in the quorum.
NodeStatus statusOutsideQuorum(const config::BrokerSettings& settings, const Uuid& directory,
                               const metadata::Image& image);
// Fails if another node of the cluster is unreachable or does not support `level` of the feature. `peers` outlive the
// promise.
Co<Result<void>> checkOthersSupport(Peers& peers, metadata::ImageRef image, NodeId self, ConfirmedFeature feature,
                                    int16_t level);

bool votes(const raft::Membership& members, NodeId node);
// Whom a node asks for its place in the quorum, those that are likely to lead first. `named`: by another node.
std::vector<NodeId> whomToJoin(const raft::Core& core, NodeId named, const std::vector<config::Voter>& listed);
// At the leader: an observer that is no registered broker, has not lost a vote, and was last heard before `since`;
// kNoNode: there is none.
NodeId silentObserver(const raft::Core& core, const metadata::Image& image, Instant since);

}  // namespace mq::quorum
