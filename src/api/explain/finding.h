// The findings of monitor/ as JSON.
#pragma once
#include "api/route.h"
#include "monitor/finding.h"

namespace mq::api {

using monitor::Finding, monitor::operandWords, monitor::Severity, monitor::TopicScope;

// What the rules found about one subject.
struct Explanation {
  std::vector<Finding> findings;
  std::vector<NodeId> unavailableBrokers;  // their evidence is missing; a broker may be named more than once
};

inline constexpr Field kFindingFields[] = {
    field("cause", text(), "The id of the cause. mq-explain(7) lists all."),
    field("severity", oneOf("problem|warning|info"), "Whether something fails, works badly, or is as it should be."),
    field("summary", text(), "The finding in one sentence."),
    field("evidence", listOf(text()), "What was observed."),
    field("next", text(), "The command to run next."),
};

Json jsonOf(const Finding& finding);
Finding findingOf(const Json& json);

}  // namespace mq::api
