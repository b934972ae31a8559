// The size of a topic that is created without one. The controller decides what the broker's settings leave open.
#pragma once
#include "config/broker_settings.h"
#include "planner/requests.h"
#include "planner/topic_limits.h"

namespace mq::admin {

inline void takeBrokerDefaults(const config::BrokerConfig& config, const metadata::Image& image,
                               planner::NewTopic& topic) {
  if (!topic.assignments.empty()) return;
  // The controller would refuse a default beyond the topic's limit, because it could not tell it from a given number.
  const planner::TopicLimits limits(image, {});
  if (topic.partitions == -1 && config.isSet("num.partitions"))
    topic.partitions = limits.nearestCount(topic.name, planner::kLimitPartitions, config.settings().partitionsDefault);
  if (topic.replicationFactor == -1 && config.isSet("default.replication.factor"))
    topic.replicationFactor = static_cast<int16_t>(
        limits.nearestCount(topic.name, planner::kLimitReplicas, config.settings().replicationFactorDefault));
}

}  // namespace mq::admin
