#include "tier/tiering.h"

#include <algorithm>

#include "base/saturating.h"
#include "controller/dynamic_config.h"
#include "tier/sweep.h"

namespace mq::tier {
namespace {

constexpr size_t kTicksPerTurn = 256;
constexpr Duration kLatePutsWithin = 1s;  // by then the leaders of a deleted topic have stopped their uploads

}  // namespace

Tiering::Tiering(Shard& shard, TieringOptions options, replica::Partitions& partitions, controller::MetadataFeed& feed,
                 metrics::ShardMetrics& metrics)
    : shard_(shard),
      options_(std::move(options)),
      partitions_(partitions),
      store_(shard, options_.store, *options_.rates, metrics, {}),
      reader_(store_, options_.dataDirectory, {}),
      proposer_(shard, options_.node, options_.alter),
      context_{store_, proposer_, options_.config.settings(), feed.image()},
      tasks_(shard.log(), "tier-task-failed") {
  applySettings();
  subscription_ =
      feed.subscribe([this](const metadata::ImageRef& image, const metadata::Delta& delta) { follow(image, delta); });
  partitions_.setRemoteReader(&reader_);
  partitions_.setTier(this);
}

Tiering::~Tiering() noexcept(false) {
  stop();
  partitions_.setTier(nullptr);
  partitions_.setRemoteReader(nullptr);
}

void Tiering::stop() {
  isStopped_ = true;
  subscription_ = nullptr;
  tasks_.cancelAll();
  tiered_.clear();
  proposer_.close();
}

void Tiering::follow(const metadata::ImageRef& image, const metadata::Delta& delta) {
  context_.image = image;
  if (controller::changesConfigOf(options_.node, delta)) {
    context_.settings = controller::configOf(options_.node, options_.config, *image).settings();
    applySettings();
  }
  if (isPurger() && !std::exchange(isPurging_, true)) tasks_.add(purgeDeletedTopics());
}

void Tiering::applySettings() {
  const config::BrokerSettings& settings = context_.settings;
  options_.rates->upload.setRate(settings.remoteUploadRate);
  options_.rates->download.setRate(settings.remoteDownloadRate);
  const Duration timeout = durationOfMs(settings.remoteRequestTimeoutMs);
  store_.setOptions({.timeout = timeout, .patience = std::min<Duration>(timeout, StoreClient::Options().patience)});
  reader_.setOptions({.cacheBytes = static_cast<uint64_t>(settings.remoteCacheBytes) / shard_.count()});
}

// --- partitions

void Tiering::changed(replica::Partition& partition) {
  if (isStopped_) return;
  if (changed_.empty()) tasks_.add(kj::evalLater([this] { takeChanges(); }));
  changed_.insert(partition.id());
}

void Tiering::takeChanges() {
  for (const TopicIdPartition& id : std::exchange(changed_, {})) {
    replica::Partition* partition = partitions_.find(id);
    if (partition == nullptr) {
      tiered_.erase(id);
      continue;
    }
    std::unique_ptr<TieredPartition>& tiered = tiered_[id];
    if (!tiered || &tiered->partition() != partition)
      tiered = std::make_unique<TieredPartition>(context_, partition->shared_from_this());
    tiered->tick();
  }
  if (!tiered_.empty() && !std::exchange(isTicking_, true)) tasks_.add(tickAll());
}

Co<void> Tiering::tickAll() {
  while (!tiered_.empty()) {
    co_await shard_.after(durationOfMs(context_.settings.remoteTaskMs));
    size_t ticks = 0;
    for (auto at = tiered_.begin(); at != tiered_.end();) {
      const TopicIdPartition id = at->first;
      at->second->tick();
      if (++ticks % kTicksPerTurn == 0) co_await shard_.after(1ms);
      at = tiered_.upper_bound(id);
    }
  }
  isTicking_ = false;
}

kj::Promise<Result<void>> Tiering::moveStart(replica::Partition& partition, Offset start) {
  HeadProposer::Change change{partition.id(), partition.leaderEpoch(), {.manifest = {}, .start = start}, true};
  return proposer_.propose(std::move(change)).then([](Result<void>&& moved) -> Result<void> {
    // The client has named no leader epoch, and repeats the request only after this error.
    if (moved.errorCode() == Error::fencedLeaderEpoch || moved.errorCode() == Error::policyViolation)
      return Failure(Error::notLeaderOrFollower, moved.failure().message);
    return std::move(moved);
  });
}

std::vector<PartitionStatus> Tiering::status() const {
  std::vector<PartitionStatus> all;
  all.reserve(tiered_.size());
  for (const auto& [id, tiered] : tiered_)
    if (!tiered->partition().isStopped()) all.push_back(tiered->status());
  return all;
}

// --- deleted topics

// The live broker with the lowest id. Two brokers that both think so do no harm.
bool Tiering::isPurger() const {
  if (shard_.index() != 0 || context_.image->tierPurges().empty()) return false;
  const auto& brokers = context_.image->brokers();
  const auto first = std::ranges::find_if(brokers, [](const auto& entry) { return entry.second->mayHold(); });
  return first != brokers.end() && first->first == options_.node;
}

Co<void> Tiering::purgeDeletedTopics() {
  Backoff backoff = context_.backoff();
  while (isPurger()) {
    const metadata::ImageRef image = context_.image;
    co_await shard_.after(kLatePutsWithin);
    std::optional<std::string> problem;
    for (const auto& [topic, name] : image->tierPurges()) {
      // The topic is forgotten only when a listing has come back empty.
      const Result<bool> hadObjects = co_await purgeTopic(store_, image->clusterId(), topic);
      Result<void> outcome = hadObjects ? Result<void>() : hadObjects.failure();
      if (hadObjects && !*hadObjects) {
        outcome = co_await proposer_.reportPurged(topic);
        if (outcome) shard_.log().info("tier-purged", "the objects of the deleted topic {} are removed", name);
      }
      if (outcome) continue;
      problem = fmt::format("deleted topic {}: {}", name, outcome.failure().message);
      store_.metrics().tierUploadErrors.add();
      if (!purgeProblem_) shard_.log().warning("tier-failed", "{}. It is tried again", *problem);
      purgeProblem_ = problem;
    }
    purgeProblem_ = problem;
    if (problem) co_await shard_.after(backoff.next(shard_.random()));
  }
  purgeProblem_.reset();
  isPurging_ = false;
}

}  // namespace mq::tier
