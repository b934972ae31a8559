#include "admin/topics.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/mutation_quota.h"
#include "kafka/server.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"

namespace mq::kafka {

namespace {

constexpr int16_t kTopicIdsFrom = 6;

}  // namespace

Co<wire::DeleteTopicsResponse> deleteTopics(Request& request, wire::DeleteTopicsRequest asked) {
  wire::DeleteTopicsResponse response;
  planner::DeleteTopicsRequest wish;
  for (auto& name : asked.topicNames) wish.topics.push_back({.name = std::move(name)});
  for (auto& topic : asked.topics) {
    if (topic.name && !topic.topicId.isZero()) {
      response.responses.push_back({.name = topic.name,
                                    .topicId = topic.topicId,
                                    .errorCode = Error::invalidRequest,
                                    .errorMessage = "give either the name or the id of a topic, not both"});
      continue;
    }
    wish.topics.push_back({.name = topic.name.value_or(""), .id = topic.topicId});
  }
  MutationQuota quota(request, /*strictFrom=*/5);
  auto deleted = co_await admin::deleteTopics(request.server, request.session.principal, std::move(wish),
                                              {.timeoutMs = asked.timeoutMs, .admit = quota.admission()});
  for (const auto& topic : deleted.topics) {
    if (!topic.result) quota.failed(topic.name.value_or(""));
  }
  quota.settle();
  for (const auto& topic : deleted.topics) {
    auto& into = response.responses.emplace_back();
    into.name = topic.name;
    if (!into.name && request.version < kTopicIdsFrom) into.name = "";
    into.topicId = topic.id;
    into.errorCode = topic.result.errorCode();
    if (!topic.result && !topic.result.failure().message.empty()) into.errorMessage = topic.result.failure().message;
  }
  co_return response;
}

}  // namespace mq::kafka
