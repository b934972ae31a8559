// Removes deleted topics and records early from the disks that need the space: spare copies first, and
// among equals the oldest. On shard 0.
#pragma once
#include "broker/node_parts.h"

namespace mq::broker {

Co<void> limitKeptSpace(NodeParts& node);  // runs until it is cancelled

}  // namespace mq::broker
