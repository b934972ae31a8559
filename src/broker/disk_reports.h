// The conditions and metrics of a node's disks.
#pragma once
#include "broker/node_parts.h"

namespace mq::broker {

// `base` is that of shard 0. The disks must live as long as its event loop runs.
void reportDisks(ShardBase& base, const storage::Disks& disks);

}  // namespace mq::broker
