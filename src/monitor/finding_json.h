// A list of findings as JSON: for the API, for `mq explain`, and between brokers.
#pragma once
#include "formats/json_tree.h"
#include "monitor/finding.h"

namespace mq::monitor {

// Begins the line of evidence that has the advice.
inline constexpr char kAdviceLabel[] = "What to do: ";

formats::Json jsonOf(const Subject& subject);
Subject subjectOf(const formats::Json& json);

formats::Json jsonOf(const std::vector<Finding>& findings);
std::vector<Finding> findingsOf(const formats::Json& list);
// Reads the member `findings`. Throws if the answer has another form.
inline std::vector<Finding> findingsIn(const formats::Json& answer) { return findingsOf(answer.at("findings")); }

}  // namespace mq::monitor
