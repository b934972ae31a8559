// A run with three dedicated voters and six brokers, in which each rack fails once: it loses its power, or its network.
//
//   rack-survived  writes, offset commits and transactions go on wherever monitor::lossesByRack() says that they will
//   rack-stops     a write with acks=all fails wherever that function says so
//   rack-kept      every acknowledged record is there afterwards
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runRacks(const RunOptions& options);

}  // namespace mq::sim
