// The checks of /readyz?in-sync: whether this node does its whole part again, so that the next node may stop.
//
// They ask about this node alone. Another node's absence fails them only if it costs the quorum, because this node then
// cannot know whether its metadata is current.
#pragma once
#include <vector>

#include "http/server.h"

namespace mq::broker {

struct NodeParts;

std::vector<http::Check> inSyncChecks(const NodeParts& node);  // on shard 0

}  // namespace mq::broker
