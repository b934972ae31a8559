// Adds the state of links to a shard's conditions and metrics. The copier and the sync must live as long as its loop.
#pragma once
#include "broker/node_parts.h"
#include "link/copier.h"
#include "link/sync.h"

namespace mq::broker {

void showCopier(const Shard& shard, NodeId node, const link::Copier& copier, ShardBase& base);
void showLinkSync(const link::Sync& sync, ShardBase& base);

}  // namespace mq::broker
