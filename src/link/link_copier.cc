#include "link/link_copier.h"

#include <algorithm>

namespace mq::link {
namespace {

// A broker that is cut off from its cluster may go on serving fetches, so an error alone does not find each new leader.
constexpr Duration kRefreshLeadersEvery = 15s;
// The fetchers of all links of a broker divide this among them. Each holds two responses at most.
constexpr int64_t kLinkResponseBytes = 64 << 20;
constexpr int64_t kFetcherBytesMin = 128 << 10, kFetcherBytesMax = 4 << 20;

// The topics of a response by name, with their partitions in order.
class ListedTopics {
 public:
  explicit ListedTopics(wire::MetadataResponse response) {
    for (auto& topic : response.topics) {
      std::ranges::sort(topic.partitions, {}, &wire::MetadataResponse::MetadataResponsePartition::partitionIndex);
      const std::string name = topic.name.value_or("");
      byName_[name] = std::move(topic);
    }
  }
  const PartitionCopy::Listed* of(const PartitionCopy& copy) const {
    const auto found = byName_.find(copy.name().topic);
    return found == byName_.end() ? nullptr : &found->second;
  }

 private:
  std::map<std::string, PartitionCopy::Listed> byName_;
};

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

// One broker may confirm a leader or name a later one. For anything else, all brokers are asked.
Co<void> LinkCopier::findLeaders(PartitionCopies copies) {
  if (Result<wire::MetadataResponse> response = co_await source_.metadataInTurn(topicsOf(copies)); response) {
    const ListedTopics topics(std::move(*response));
    std::erase_if(copies, [&](const auto& copy) {
      const PartitionCopy::Listed* topic = topics.of(*copy);
      if (topic == nullptr || !copy->isExpected(*topic)) return false;
      assign(copy, *topic);
      return true;
    });
  }
  if (copies.empty()) {
    lastError_ = Error::none;
    co_return;
  }
  Result<SourceView> view = co_await source_.survey(topicsOf(copies));
  if (std::exchange(lastError_, view.errorCode()) != view.errorCode() && !view)
    shard_.log().warning("link-failed", "{}; it is tried again", view.failure().message);
  const Result<void> isCertain = view ? view->checkUnanimous() : Result<void>(view.failure());
  const ListedTopics topics(view ? std::move(view->metadata) : wire::MetadataResponse());
  for (const auto& copy : copies) {
    const PartitionCopy::Listed* topic = topics.of(*copy);
    if (topic != nullptr && (isCertain || !copy->contradicts(*topic)))
      assign(copy, *topic);
    else if (isCertain)
      copy->fail(Error::unknownTopicOrPartition);
    else if (copy->sourceLeader() < 0)
      copy->fail(isCertain.failure());
  }
}

void LinkCopier::assign(const std::shared_ptr<PartitionCopy>& copy, const PartitionCopy::Listed& topic) {
  const int32_t before = copy->sourceLeader();
  copy->takeMetadata(topic);
  const int32_t leader = copy->sourceLeader();
  if (leader < 0 || leader == before) return;
  const bool hasTopicIds = !copy->sourceId().isZero();
  std::unique_ptr<Fetcher>& fetcher = fetchers_[{leader, hasTopicIds}];
  if (!fetcher) fetcher = std::make_unique<Fetcher>(shard_, source_, limits_, leader, hasTopicIds);
  fetcher->add(copy);
}

std::vector<std::string> topicsOf(const PartitionCopies& copies) {
  std::vector<std::string> names;
  for (const auto& copy : copies)
    if (names.empty() || names.back() != copy->name().topic) names.push_back(copy->name().topic);
  return names;
}

}  // namespace mq::link
