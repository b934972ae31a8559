// Removes deleted topics and records early, the oldest first, from the disks that need the space. On shard 0.
#pragma once
#include "broker/node_parts.h"

namespace mq::broker {

Co<void> limitKeptSpace(NodeParts& node);  // runs until it is cancelled

}  // namespace mq::broker
