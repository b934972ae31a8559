// Operations on the brokers, the controller quorum and the feature levels. Reading needs Describe on the cluster, and a
// change needs Alter on it. A `timeoutMs` of 0 is the default timeout.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "admin/context.h"

namespace mq::admin {

Co<Result<quorum::QuorumState>> describeQuorum(Context& context, const Principal& principal, int32_t timeoutMs = 0);
// Makes a member of the quorum a voter or an observer. As in Kafka, it is an error if the member is one already.
// `clusterId`, if given, must be this cluster's.
Co<Result<void>> changeVoter(Context& context, const Principal& principal, std::optional<std::string> clusterId,
                             quorum::ChangeVoterRequest request, int32_t timeoutMs = 0);
Co<Result<void>> unregisterBroker(Context& context, const Principal& principal, NodeId broker);
// Of a stopped controller-only node that is not a voter. Resolves when the node has left the quorum.
Co<Result<void>> unregisterController(Context& context, const Principal& principal, NodeId node);
Co<Result<void>> updateFeatures(Context& context, const Principal& principal, planner::UpdateFeaturesRequest request,
                                int32_t timeoutMs = 0);

// Each makes the checks of changeVoter() or unregisterBroker(), and changes nothing.
Co<Result<void>> previewVoterChange(Context& context, const Principal& principal, quorum::ChangeVoterRequest request);
Co<Result<void>> previewUnregistration(Context& context, const Principal& principal, NodeId broker);

// What this node knows to be wrong with itself or the cluster.
Co<Result<std::vector<metrics::Condition>>> listConditions(Context& context, const Principal& principal);

struct DiskSummary {
  DiskSpace space;
  uint64_t replicas = 0, offlineReplicas = 0, logBytes = 0;
};
// The totals of describeLogDirs(), which cost much less than its rows.
Co<Result<DiskSummary>> summarizeDisk(Context& context, const Principal& principal);

}  // namespace mq::admin
