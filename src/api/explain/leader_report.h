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

std::vector<int32_t> partitionsIn(const metadata::Topic& topic, const TopicScope& scope);

}  // namespace mq::api
