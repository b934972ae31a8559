#include "api/topic_lookup.h"

#include "admin/topic_order.h"
#include "admin/topics.h"

namespace mq::api {

std::vector<metadata::TopicRef> describableTopics(Call& call) {
  std::vector<metadata::TopicRef> topics;
  for (const metadata::Topic* topic : admin::listTopics(call.context, call.principal))
    topics.push_back(call.context.image().topic(topic->name));
  admin::moveInternalLast(topics, [](const metadata::TopicRef& topic) { return admin::isInternal(topic->name); });
  return topics;
}

}  // namespace mq::api
