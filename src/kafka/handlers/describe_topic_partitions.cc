// DescribeTopicPartitions (KIP-966): topics in order of name, page by page. The cursor names the first partition of the
// next page.
#include <algorithm>

#include "admin/topics.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "metadata/image.h"
#include "planner/planner.h"
#include "wire/describe_topic_partitions_request.h"
#include "wire/describe_topic_partitions_response.h"

namespace mq::kafka {

namespace {

using Topic = wire::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;
using Partition = wire::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition;

Partition describe(const metadata::Image& image, int32_t index, const metadata::Partition& partition) {
  Partition described;
  described.partitionIndex = index;
  described.leaderId = partition.leader.value();
  described.leaderEpoch = partition.leaderEpoch.value();
  described.replicaNodes = nodeNumbers(partition.replicas);
  described.isrNodes = nodeNumbers(partition.isr);
  described.eligibleLeaderReplicas = nodeNumbers(partition.eligibleLeaders);
  described.lastKnownElr = nodeNumbers(partition.lastKnownEligible);
  for (NodeId node : partition.replicas) {
    const metadata::Broker* broker = image.broker(node);
    if (broker == nullptr || broker->fenced || partition.isAway(node))
      described.offlineReplicas.push_back(node.value());
  }
  if (partition.leader == kNoNode) described.errorCode = Error::leaderNotAvailable;
  return described;
}

}  // namespace

wire::DescribeTopicPartitionsResponse describeTopicPartitions(Request& request,
                                                              wire::DescribeTopicPartitionsRequest asked) {
  request.server.require(Service::metadata);
  Server& server = request.server;
  const metadata::Image& image = server.image();
  wire::DescribeTopicPartitionsResponse response;

  std::vector<std::string> names;
  if (asked.topics.empty()) {
    for (const metadata::Topic* topic : admin::listTopics(server, request.session.principal))
      names.push_back(topic->name);
  } else {
    for (auto& topic : asked.topics) names.push_back(std::move(topic.name));
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
  }
  std::string from = asked.cursor ? asked.cursor->topicName : "";
  int32_t fromPartition = asked.cursor ? std::max(asked.cursor->partitionIndex, 0) : 0;
  int32_t left = std::min(asked.responsePartitionLimit, server.settings().describePartitionsMax);
  if (left < 1) left = server.settings().describePartitionsMax;

  for (auto name = std::ranges::lower_bound(names, from); name != names.end(); ++name) {
    const auto found = findTopic(request, *name);
    Topic topic;
    topic.name = *name;
    const bool isDenied = found.errorCode() == Error::topicAuthorizationFailed;
    if (!isDenied) topic.topicAuthorizedOperations = authorizedOperations(request, security::Resource::topic(*name));
    if (!found) {
      topic.errorCode = isDenied || planner::checkTopicName(*name) ? found.errorCode() : Error::invalidTopicException;
      response.topics.push_back(std::move(topic));
      continue;
    }
    const metadata::TopicRef& known = *found;
    int32_t index = *name == from ? fromPartition : 0;
    if (left == 0 && index < known->partitionCount()) {
      response.nextCursor = {.topicName = *name, .partitionIndex = index};
      break;
    }
    topic.topicId = known->id;
    topic.isInternal = isInternal(*name);
    for (; index < known->partitionCount() && left > 0; ++index, --left) {
      topic.partitions.push_back(describe(image, index, *known->partition(index)));
    }
    response.topics.push_back(std::move(topic));
    if (index < known->partitionCount()) {
      response.nextCursor = {.topicName = *name, .partitionIndex = index};
      break;
    }
  }
  return response;
}

}  // namespace mq::kafka
