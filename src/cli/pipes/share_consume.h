// `mq consume --share`: a worker of a queue.
//
// A record is accepted only after stdout has taken its last byte, or after its command has exited with 0. So a crash
// repeats records and never loses one. Locks are renewed while stdout or a command is busy.
#pragma once
#include <set>

#include "cli/pipes/reading.h"

namespace mq::cli {

// Whether the flags ask for a share group. Turns --share into -g, and refuses flags that do not apply.
bool settleShareFlags(Arguments& arguments);
void consumeInShareGroup(const Arguments& arguments, const std::set<std::string>& topics, Reading& reading);

}  // namespace mq::cli
