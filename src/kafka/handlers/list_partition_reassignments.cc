// ListPartitionReassignments (KIP-455): the moves of replicas that are under way. Of partitions that move nothing, or
// are not there, nothing is said, as Kafka does.
#include "admin/reassignments.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/list_partition_reassignments_request.h"
#include "wire/list_partition_reassignments_response.h"

namespace mq::kafka {

Co<wire::ListPartitionReassignmentsResponse> listPartitionReassignments(Request& request,
                                                                        wire::ListPartitionReassignmentsRequest asked) {
  std::optional<std::vector<TopicPartition>> named;
  if (asked.topics) {
    named.emplace();
    for (const auto& topic : *asked.topics)
      for (int32_t index : topic.partitionIndexes) named->push_back({topic.name, index});
  }
  const auto moving =
      co_await admin::listReassignments(request.server, request.session.principal, std::move(named), asked.timeoutMs);
  wire::ListPartitionReassignmentsResponse response;
  response.errorCode = moving.errorCode();
  response.errorMessage = messageOf(moving);
  if (!moving) co_return response;
  forEachTopic(*moving, [&](const std::string& topic, auto of) {
    auto& into = response.topics.emplace_back();
    into.name = topic;
    for (const admin::Reassignment& one : of) {
      into.partitions.push_back({.partitionIndex = one.partition.partition,
                                 .replicas = nodeNumbers(one.state->replicas),
                                 .addingReplicas = nodeNumbers(one.state->adding),
                                 .removingReplicas = nodeNumbers(one.state->removing)});
    }
  });
  co_return response;
}

}  // namespace mq::kafka
