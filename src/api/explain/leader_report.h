// What only the leaders know about the partitions of a topic: how their followers fare, and why produce is slow.
#pragma once
#include <map>

#include "api/explain/rules.h"
#include "metadata/image.h"

namespace mq::api {

// Evidence about the followers that are outside the ISR, by follower.
using FollowerEvidence = std::map<NodeId, std::vector<std::string>>;

// Asks the leaders of the scope's partitions, and adds their findings.
Co<FollowerEvidence> askLeaders(Call& call, metadata::TopicRef topic, TopicScope scope, Explanation& into);

// The findings of all leaders whose producers wait for this broker. A slow follower does not notice that itself.
Co<std::vector<Finding>> askLeadersAbout(Call& call, NodeId broker);

std::vector<int32_t> partitionsIn(const metadata::Topic& topic, const TopicScope& scope);

}  // namespace mq::api
