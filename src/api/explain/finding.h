// Finding: one answer of `mq explain`.
#pragma once
#include <string>
#include <vector>

#include "api/route.h"

namespace mq::api {

enum class Severity : uint8_t {
  problem,  // something fails or stands still
  warning,  // something works, but badly or not for long
  info,     // the answer to a question that a healthy cluster has too, such as who leads
};

struct Finding {
  std::string cause;  // an id that scripts may rely on, such as "consumer-hung"; mq-explain(7) lists all
  Severity severity = Severity::problem;
  std::string summary;                // one sentence
  std::vector<std::string> evidence;  // what was observed, with its figures; one fact each
  std::string next;                   // a command for a shell; names go through shellWord()
};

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

// Names as the last words of a command. "--" precedes them if one could pass for a flag.
std::string operandWords(const std::vector<std::string>& names);

Json jsonOf(const Finding& finding);
Finding findingOf(const Json& json);

}  // namespace mq::api
