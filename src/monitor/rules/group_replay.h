// Whether a group reads records again because its offsets were reset or deleted. Pure.
#pragma once
#include "monitor/rules/group_evidence.h"

namespace mq::monitor {

struct Replay {
  const Event* reset;  // in the group's history
  int64_t records;     // between the present offsets and those before the reset
};

std::optional<Replay> replayOf(const GroupEvidence& group);  // of the reset that leaves the most to read again
Finding findingOfReplay(const GroupEvidence& group, const Replay& replay);

}  // namespace mq::monitor
