// Why produce is slow on this broker: its queue, its disk, a follower, or its memory for requests.
#pragma once
#include <optional>

#include "monitor/finding.h"
#include "monitor/history/sampler.h"

namespace mq::monitor {

// Judges the last 20 to 30 seconds of the partitions that this broker has led. Without a scope: all of them.
Co<std::vector<Finding>> explainOwnProduce(admin::Context& context, Sampler& sampler, std::optional<TopicScope> scope);

}  // namespace mq::monitor
