// What the checks of `mq explain` collect, and the schema of a finding.
#pragma once
#include "api/route.h"
#include "api/typed_json.h"
#include "monitor/ranking.h"

namespace mq::api {

using monitor::Finding, monitor::operandWords, monitor::Severity, monitor::Subject, monitor::TopicScope;

// What the rules found about one subject.
struct Explanation {
  std::vector<Finding> findings;
  std::vector<NodeId> unavailableBrokers;  // their evidence is missing; a broker may be named more than once
  std::vector<std::string> gaps;           // other evidence that is missing, as sentences
  std::vector<std::string> unknown;        // what could not be checked, and is no reason for a warning
  size_t omitted = 0;                      // concerns that a broker has left out
  std::vector<std::string> topics;         // of the subject; their changes are shown too

  void add(std::vector<Finding> more) { std::ranges::move(more, std::back_inserter(findings)); }
};

inline constexpr Field kSubjectFields[] = {
    field("kind", oneOf("cluster|broker|topic|group|client"), "The kind of the subject."),
    field("name", text(), "Its name or id; empty for the cluster."),
};
inline constexpr Field kFindingFields[] = {
    field("cause", text(), "The id of the cause. mq-causes(7) lists all."),
    field("severity", oneOf("problem|warning|info"), "Whether something fails, works badly, or is as it should be."),
    field("summary", text(), "The finding in one sentence."),
    field("evidence", listOf(text()), "What was observed."),
    field("next", text(), "The command to run next."),
    field("subject", object("Subject", kSubjectFields), "What the finding is about."),
    field("weight", integer(), "The number of affected records or requests, or 0. It ranks similar findings."),
    optional("harm_in_ms", integer(0), "The time until a limit is reached, if there is a forecast."),
    optional("culprit", object("Subject", kSubjectFields), "The topic, group or client that uses a resource up."),
    optional("involves", listOf(object("Subject", kSubjectFields)),
             "Where the cause lies, if that is not the subject."),
    optional("symptom_of", text(), "The cause of another finding in the answer that explains this one."),
    optional("like", text(), "What it shares with several findings of its cause, such as a pattern of names."),
    optional("similar", integer(1), "How many findings like it are among the omitted ones."),
    optional("advice_command", text(), "The command at the end of the advice in the evidence."),
    optional("change", text(),
             "A recent change of the setting or rule that the broker has acted on, with its age and author."),
    optional("undo", text(), "The command that takes that change back, in case it was a mistake."),
};

}  // namespace mq::api
