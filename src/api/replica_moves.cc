#include "api/replica_moves.h"

#include <set>

#include "admin/preview.h"
#include "admin/reassignments.h"
#include "api/cluster_access.h"
#include "api/metadata_change.h"
#include "api/topic_lookup.h"
#include "controller/elections.h"

namespace mq::api {
namespace {

constexpr size_t kMovesPerEntry = 500;  // of the metadata log

admin::Assignment presentAssignment(const std::vector<metadata::TopicRef>& topics) {
  admin::Assignment present;
  for (const metadata::TopicRef& topic : topics)
    for (int32_t index = 0; index < topic->partitionCount(); ++index)
      present[{topic->name, index}] = targetReplicas(*topic->partition(index));
  return present;
}

MovePlan summarized(const admin::Assignment& present, admin::Assignment changes) {
  const admin::PlanCost cost = admin::costOf(present, changes);
  Json summary = Json::object();
  summary["changed"] = changes.size();
  summary["copied"] = cost.copied;
  summary["removed"] = cost.removed;
  summary["reordered"] = cost.reordered;
  auto before = admin::loadsAfter(present, {}), after = admin::loadsAfter(present, changes);
  for (const auto& broker : before) after.try_emplace(broker.first);
  Json& rows = summary["brokers"] = Json::array();
  for (const auto& [broker, load] : after) {
    Json& row = rows.emplace_back(Json::object());
    row["broker"] = broker;
    row["replicas_before"] = before[broker].holds;
    row["replicas_after"] = load.holds;
    row["leaders_before"] = before[broker].leads;
    row["leaders_after"] = load.leads;
  }
  return {std::move(changes), std::move(summary)};
}

controller::AlterReassignmentsRequest requestFrom(const std::vector<ReplicaMove>& moves, size_t first) {
  const auto some = std::span(moves).subspan(first, std::min(kMovesPerEntry, moves.size() - first));
  return {.partitions = {some.begin(), some.end()}};
}

Result<void> firstRefusal(const Result<controller::AlterReassignmentsResponse>& response, std::string_view outcome) {
  if (!response) return response.failure();
  for (const auto& [name, result] : response->partitions) {
    if (!result)
      return failure(result.errorCode(), "Partition {} of the topic {}: {} {}", name.partition, quoteShort(name.topic),
                     result.failure().message, outcome);
  }
  return {};
}

}  // namespace

admin::Replicas targetReplicas(const metadata::Partition& partition) {
  admin::Replicas target;
  for (const NodeId node : partition.replicas)
    if (std::ranges::count(partition.removing, node) == 0) target.push_back(node.value());
  return target;
}

Co<Result<MovePlan>> planMoves(Call& call, std::vector<metadata::TopicRef> topics, admin::PlanWish wish,
                               DrainedBrokers drained) {
  const metadata::Image& image = call.context.image();
  admin::Racks alive;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker->mayHold() && (drained == DrainedBrokers::used || !controller::isDrained(image, id)))
      alive.emplace(id.value(), broker->rack);
  }
  auto plan = [alive = std::move(alive), topics = std::move(topics), wish = std::move(wish)]() -> Result<MovePlan> {
    const admin::Assignment present = presentAssignment(topics);
    auto changes = admin::planReassignment(alive, present, wish);
    if (!changes) return changes.failure();
    return summarized(present, std::move(*changes));
  };
  // A large plan takes seconds, which the compute pool must not keep producers waiting for.
  return call.context.shard().run(Pool::background, std::move(plan));
}

Co<MovePlan> summarizeMoves(Call& call, admin::Assignment wanted) {
  auto summarize = [topics = allTopics(call.context.image()), wanted = std::move(wanted)]() mutable {
    const admin::Assignment present = presentAssignment(topics);
    std::erase_if(wanted, [&](const auto& change) {
      const auto now = present.find(change.first);
      return now != present.end() && now->second == change.second;
    });
    return summarized(present, std::move(wanted));
  };
  return call.context.shard().run(Pool::compute, std::move(summarize));
}

std::vector<metadata::TopicRef> allTopics(const metadata::Image& image) {
  std::vector<metadata::TopicRef> topics;
  topics.reserve(image.topics().size());
  for (const auto& named : image.topics()) topics.push_back(named.second);
  return topics;
}

std::vector<ReplicaMove> movesOf(const admin::Assignment& changes) {
  std::vector<ReplicaMove> moves;
  moves.reserve(changes.size());
  for (const auto& [partition, replicas] : changes)
    moves.push_back({partition, std::vector<NodeId>(replicas.begin(), replicas.end())});
  return moves;
}

Co<Result<void>> checkMoves(Call& call, const std::vector<ReplicaMove>& moves) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed;
  for (size_t first = 0; first < moves.size(); first += kMovesPerEntry) {
    const auto response = co_await admin::previewDecision(
        call.context, call.principal, &controller::Planner::alterReassignments, requestFrom(moves, first));
    if (auto accepted = firstRefusal(response, "Nothing was changed."); !accepted) co_return accepted;
  }
  co_return Result<void>();
}

Co<Result<void>> startMoves(Call& call, const std::vector<ReplicaMove>& moves) {
  for (size_t first = 0; first < moves.size() && !call.isDryRun(); first += kMovesPerEntry) {
    const auto response = co_await admin::alterReassignments(call.context, call.principal, requestFrom(moves, first));
    if (auto accepted = firstRefusal(response, "Other partitions may have been changed."); !accepted)
      co_return accepted;
  }
  co_await whenBrokersCaughtUp(call);
  co_return Result<void>();
}

Result<std::vector<TopicPartition>> chosenPartitions(Call& call) {
  std::set<TopicPartition> chosen;
  std::set<std::string_view> wholeTopics;  // a request may repeat a large topic many times
  for (const Json& choice : call.at("partitions")) {
    const auto& name = choice.at("topic").get_ref<const std::string&>();
    const auto topic = describableTopic(call, name);
    if (!topic) return topic.failure();
    if (choice.contains("partition")) {
      const auto index = choice.at("partition").get<int32_t>();
      if ((*topic)->partition(index) == nullptr) return unknownPartition(**topic, index);
      chosen.insert({name, index});
    } else if (wholeTopics.insert(name).second) {
      for (int32_t index = 0; index < (*topic)->partitionCount(); ++index) chosen.insert({name, index});
    }
  }
  return std::vector<TopicPartition>(chosen.begin(), chosen.end());
}

}  // namespace mq::api
