// Finds the topic or partition that a call names. A failure's message says what is missing.
#pragma once
#include <string_view>

#include "admin/lookup.h"
#include "api/route.h"
#include "base/escape.h"

namespace mq::api {

inline Failure unknownTopic(std::string_view topic) {
  return failure(Error::unknownTopicOrPartition, "The topic {} does not exist.", quoteShort(topic));
}

inline Failure unknownPartition(const metadata::Topic& topic, int32_t index) {
  return failure(Error::unknownTopicOrPartition, "The topic {} has no partition {}. Its last partition is {}.",
                 quoteShort(topic.name), index, topic.partitionCount() - 1);
}

// The topic, if the principal may describe it.
inline Result<metadata::TopicRef> describableTopic(Call& call, std::string_view name) {
  auto topic = admin::findTopic(call.context, call.principal, admin::Operation::describe, name);
  if (topic.errorCode() == Error::unknownTopicOrPartition) return unknownTopic(name);
  return topic;
}

// The topics that the principal may describe, by name, with the internal ones last.
std::vector<metadata::TopicRef> describableTopics(Call& call);

}  // namespace mq::api
