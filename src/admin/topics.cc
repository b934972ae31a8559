#include "admin/topics.h"

#include <algorithm>

#include "admin/lookup.h"
#include "admin/policy_trial.h"
#include "admin/settings.h"
#include "admin/topic_defaults.h"
#include "base/wording.h"

namespace mq::admin {
namespace {

Result<void> admitPartitions(const Admission& admit, std::string_view topic, int64_t partitions) {
  if (!admit || partitions <= 0) return {};
  return admit(topic, static_cast<int32_t>(std::min<int64_t>(partitions, INT32_MAX)));
}

Result<void> checkTopicCreation(Context& context, const Principal& principal, const planner::NewTopic& topic,
                                const Admission& admit) {
  if (!context.allows(principal, security::onCluster(Operation::create))) {
    if (auto allowed = context.authorize(principal, security::onTopic(Operation::create, topic.name)); !allowed)
      return allowed;
  }
  if (context.image().topic(topic.name) != nullptr) return {};  // the controller refuses it
  for (const planner::ConfigEntry& entry : topic.configs)
    if (auto loaded = checkPolicyIsLoaded(context, entry.name, entry.value); !loaded) return loaded;
  if (!topic.assignments.empty()) return admitPartitions(admit, topic.name, std::ssize(topic.assignments));
  return admitPartitions(admit, topic.name,
                         topic.partitions == -1 ? context.settings().partitionsDefault : topic.partitions);
}

// The result says whether the topic goes to the controller. Its name and id show only what the principal may see.
planner::DeleteTopicsResponse::Topic checkTopicDeletion(Context& context, const Principal& principal,
                                                        const planner::TopicSelector& selector,
                                                        const Admission& admit) {
  const bool isById = !selector.id.isZero();
  planner::DeleteTopicsResponse::Topic checked{.id = selector.id};
  if (!isById) checked.name = selector.name;
  if (!context.settings().deleteTopics) {
    checked.result = failure(Error::topicDeletionDisabled, "topics cannot be deleted: delete.topic.enable is false");
    return checked;
  }
  const metadata::TopicRef topic = isById ? context.image().topic(selector.id) : context.image().topic(selector.name);
  if (!context.allows(principal, security::onCluster(Operation::delete_))) {
    // An id that this node does not know yet must not reach the controller, because its topic was not authorized.
    const auto found = isById ? findTopic(context, principal, Operation::describe, selector.id)
                              : findTopic(context, principal, Operation::describe, selector.name);
    if (found) {
      checked.name = topic->name;
      checked.result = context.authorize(principal, security::onTopic(Operation::delete_, topic->name));
    } else if (found.errorCode() != Error::unknownTopicOrPartition ||
               !context.allows(principal, security::onTopic(Operation::delete_, selector.name))) {
      checked.result = found.failure();
    }
  }
  if (checked.result && topic) checked.result = admitPartitions(admit, topic->name, topic->partitionCount());
  return checked;
}

Result<void> checkNewPartitions(Context& context, const Principal& principal, const planner::NewPartitions& wanted,
                                const Admission& admit) {
  if (auto allowed = context.authorize(principal, security::onTopic(Operation::alter, wanted.topic)); !allowed)
    return allowed;
  // Kafka allows it, and then every group that maps to another partition loses its committed offsets.
  if (isInternal(wanted.topic)) {
    return failure(Error::invalidRequest,
                   "{} cannot get more partitions: groups and transactions are mapped to its partitions by their count",
                   wanted.topic);
  }
  const metadata::TopicRef topic = context.image().topic(wanted.topic);
  return admitPartitions(admit, wanted.topic, topic ? int64_t{wanted.count} - topic->partitionCount() : 0);
}

}  // namespace

Co<planner::CreateTopicsResponse> createTopics(Context& context, const Principal& principal,
                                               planner::CreateTopicsRequest request, TopicChangeOptions options) {
  const bool validateOnly = request.validateOnly;
  if (validateOnly) options.admit = nullptr;
  planner::CreateTopicsResponse response;
  PolicyTrial trial(context);
  std::vector<planner::NewTopic> topics = std::exchange(request.topics, {});
  for (planner::NewTopic& topic : topics) {
    takeBrokerDefaults(context.config(), context.image(), topic);
    Result<void> checked = checkTopicCreation(context, principal, topic, options.admit);
    if (checked && !topic.configs.empty()) checked = co_await trial.check(topic.name, topic.configs);
    if (checked) {
      request.topics.push_back(std::move(topic));
    } else {
      response.topics.push_back({topic.name, checked.failure()});
    }
  }
  if (request.topics.empty()) co_return response;

  auto created = co_await context.controllerFor(principal).within(options.timeoutMs).createTopics(std::move(request));
  for (auto& topic : created.topics) {
    if (!validateOnly) {
      context.audit().changed(
          principal, "CreateTopics", security::Resource::topic(topic.name).toString(), topic.result.errorCode(),
          topic.result ? fmt::format("{}, replication factor {}", counted(topic.result->partitions, "partition"),
                                     topic.result->replicationFactor)
                       : "");
    }
    response.topics.push_back(std::move(topic));
  }
  if (!validateOnly) co_await context.whenOpened();
  co_return response;
}

Co<std::map<std::string, Failure>> autoCreateTopics(Context& context, const Principal& principal,
                                                    std::vector<std::string> names, Admission admit) {
  std::map<std::string, Failure> failures;
  planner::CreateTopicsRequest request;
  for (const std::string& name : names) {
    planner::NewTopic topic{.name = name};
    takeBrokerDefaults(context.config(), context.image(), topic);
    if (const Result<void> checked = checkTopicCreation(context, principal, topic, admit))
      request.topics.push_back(std::move(topic));
    else
      failures.emplace(name, checked.failure());
  }
  if (request.topics.empty()) co_return failures;

  const auto created = co_await context.controllerFor(principal).createTopics(std::move(request));
  for (const auto& topic : created.topics) {
    if (topic.result.errorCode() == Error::topicAlreadyExists) continue;  // another client was faster
    context.audit().changed(principal, "CreateTopics", security::Resource::topic(topic.name).toString(),
                            topic.result.errorCode(), "auto.create.topics.enable");
    if (!topic.result) failures.emplace(topic.name, topic.result.failure());
  }
  co_await context.whenOpened();
  co_return failures;
}

Co<planner::DeleteTopicsResponse> deleteTopics(Context& context, const Principal& principal,
                                               planner::DeleteTopicsRequest request, TopicChangeOptions options) {
  planner::DeleteTopicsResponse response;
  std::erase_if(request.topics, [&](const planner::TopicSelector& selector) {
    auto checked = checkTopicDeletion(context, principal, selector, options.admit);
    if (checked.result) return false;
    response.topics.push_back(std::move(checked));
    return true;
  });
  if (request.topics.empty()) co_return response;

  auto deleted = co_await context.controllerFor(principal).within(options.timeoutMs).deleteTopics(std::move(request));
  for (auto& topic : deleted.topics) {
    context.audit().changed(principal, "DeleteTopics",
                            security::Resource::topic(topic.name.value_or(topic.id.toString())).toString(),
                            topic.result.errorCode());
    response.topics.push_back(std::move(topic));
  }
  co_return response;
}

Result<void> previewTopicDeletion(Context& context, const Principal& principal, std::string topic) {
  const bool exists = context.image().topic(topic) != nullptr;
  Result<void> checked = checkTopicDeletion(context, principal, {.name = std::move(topic)}, nullptr).result;
  if (checked && !exists) return Error::unknownTopicOrPartition;
  return checked;
}

Co<planner::CreatePartitionsResponse> createPartitions(Context& context, const Principal& principal,
                                                       planner::CreatePartitionsRequest request,
                                                       TopicChangeOptions options) {
  const bool validateOnly = request.validateOnly;
  if (validateOnly) options.admit = nullptr;
  planner::CreatePartitionsResponse response;
  std::map<std::string, int32_t> counts;
  std::erase_if(request.topics, [&](const planner::NewPartitions& wanted) {
    counts[wanted.topic] = wanted.count;
    const Result<void> checked = checkNewPartitions(context, principal, wanted, options.admit);
    if (!checked) response.topics.push_back({wanted.topic, checked});
    return !checked;
  });
  if (request.topics.empty()) co_return response;

  auto created =
      co_await context.controllerFor(principal).within(options.timeoutMs).createPartitions(std::move(request));
  for (auto& topic : created.topics) {
    if (!validateOnly) {
      context.audit().changed(principal, "CreatePartitions", security::Resource::topic(topic.name).toString(),
                              topic.result.errorCode(),
                              fmt::format("{} in all", counted(counts[topic.name], "partition")));
    }
    response.topics.push_back(std::move(topic));
  }
  if (!validateOnly) co_await context.whenOpened();
  co_return response;
}

std::vector<const metadata::Topic*> listTopics(Context& context, const Principal& principal) {
  std::vector<const metadata::Topic*> topics;
  for (const auto& [name, topic] : context.image().topics())
    if (context.allows(principal, security::onTopic(Operation::describe, name))) topics.push_back(topic.get());
  return topics;
}

}  // namespace mq::admin
