// The order of findings, and which of them are only symptoms of another. Pure.
#pragma once
#include "monitor/finding.h"

namespace mq::monitor {

// Sets `symptomOf` of each finding to the first cause of its chain. Removes a disk level that the table reports too.
void markSymptoms(std::vector<Finding>& findings);
bool isSymptomOf(const Finding& symptom, const Finding& cause);

// Sorts by severity, and then by urgency. Findings of equal rank, and all infos, keep their order.
void sortByUrgency(std::vector<Finding>& findings);

// Keeps the `limit` most urgent concerns, in that order. One frequent cause does not hide the others. Returns how
// many concerns it has dropped. Sets `like` and `similar`.
size_t rankConcerns(std::vector<Finding>& findings, size_t limit);

}  // namespace mq::monitor
