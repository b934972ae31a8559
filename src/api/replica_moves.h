// Plans and starts reassignments, for the routes that move replicas or leaders.
#pragma once
#include <vector>

#include "admin/reassign_plan.h"
#include "api/route.h"
#include "controller/requests.h"

namespace mq::api {

using ReplicaMove = controller::AlterReassignmentsRequest::Partition;  // without replicas, it cancels

inline bool isMoving(const metadata::Partition& partition) {
  return !partition.adding.empty() || !partition.removing.empty();
}
admin::Replicas targetReplicas(const metadata::Partition& partition);  // once its reassignment has ended

struct MovePlan {
  admin::Assignment changes;
  Json summary;  // an object of kMoveSummaryFields
};
enum class DrainedBrokers : bool { used, avoided };
// Plans on a pool. Only the replicas of `topics` are counted and moved.
Co<Result<MovePlan>> planMoves(Call& call, std::vector<metadata::TopicRef> topics, admin::PlanWish wish,
                               DrainedBrokers drained);
// A plan that a client has written. It loses the partitions that are assigned so already.
Co<MovePlan> summarizeMoves(Call& call, admin::Assignment wanted);

std::vector<metadata::TopicRef> allTopics(const metadata::Image& image);
std::vector<ReplicaMove> movesOf(const admin::Assignment& changes);

// Fails if the controller would refuse one of the moves. Needs Alter on the cluster, also without moves.
Co<Result<void>> checkMoves(Call& call, const std::vector<ReplicaMove>& moves);
// Call checkMoves() first, so that a refusal does not leave half of the moves started. A dry run starts nothing.
Co<Result<void>> startMoves(Call& call, const std::vector<ReplicaMove>& moves);

// The argument `partitions`, of kPartitionChoices: sorted, each once, and all exist.
Result<std::vector<TopicPartition>> chosenPartitions(Call& call);

inline constexpr Field kPartitionChoiceFields[] = {
    field("topic", text(1, 249), "The name of the topic."),
    optional("partition", integer(0, INT32_MAX), "The number of the partition. The default is all of the topic."),
};
inline constexpr Type kPartitionChoices = listOf(object("PartitionChoice", kPartitionChoiceFields), 1, 10'000);

inline constexpr Field kPlannedLoadFields[] = {
    field("broker", integer(0), "The node id."),
    field("replicas_before", integer(0), "The replicas that the broker holds without the plan."),
    field("replicas_after", integer(0), "The replicas that it holds with the plan."),
    field("leaders_before", integer(0), "The partitions whose preferred leader it is without the plan."),
    field("leaders_after", integer(0), "The same with the plan."),
};
inline constexpr Field kMoveSummaryFields[] = {
    field("changed", integer(0), "The number of partitions that change."),
    field("copied", integer(0), "The number of replicas that are copied to another broker."),
    field("removed", integer(0), "The number of replicas that are removed."),
    field("reordered", integer(0), "The number of partitions of which only the preferred leader or the order changes."),
    field("brokers", listOf(object("PlannedLoad", kPlannedLoadFields)), "The load of each broker."),
};
inline constexpr Field kMoveSummaryResult =
    field("summary", object("MoveSummary", kMoveSummaryFields), "What the reassignments cost and achieve.");

}  // namespace mq::api
