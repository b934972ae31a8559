// Reaches a group's committed offsets and share states at its coordinator, on whichever node and shard that is.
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

// The partition of __consumer_offsets that holds the group. None: that topic does not exist, so no group does.
std::optional<int32_t> coordinatorPartitionOf(const metadata::Image& image, std::string_view group);

// Performs the calls in one step of the coordinator. Their groups have the same coordinatorPartitionOf(), and there is
// at least one. After a failure of the whole, the calls may have taken effect and can be repeated.
kj::Promise<Result<ShareStateResults>> shareStates(Shard& from, const CoordinatorNode& node,
                                                   const metadata::Image& image, ShareStateCalls calls, Duration limit);
kj::Promise<Result<ShareStateResults>> shareStatesHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                                       const metadata::Image& image, ShareStateCalls calls);

}  // namespace mq::coordinator
