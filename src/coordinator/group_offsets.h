// Reads a group's committed offsets in one topic from its coordinator, on whichever node and shard that is.
#pragma once
#include "coordinator/coordinator_shard.h"
#include "coordinator/remote.h"
#include "metadata/image.h"
#include "runtime/shard.h"

namespace mq::coordinator {

// `node` and `image` are used only before these return. A group that does not exist has no offsets.
kj::Promise<Result<GroupOffsets>> groupOffsets(Shard& from, const CoordinatorNode& node, const metadata::Image& image,
                                               const GroupOffsetsRequest& request);
// NOT_COORDINATOR if another node coordinates the group.
kj::Promise<Result<GroupOffsets>> groupOffsetsHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                                   const metadata::Image& image, const GroupOffsetsRequest& request);

}  // namespace mq::coordinator
