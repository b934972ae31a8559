#include "admin/topics.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/handlers/mutation_quota.h"
#include "kafka/server.h"
#include "wire/create_partitions_request.h"
#include "wire/create_partitions_response.h"

namespace mq::kafka {

Co<wire::CreatePartitionsResponse> createPartitions(Request& request, wire::CreatePartitionsRequest asked) {
  planner::CreatePartitionsRequest wish{.validateOnly = asked.validateOnly};
  wire::CreatePartitionsResponse response;
  for (auto& topic : asked.topics) {
    auto& into = wish.topics.emplace_back();
    into.topic = std::move(topic.name);
    into.count = topic.count;
    if (!topic.assignments) continue;
    auto& assignments = into.assignments.emplace();
    for (const auto& assignment : *topic.assignments) {
      auto& replicas = assignments.emplace_back();
      for (int32_t broker : assignment.brokerIds) replicas.push_back(NodeId(broker));
    }
  }
  MutationQuota quota(request, /*strictFrom=*/3);
  auto created = co_await admin::createPartitions(request.server, request.session.principal, std::move(wish),
                                                  {.timeoutMs = asked.timeoutMs, .admit = quota.admission()});
  for (const auto& topic : created.topics) {
    if (!topic.result) quota.failed(topic.name);
  }
  quota.settle();
  for (const auto& topic : created.topics) {
    auto& into = response.results.emplace_back();
    into.name = topic.name;
    into.errorCode = topic.result.errorCode();
    if (!topic.result && !topic.result.failure().message.empty()) into.errorMessage = topic.result.failure().message;
  }
  co_return response;
}

}  // namespace mq::kafka
