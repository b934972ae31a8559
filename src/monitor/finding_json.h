// A list of findings as JSON: for the API, for `mq explain`, and between brokers.
#pragma once
#include "formats/json_tree.h"
#include "monitor/finding.h"

namespace mq::monitor {

formats::Json jsonOf(const std::vector<Finding>& findings);
// Reads the member `findings`. Throws if the answer has another form.
std::vector<Finding> findingsIn(const formats::Json& answer);

}  // namespace mq::monitor
