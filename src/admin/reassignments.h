// Moves leaders and replicas. Listing needs Describe on the cluster, and a change needs Alter on it. A `timeoutMs` of 0
// is the default timeout.
#pragma once
#include <optional>
#include <vector>

#include "admin/context.h"

namespace mq::admin {

Co<Result<planner::ElectLeadersResponse>> electLeaders(Context& context, const Principal& principal,
                                                       planner::ElectLeadersRequest request, int32_t timeoutMs = 0);
Co<Result<planner::AlterReassignmentsResponse>> alterReassignments(Context& context, const Principal& principal,
                                                                   planner::AlterReassignmentsRequest request,
                                                                   int32_t timeoutMs = 0);

struct Reassignment {
  TopicPartition partition;
  metadata::PartitionRef state;  // with `adding` or `removing` replicas
};
// The reassignments under way, of all partitions or of the named ones. The list reflects every change that any node has
// acknowledged.
Co<Result<std::vector<Reassignment>>> listReassignments(Context& context, const Principal& principal,
                                                        std::optional<std::vector<TopicPartition>> partitions,
                                                        int32_t timeoutMs = 0);

}  // namespace mq::admin
