// Reads a partition that this node leads, from any shard, as a consumer does.
#pragma once
#include "admin/context.h"

namespace mq::admin {

// Waits for the disk, a download or an index check, but not beyond `deadline`. Checks no access.
kj::Promise<replica::Fetched> fetchSlice(Context& context, TopicIdPartition id, const replica::Fetch& request,
                                         Instant deadline);
// The reader of such a slice could not use the batch at this offset.
void reportDamage(Context& context, TopicIdPartition id, Offset offset);

}  // namespace mq::admin
