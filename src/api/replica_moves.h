// Gathers the layout of the cluster and starts reassignments, for the routes that move replicas or leaders.
#pragma once
#include <vector>

#include "admin/context.h"
#include "admin/plans/moves.h"
#include "api/route.h"
#include "balance/requests.h"
#include "controller/balancer.h"
#include "quorum/requests.h"

namespace mq::api {

admin::ClusterLayout layoutOf(const metadata::Image& image, const std::vector<metadata::TopicRef>& topics);
std::vector<metadata::TopicRef> allTopics(const metadata::Image& image);
Json summaryOf(const admin::ClusterLayout& layout, const admin::Assignment& changes);  // of kMoveSummaryFields

// Checks Alter on the cluster and reads the quorum, which brings this broker's metadata up to date.
Co<Result<quorum::QuorumState>> prepareMoves(Call& call);

// Calls `decide` with the layout of `topics`. A search for replicas can take seconds, so it needs the background pool.
// It also needs the sizes of measureBrokers().
template <class Decide>
auto decideOnLayout(Call& call, Pool pool, std::vector<metadata::TopicRef> topics, Decide decide,
                    std::vector<balance::SpaceReport> reports = {}) {
  return call.context.shard().run(
      pool, [image = call.context.feed().image(), topics = std::move(topics), reports = std::move(reports),
             percent = call.context.settings().balanceDiskPercent, decide = std::move(decide)] {
        admin::ClusterLayout layout = layoutOf(*image, topics);
        layout.sizes = controller::sizesOf(*image, reports, percent);
        return decide(layout);
      });
}

// Changes `settings` of `resource`, if there are any, and starts the moves. It changes nothing in a dry run, or if the
// controller's planner would refuse a move. Returns the number of changes, without cancellations that came too late.
Co<Result<size_t>> startMoves(Call& call, const admin::Assignment& changes, metadata::ConfigResource resource = {},
                              std::vector<config::Alteration> settings = {});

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
    field("shrunk", integer(0), "The number of partitions that have fewer replicas afterwards."),
    field("reordered", integer(0), "The number of partitions of which only the preferred leader or the order changes."),
    field("brokers", listOf(object("PlannedLoad", kPlannedLoadFields)), "The load of each broker."),
    optional("warnings", listOf(text()), "Present if partitions have fewer replicas or span fewer racks afterwards."),
};
inline constexpr Field kMoveSummaryResult =
    field("summary", object("MoveSummary", kMoveSummaryFields), "What the reassignments cost and achieve.");

}  // namespace mq::api
