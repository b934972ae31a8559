// ElectLeaders (KIP-460): the preferred replica of partitions, or, where nobody in sync is left, the best live log.
#include "admin/reassignments.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"

namespace mq::kafka {

namespace {
// uncleanPreview is mq's own. A broker that does not know it refuses the request, and so elects nothing.
enum class ElectionType : int8_t { preferred = 0, unclean = 1, uncleanPreview = 101 };
constexpr int16_t kErrorFrom = 1;  // of the request as a whole
}  // namespace

Co<wire::ElectLeadersResponse> electLeaders(Request& request, wire::ElectLeadersRequest asked) {
  wire::ElectLeadersResponse response;
  const auto type = static_cast<ElectionType>(asked.electionType);
  const bool isPreview = type == ElectionType::uncleanPreview;
  if (type != ElectionType::preferred && type != ElectionType::unclean && !isPreview) {
    response.errorCode = Error::invalidRequest;
    co_return response;
  }
  planner::ElectLeadersRequest wish{.partitions = {},
                                    .all = !asked.topicPartitions,
                                    .unclean = type != ElectionType::preferred,
                                    .isPreview = isPreview};
  if (asked.topicPartitions) {
    for (const auto& topic : *asked.topicPartitions)
      for (int32_t partition : topic.partitions) wish.partitions.push_back({topic.topic, partition});
  }
  std::vector<TopicPartition> partitions = wish.partitions;
  auto answered =
      co_await admin::electLeaders(request.server, request.session.principal, std::move(wish), asked.timeoutMs);
  if (!answered && request.version >= kErrorFrom) response.errorCode = answered.failure().error;
  auto results = resultsOf<planner::ElectLeadersResponse>(std::move(answered), std::move(partitions));
  forEachTopic(results, [&](const std::string& topic, auto of) {
    auto& into = response.replicaElectionResults.emplace_back();
    into.topic = topic;
    for (const auto& one : of) {
      into.partitionResult.push_back({.partitionId = one.partition.partition,
                                      .errorCode = one.result.errorCode(),
                                      .errorMessage = messageOf(one.result)});
      if (isPreview && one.result) into.partitionResult.back().errorMessage = one.loss;
    }
  });
  co_return response;
}

}  // namespace mq::kafka
