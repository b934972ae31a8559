#include "admin/group_types.h"
#include "coordinator/topic_pattern.h"
#include "kafka/handlers/group.h"
#include "kafka/handlers/handlers.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"

namespace mq::kafka {

namespace {

// The coordinator checks the topics that a regular expression matches.
Result<void> authorizeSubscription(const Request& request, const wire::ConsumerGroupHeartbeatRequest& asked) {
  if (auto allowed = authorizeGroup(request, asked.groupId); !allowed || !asked.subscribedTopicNames) return allowed;
  for (const std::string& name : *asked.subscribedTopicNames) {
    if (auto topic = findTopic(request, name); topic.errorCode() == Error::topicAuthorizationFailed)
      return topic.failure();
  }
  return {};
}

}  // namespace

Co<wire::ConsumerGroupHeartbeatResponse> consumerGroupHeartbeat(Request& request,
                                                                wire::ConsumerGroupHeartbeatRequest asked) {
  wire::ConsumerGroupHeartbeatResponse response;
  response.assignment.reset();
  if (auto allowed = authorizeSubscription(request, asked); !allowed) {
    response.errorCode = allowed.errorCode();
    response.errorMessage = allowed.failure().message;
    co_return response;
  }
  if (!request.server.hasConsumerProtocol()) {
    response.errorCode = Error::unsupportedVersion;
    response.errorMessage = "The consumer protocol is disabled because the feature group.version is at level 0.";
    co_return response;
  }
  if (asked.memberEpoch >= 0 && coordinator::TopicPattern::mayCompileSlowly(asked.subscribedTopicRegex.value_or(""))) {
    const auto pattern =
        co_await coordinator::TopicPattern::compile(request.server.shard(), *asked.subscribedTopicRegex);
    if (!pattern) co_return admin::withError(std::move(response), pattern.failure());
  }
  std::string group = asked.groupId;
  if (asked.memberEpoch == 0 && request.server.mayBeLinked(group)) {
    const Result<void> moved = co_await request.server.admitGroup(group, admin::GroupUse::join);
    if (!moved) co_return admin::withError(std::move(response), moved.failure());
  }
  auto told = co_await atCoordinator<wire::ConsumerGroupHeartbeatResponse>(
      request.server, group,
      [caller = callerOf(request), asked = std::move(asked)](auto& groups, const auto& now, auto answer,
                                                             auto& effects) mutable {
        groups.consumerHeartbeat(caller, std::move(asked), now, std::move(answer), effects);
      });
  if (told) co_return std::move(*told);
  response.errorCode = told.failure().error;
  if (!told.failure().message.empty()) response.errorMessage = told.failure().message;
  co_return response;
}

}  // namespace mq::kafka
