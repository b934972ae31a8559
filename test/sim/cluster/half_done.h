// The last check of a run.
//
//   half-done   without faults and clients, every transaction, rebalance, reassignment, move and deletion ends
#pragma once
#include "fleet.h"

namespace mq::sim {

// `shard` is one of the clients. Nodes that do not run are left out.
Co<void> checkNothingHalfDone(Shard& shard, Fleet& fleet);

}  // namespace mq::sim
