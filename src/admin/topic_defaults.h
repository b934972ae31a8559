// The size of a topic that is created without one. The controller decides what the broker's settings leave open.
#pragma once
#include "config/broker_settings.h"
#include "controller/requests.h"

namespace mq::admin {

inline void takeBrokerDefaults(const config::BrokerConfig& config, controller::NewTopic& topic) {
  if (!topic.assignments.empty()) return;
  if (topic.partitions == -1 && config.isSet("num.partitions")) topic.partitions = config.settings().partitionsDefault;
  if (topic.replicationFactor == -1 && config.isSet("default.replication.factor"))
    topic.replicationFactor = static_cast<int16_t>(config.settings().replicationFactorDefault);
}

}  // namespace mq::admin
