// Creates, deletes, grows and lists topics. Each topic of a request has its own result; refused ones come first.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "admin/context.h"

namespace mq::admin {

// Asked for each authorized topic before it is sent to the controller, with the number of partitions that would be
// created or deleted. A quota can refuse the topic here.
using Admission = std::function<Result<void>(std::string_view topic, int32_t partitions)>;

struct TopicChangeOptions {
  int32_t timeoutMs = 0;  // 0: the default
  Admission admit = nullptr;
};

// Needs Create on the topic or on the cluster.
Co<planner::CreateTopicsResponse> createTopics(Context& context, const Principal& principal,
                                               planner::CreateTopicsRequest request, TopicChangeOptions options = {});
// Creates topics with the default settings, for auto.create.topics.enable. Needs the same. Returns the failures.
Co<std::map<std::string, Failure>> autoCreateTopics(Context& context, const Principal& principal,
                                                    std::vector<std::string> names, Admission admit = nullptr);
// Needs Describe and Delete on the topic, or Delete on the cluster.
Co<planner::DeleteTopicsResponse> deleteTopics(Context& context, const Principal& principal,
                                               planner::DeleteTopicsRequest request, TopicChangeOptions options = {});
// Whether deleteTopics() would delete the topic. Changes nothing.
Result<void> previewTopicDeletion(Context& context, const Principal& principal, std::string topic);
// Needs Alter on the topic.
Co<planner::CreatePartitionsResponse> createPartitions(Context& context, const Principal& principal,
                                                       planner::CreatePartitionsRequest request,
                                                       TopicChangeOptions options = {});
// The topics that the principal may describe, by name. The pointers are valid until the caller's next co_await.
std::vector<const metadata::Topic*> listTopics(Context& context, const Principal& principal);

}  // namespace mq::admin
