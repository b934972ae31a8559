#include "admin/fetch_slice.h"

namespace mq::admin {

kj::Promise<replica::Fetched> fetchSlice(Context& context, TopicIdPartition id, const replica::Fetch& request,
                                         Instant deadline) {
  const uint32_t owner = context.shardOf(id);
  auto fetch = [&partitions = context.partitionsOf(owner), id, request = request,
                deadline]() mutable -> kj::Promise<replica::Fetched> {
    replica::Partition* partition = partitions.find(id);
    if (partition == nullptr) return replica::Fetched{.error = partitions.whyMissing(id).error};
    request.disk = storage::Disk::avoid;
    return partition->fetchWhenReady(std::move(request), deadline);
  };
  return context.shard().call(owner, std::move(fetch));
}

void reportDamage(Context& context, TopicIdPartition id, Offset offset) {
  context.partitionsOf(context.shardOf(id)).suspect(context.shard(), id, offset);
}

}  // namespace mq::admin
