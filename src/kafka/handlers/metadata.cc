// Metadata: brokers, topics and leaders, as of the shard's present image. May create topics on first use.
#include <algorithm>
#include <set>

#include "admin/topics.h"
#include "base/escape.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/handlers/mutation_quota.h"
#include "metadata/image.h"
#include "planner/planner.h"
#include "wire/metadata_request.h"
#include "wire/metadata_response.h"

namespace mq::kafka {

namespace {

using Topic = wire::MetadataResponse::MetadataResponseTopic;
using Asked = wire::MetadataRequest::MetadataRequestTopic;

constexpr int16_t kLookUpByIdFrom = 12;  // ids are in the messages of 10 and 11, but for answers alone

bool isLive(const metadata::Image& image, NodeId node) {
  const metadata::Broker* broker = image.broker(node);
  return broker != nullptr && !broker->fenced;
}

void describe(const Request& request, const metadata::Topic& topic, bool operations, Topic& into) {
  request.server.requireCurrentLeaders(request.session, topic);
  const metadata::Image& image = request.server.image();
  into.name = topic.name;
  into.topicId = topic.id;
  into.isInternal = isInternal(topic.name);
  if (operations) into.topicAuthorizedOperations = authorizedOperations(request, security::Resource::topic(topic.name));
  into.partitions.reserve(topic.partitions.size());
  for (int32_t index = 0; index < topic.partitionCount(); ++index) {
    const metadata::Partition& partition = *topic.partition(index);
    auto& described = into.partitions.emplace_back();
    described.partitionIndex = index;
    described.leaderId = partition.leader.value();
    described.leaderEpoch = partition.leaderEpoch.value();
    described.replicaNodes = nodeNumbers(partition.replicas);
    described.isrNodes = nodeNumbers(partition.isr);
    for (NodeId node : partition.replicas) {
      if (!isLive(image, node) || partition.isAway(node)) described.offlineReplicas.push_back(node.value());
    }
    if (request.version == 0) {  // its clients look up each replica in the list of brokers
      const auto isDown = [&](int32_t node) { return !isLive(image, NodeId(node)); };
      std::erase_if(described.isrNodes, isDown);
      if (std::erase_if(described.replicaNodes, isDown) > 0) described.errorCode = Error::replicaNotAvailable;
    }
    if (partition.leader == kNoNode) described.errorCode = Error::leaderNotAvailable;
  }
}

Result<metadata::TopicRef> findAsked(const Request& request, const Asked& asked) {
  if (request.version < kLookUpByIdFrom && !asked.topicId.isZero()) return Error::invalidRequest;
  if (!asked.topicId.isZero()) return findTopic(request, asked.topicId);  // the id wins over a name
  if (!asked.name) return Error::invalidRequest;
  auto found = findTopic(request, *asked.name);
  if (found.errorCode() == Error::unknownTopicOrPartition && !planner::checkTopicName(*asked.name))
    return Error::invalidTopicException;
  return found;
}

Topic refused(const Request& request, const Asked& asked, Error error) {
  Topic topic;
  topic.errorCode = error;
  topic.topicId = asked.topicId;
  if (request.version < kLookUpByIdFrom)
    topic.name = asked.name.value_or("");
  else if (!asked.topicId.isZero())
    topic.name.reset();
  else if (asked.name)
    topic.name = asked.name;
  return topic;
}

bool hasManyPartitions(const metadata::Image& image, const std::vector<Asked>& topics) {
  constexpr int64_t kUnlistedPartitionsMax = 100;  // a request about more is a listing
  int64_t left = kUnlistedPartitionsMax;
  return std::ranges::any_of(topics, [&](const Asked& asked) {
    const metadata::TopicRef topic =
        asked.topicId.isZero() && asked.name ? image.topic(*asked.name) : image.topic(asked.topicId);
    return (left -= topic != nullptr ? topic->partitionCount() : 1) < 0;
  });
}

// Names that are not there and may be made. The answer then finds them in the image, or says what went wrong.
std::vector<std::string> missing(const Request& request, const std::vector<Asked>& topics) {
  const metadata::Image& image = request.server.image();
  std::set<std::string> names;
  for (const Asked& asked : topics) {
    if (asked.topicId.isZero() && asked.name && image.topic(*asked.name) == nullptr && !isInternal(*asked.name) &&
        planner::checkTopicName(*asked.name) &&
        request.server.allows(request.session.principal, security::onTopic(request.api.needs.topic, *asked.name))) {
      names.insert(*asked.name);
    }
  }
  return {names.begin(), names.end()};
}

// Some producers drop their records without telling their user. They ask again and again, so few requests get a line.
void logMissingTopic(const Request& request, const std::string& topic, std::string_view reason) {
  static constexpr Duration kRepeatAfter = 5min;
  constexpr size_t kLoggedTopicsMax = 100;
  Shard& shard = request.server.shard();
  auto& logged = request.server.loggedMissingTopics();
  std::erase_if(logged, [now = shard.now()](const auto& entry) { return now - entry.second >= kRepeatAfter; });
  if (logged.size() == kLoggedTopicsMax || !logged.emplace(topic, shard.now()).second) return;
  shard.log().warning("topic-missing", "client {} from {} asks for the missing topic '{}', which is not created: {}",
                      quoteShort(request.session.clientId), request.session.principal.host, topic, reason);
}

}  // namespace

Co<wire::MetadataResponse> metadata(Request& request, wire::MetadataRequest asked) {
  Server& server = request.server;
  server.require(Service::metadata);
  bool all = !asked.topics || (request.version == 0 && asked.topics->empty());

  std::map<std::string, Failure> notCreated;
  if (!all && asked.allowAutoTopicCreation) {
    if (auto names = missing(request, *asked.topics); !server.settings().autoCreateTopics) {
      for (const std::string& name : names) logMissingTopic(request, name, "auto.create.topics.enable is false");
    } else if (!names.empty()) {
      MutationQuota quota(request, /*strictFrom=*/INT16_MAX);
      notCreated =
          co_await admin::autoCreateTopics(server, request.session.principal, std::move(names), quota.admission());
      for (const auto& [name, why] : notCreated) {
        quota.failed(name);
        if (!isRetriable(why.error))
          logMissingTopic(request, name, why.message.empty() ? meaningOf(why.error) : std::string_view(why.message));
      }
      quota.settle();
    }
  }
  if (server.controller().hasPeers() && (all || !asked.topics->empty()))
    co_await server.controller().whenLeadersAreCurrent();
  if (all || hasManyPartitions(server.image(), *asked.topics)) co_await admitListing(request);

  const metadata::Image& image = server.image();
  wire::MetadataResponse response;
  const auto endpoints = server.endpoints(request.session);
  for (const auto& endpoint : endpoints) {
    response.brokers.push_back(
        {.nodeId = endpoint.node.value(), .host = endpoint.host, .port = endpoint.port, .rack = endpoint.rack});
  }
  response.clusterId = image.clusterId().toString();
  response.controllerId = server.brokerForAdmins(endpoints).value();
  if (asked.includeClusterAuthorizedOperations)
    response.clusterAuthorizedOperations = authorizedOperations(request, security::Resource::cluster());
  bool operations = asked.includeTopicAuthorizedOperations;
  if (all) {
    const std::vector<const metadata::Topic*> topics = admin::listTopics(server, request.session.principal);
    response.topics.reserve(topics.size());
    for (const metadata::Topic* topic : topics) describe(request, *topic, operations, response.topics.emplace_back());
  } else {
    response.topics.reserve(asked.topics->size());
    std::set<std::pair<TopicId, std::string_view>> seen;  // a topic that is named twice is described once
    for (const Asked& topic : *asked.topics) {
      const auto found = findAsked(request, topic);
      const bool isByName = topic.topicId.isZero() && topic.name;
      const std::string_view unknownName = isByName && !found ? std::string_view(*topic.name) : std::string_view();
      if (!seen.emplace(found ? (*found)->id : topic.topicId, unknownName).second) continue;
      if (found) {
        describe(request, **found, operations, response.topics.emplace_back());
        continue;
      }
      const auto why =
          found.errorCode() == Error::unknownTopicOrPartition ? notCreated.find(*topic.name) : notCreated.end();
      Error error = found.errorCode();
      if (why != notCreated.end())
        error = isRetriable(why->second.error) ? Error::leaderNotAvailable : why->second.error;
      response.topics.push_back(refused(request, topic, error));
    }
  }
  co_return response;
}

}  // namespace mq::kafka
