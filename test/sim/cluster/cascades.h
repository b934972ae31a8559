// Runs in which each fault follows the controller's reaction to the last one within a heartbeat interval. Random
// faults are seconds apart. The only voter has no replicas and never fails, so it sees the brokers die one by one.
//
// The replicas die in a row, and one of them may start without its volume. Under page-cache all but one lose power at
// one moment. No run destroys the last copy of a record, so the checks of history.h must hold.
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runCascades(const RunOptions& options);

}  // namespace mq::sim
