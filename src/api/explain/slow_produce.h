// Why produce is slow on this broker: its queue, its disk, a follower, or its memory for requests.
#pragma once
#include <optional>

#include "api/explain/rules.h"

namespace mq::api {

// Judges the last 20 to 30 seconds of the partitions that this broker has led. Without a scope: all of them.
Co<std::vector<Finding>> explainOwnProduce(Service& service, std::optional<TopicScope> scope);

}  // namespace mq::api
