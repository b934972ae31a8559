#include "api/replica_moves.h"

#include <set>

#include "admin/cluster.h"
#include "admin/preview.h"
#include "admin/reassignments.h"
#include "api/cluster_access.h"
#include "api/metadata_change.h"
#include "api/topic_lookup.h"
#include "balance/placement.h"
#include "elections/elections.h"
#include "metadata/image.h"

namespace mq::api {
namespace {

constexpr size_t kMovesPerEntry = 500;  // of the metadata log

admin::Replicas brokerNumbers(const std::vector<NodeId>& nodes) {
  admin::Replicas numbers(nodes.size());
  std::ranges::transform(nodes, numbers.begin(), &NodeId::value);
  return numbers;
}

// A reassignment can end just before its cancellation, which must not stop the other cancellations.
Result<size_t> countAccepted(const Result<planner::AlterReassignmentsResponse>& response, std::string_view outcome) {
  if (!response) return response.failure();
  size_t accepted = 0;
  for (const auto& [name, result] : response->partitions) {
    if (result)
      ++accepted;
    else if (result.errorCode() != Error::noReassignmentInProgress)
      return failure(result.errorCode(), "Partition {} of the topic {}: {} {}", name.partition, quoteShort(name.topic),
                     result.failure().message, outcome);
  }
  return accepted;
}

}  // namespace

admin::ClusterLayout layoutOf(const metadata::Image& image, const std::vector<metadata::TopicRef>& topics) {
  admin::ClusterLayout layout;
  for (const auto& [id, broker] : image.brokers()) {
    layout.brokers[id.value()] = {.isOnline = !broker->fenced,
                                  .isDrained = elections::isDrained(image, id),
                                  .rack = broker->rack,
                                  .isCordoned = balance::isCordoned(image, *broker)};
    if (broker->mayHold()) layout.alive.emplace(id.value(), broker->rack);
  }
  for (const metadata::TopicRef& topic : topics) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& state = *topic->partition(index);
      const bool isMoving = !state.adding.empty() || !state.removing.empty();
      layout.add({topic->name, index},
                 {brokerNumbers(state.replicas), brokerNumbers(state.isr), state.leader.value(), isMoving,
                  state.moveGoal != metadata::MoveGoal::none ? state.adding.front().value() : -1},
                 brokerNumbers(state.removing));
    }
  }
  return layout;
}

Json summaryOf(const admin::ClusterLayout& layout, const admin::Assignment& changes) {
  const admin::PlanCost cost = admin::costOf(layout.assigned, changes);
  Json summary = Json::object();
  summary["changed"] = changes.size();
  summary["copied"] = cost.copied;
  summary["removed"] = cost.removed;
  summary["shrunk"] = admin::shrunkBy(layout, changes).size();
  summary["reordered"] = cost.reordered;
  if (const auto lost = admin::replicasLostBy(layout, changes)) summary["warnings"].push_back(*lost + ".");
  if (const auto lost = admin::racksLostBy(layout, changes)) summary["warnings"].push_back(*lost + ".");
  auto before = admin::loadsAfter(layout.assigned, {}), after = admin::loadsAfter(layout.assigned, changes);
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
  return summary;
}

std::vector<metadata::TopicRef> allTopics(const metadata::Image& image) {
  std::vector<metadata::TopicRef> topics;
  topics.reserve(image.topics().size());
  for (const auto& named : image.topics()) topics.push_back(named.second);
  return topics;
}

Co<Result<quorum::QuorumState>> prepareMoves(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  co_return co_await admin::describeQuorum(call.context, call.principal);
}

Co<Result<size_t>> startMoves(Call& call, const admin::Assignment& changes, metadata::ConfigResource resource,
                              std::vector<config::Alteration> settings) {
  std::vector<planner::AlterReassignmentsRequest> requests;
  for (const auto& [name, replicas] : changes) {
    if (requests.empty() || requests.back().partitions.size() == kMovesPerEntry) requests.emplace_back();
    requests.back().partitions.push_back({name, std::nullopt});
    if (!replicas.empty()) requests.back().partitions.back().replicas.emplace(replicas.begin(), replicas.end());
  }
  for (const auto& request : requests) {
    const auto response =
        co_await admin::previewDecision(call.context, call.principal, &planner::Planner::alterReassignments, request);
    if (auto accepted = countAccepted(response, "Nothing was changed."); !accepted) co_return accepted;
  }
  if (!settings.empty()) {
    if (auto changed = co_await changeSettings(call, resource, settings); !changed) co_return changed.failure();
  }
  if (call.isDryRun()) co_return changes.size();
  size_t started = 0;
  for (const auto& request : requests) {
    const auto response = co_await admin::alterReassignments(call.context, call.principal, request);
    const Result<size_t> accepted = countAccepted(response, "Other partitions may have been changed.");
    if (!accepted) co_return accepted;
    started += *accepted;
  }
  co_await whenBrokersCaughtUp(call);
  co_return started;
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
