#include "link/link_copier.h"

#include <algorithm>

namespace mq::link {
namespace {

// A broker that is cut off from its cluster may go on serving fetches, so an error alone does not find each new leader.
constexpr Duration kRefreshLeadersEvery = 15s;
// The fetchers of all links of a broker divide this among them. Each holds two responses at most.
constexpr int64_t kLinkResponseBytes = 64 << 20;
constexpr int64_t kFetcherBytesMin = 128 << 10, kFetcherBytesMax = 4 << 20;

}  // namespace

LinkCopier::LinkCopier(Shard& shard, const config::BrokerConfig& config, const metadata::Link& link,
                       std::shared_ptr<replica::Throttle> throttle, Budget& fetchers)
    : shard_(shard),
      source_(shard, config, link.name, link.sourceCluster),
      limits_{std::move(throttle)},
      fetchersOfNode_(fetchers, nullptr),
      tasks_(shard.log(), "link-task-failed") {}

void LinkCopier::tick(const metadata::Link& link, PartitionCopies copies) {
  std::erase_if(fetchers_, [](const auto& entry) { return entry.second->isEmpty(); });
  const int64_t rate = link.bytesPerSecond > 0 ? link.bytesPerSecond : INT64_MAX;
  ownFetchers_.resize(fetchers_.size());
  // Before its first fetcher, a shard expects that all others are about to start one too.
  const auto fetchers =
      static_cast<int64_t>(fetchersOfNode_.budget().used() + (fetchers_.empty() ? shard_.count() : 0));
  const int64_t share = std::clamp(kLinkResponseBytes / fetchers, kFetcherBytesMin, kFetcherBytesMax);
  limits_.responseBytes = static_cast<int32_t>(std::clamp<int64_t>(rate / 4 / fetchers, 1, share));
  limits_.throttle->setRate(rate);
  for (const auto& [key, fetcher] : fetchers_) fetcher->tick();

  if (!tasks_.isEmpty()) return;
  if (shard_.now() >= refreshAt_)
    refreshAt_ = shard_.now() + kRefreshLeadersEvery;
  else
    std::erase_if(copies, [](const auto& copy) { return !copy->needsLeader(); });
  if (!copies.empty()) tasks_.add(findLeaders(std::move(copies)));
}

Co<void> LinkCopier::findLeaders(PartitionCopies copies) {
  std::vector<std::string> names;
  for (const auto& copy : copies)  // those of one topic are adjacent
    if (names.empty() || names.back() != copy->name().topic) names.push_back(copy->name().topic);
  Result<wire::MetadataResponse> response = co_await source_.metadata(std::move(names));
  if (std::exchange(lastError_, response.errorCode()) != response.errorCode() && !response)
    shard_.log().warning("link-failed", "{}; it is tried again", response.failure().message);
  if (!response) {
    for (const auto& copy : copies)
      if (copy->sourceLeader() < 0) copy->fail(response.failure());
    co_return;
  }
  std::map<std::string, const wire::MetadataResponse::MetadataResponseTopic*> topics;
  for (auto& topic : response->topics) {
    std::ranges::sort(topic.partitions, {}, &wire::MetadataResponse::MetadataResponsePartition::partitionIndex);
    topics[topic.name.value_or("")] = &topic;
  }
  for (const auto& copy : copies) {
    const int32_t before = copy->sourceLeader();
    const auto topic = topics.find(copy->name().topic);
    topic == topics.end() ? copy->fail(Error::unknownTopicOrPartition) : copy->takeMetadata(*topic->second);
    const int32_t leader = copy->sourceLeader();
    if (leader < 0 || leader == before) continue;
    const bool hasTopicIds = !copy->sourceId().isZero();
    std::unique_ptr<Fetcher>& fetcher = fetchers_[{leader, hasTopicIds}];
    if (!fetcher) fetcher = std::make_unique<Fetcher>(shard_, source_, limits_, leader, hasTopicIds);
    fetcher->add(copy);
  }
}

}  // namespace mq::link
