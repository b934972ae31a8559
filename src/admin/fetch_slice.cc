#include "admin/fetch_slice.h"

namespace mq::admin {
namespace {

constexpr int kFetchAttemptsMax = 16;

Co<replica::Fetched> fetchAtOwner(Shard& shard, replica::Partitions& partitions, TopicIdPartition id,
                                  replica::Fetch request, uint64_t token, Instant deadline) {
  for (int attempt = 1, loads = 0;; ++attempt) {
    replica::Partition* partition = partitions.find(id);
    if (partition == nullptr) co_return replica::Fetched{.error = partitions.whyMissing(id).error};
    request.disk = loads < storage::kLoadsMax ? storage::Disk::avoid : storage::Disk::await;
    replica::Fetched fetched = partition->fetch(request);
    if (fetched.cold.file) {
      std::vector<storage::ColdRange> cold{std::move(fetched.cold)};
      const bool isLoaded = co_await storage::load(shard, std::move(cold));
      loads += isLoaded ? 1 : storage::kLoadsMax;
      continue;
    }
    if (fetched.error != Error::none || fetched.length > 0 || attempt >= kFetchAttemptsMax || shard.now() >= deadline)
      co_return std::move(fetched);
    const bool isCommittedOnly = request.isolation == replica::Isolation::readCommitted;
    std::vector<replica::WaitOn> awaited{
        {id, isCommittedOnly ? fetched.lastStableOffset : fetched.highWatermark, request.isolation, fetched.downloads}};
    co_await partitions.waitForData(token, std::move(awaited), 1, deadline - shard.now());
  }
}

}  // namespace

kj::Promise<replica::Fetched> fetchSlice(Context& context, TopicIdPartition id, const replica::Fetch& request,
                                         Instant deadline) {
  const uint32_t owner = context.shardOf(id);
  return context.shard().call(owner,
                              [&partitions = context.partitionsOf(owner), id, request, token = context.nextWaitToken(),
                               deadline](Shard& there) -> kj::Promise<replica::Fetched> {
                                return fetchAtOwner(there, partitions, id, request, token, deadline);
                              });
}

}  // namespace mq::admin
