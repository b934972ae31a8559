#include "admin/reassignments.h"

#include <map>

#include <fmt/ranges.h>

#include "admin/cluster.h"

namespace mq::admin {

Co<Result<planner::ElectLeadersResponse>> electLeaders(Context& context, const Principal& principal,
                                                       planner::ElectLeadersRequest request, int32_t timeoutMs) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed)
    co_return allowed.failure();
  const std::string_view kind = request.unclean ? "unclean" : "preferred";
  const bool isPreview = request.isPreview;
  auto answered = co_await context.controllerFor(principal).within(timeoutMs).ask(std::move(request));
  if (!answered) {
    if (!isPreview)
      context.audit().changed(principal, "ElectLeaders", security::Resource::cluster().toString(), answered.errorCode(),
                              kind);
    co_return answered.failure();
  }
  auto response = std::get<planner::ElectLeadersResponse>(std::move(answered->response));
  for (const auto& [partition, result, loss] : response.partitions) {
    if (isPreview || result.errorCode() == Error::electionNotNeeded) continue;
    context.audit().changed(principal, "ElectLeaders", security::Resource::topic(partition.topic).toString(),
                            result.errorCode(), fmt::format("partition {}, {}", partition.partition, kind));
  }
  co_return response;
}

Co<Result<planner::AlterReassignmentsResponse>> alterReassignments(Context& context, const Principal& principal,
                                                                   planner::AlterReassignmentsRequest request,
                                                                   int32_t timeoutMs) {
  constexpr std::string_view kAction = "AlterPartitionReassignments";
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed)
    co_return allowed.failure();
  std::map<TopicPartition, std::string> targets;
  for (const auto& [partition, replicas, goal] : request.partitions)
    targets[partition] = replicas ? fmt::format("to replicas {}", fmt::join(*replicas, ",")) : "cancelled";
  auto answered = co_await context.controllerFor(principal).within(timeoutMs).ask(std::move(request));
  if (!answered) {
    context.audit().changed(principal, kAction, security::Resource::cluster().toString(), answered.errorCode());
    co_return answered.failure();
  }
  auto response = std::get<planner::AlterReassignmentsResponse>(std::move(answered->response));
  for (const auto& [partition, result] : response.partitions) {
    context.audit().changed(principal, kAction, security::Resource::topic(partition.topic).toString(),
                            result.errorCode(),
                            fmt::format("partition {} {}", partition.partition, targets[partition]));
  }
  co_return response;
}

Co<Result<std::vector<Reassignment>>> listReassignments(Context& context, const Principal& principal,
                                                        std::optional<std::vector<TopicPartition>> partitions,
                                                        int32_t timeoutMs) {
  // Reading the quorum checks the permission, and brings this node's image up to date.
  if (auto quorum = co_await describeQuorum(context, principal, timeoutMs); !quorum) co_return quorum.failure();
  std::vector<Reassignment> moving;
  auto add = [&](const metadata::TopicRef& topic, int32_t index) {
    const metadata::Partition* partition = topic ? topic->partition(index) : nullptr;
    if (partition != nullptr && (!partition->adding.empty() || !partition->removing.empty()))
      moving.push_back({{topic->name, index}, topic->partitions[static_cast<size_t>(index)]});
  };
  if (partitions) {
    for (const TopicPartition& named : *partitions) add(context.image().topic(named.topic), named.partition);
  } else {
    for (const auto& [name, topic] : context.image().topics())
      for (int32_t index = 0; index < topic->partitionCount(); ++index) add(topic, index);
  }
  co_return moving;
}

}  // namespace mq::admin
