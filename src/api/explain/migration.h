// The checks of a topic or group that a link copies from another cluster.
#pragma once
#include "api/explain/finding.h"

namespace mq::api {

inline constexpr std::string_view kWaitsForSourceCause = "group-waits-for-source";

Co<void> explainLinkedTopic(Call& call, TopicScope scope, Explanation& into);
Co<void> explainLinkedGroups(Call& call, std::optional<std::string> group, Explanation& into);  // nullopt: all

}  // namespace mq::api
