// The topic settings, and the values of them, that mq has and Kafka refuses.
#pragma once
#include <string_view>

namespace mq::config {

inline bool isOwnTopicSetting(std::string_view name) {
  return name == "durability" || name == "retention.policy" || name == "remote.log.recall" || name == "balance.mode";
}

inline bool isOwnTopicValue(std::string_view name, std::string_view value) {
  return isOwnTopicSetting(name) || (name == "compression.type" && value == "auto");
}

}  // namespace mq::config
