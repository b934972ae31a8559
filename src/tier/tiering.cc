#include "tier/tiering.h"

#include <algorithm>

#include "base/saturating.h"
#include "planner/dynamic_config.h"
#include "tier/read_back.h"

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
      reader_(store_, options_.dataDirectory, *options_.budgets,
              [this](const TopicIdPartition& id) -> Result<ManifestRef> {
                const TieredPartition* tiered = find(id);
                return tiered != nullptr ? tiered->loadedManifest() : ManifestRef();
              }),
      proposer_(shard, options_.node, options_.alter),
      context_{store_, proposer_, options_.config.settings(), feed.image(), *options_.budgets},
      guardStore_(shard, options_.store, unlimited_, metrics, {}),
      tasks_(shard.log(), "tier-task-failed") {
  applySettings();
  store_.setGate(*options_.gate);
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

void Tiering::startGuard() {
  if (shard_.index() == 0 && !isStopped_) tasks_.add(guard_.run(*options_.gate));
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
  if (const Era era = Era::of(*image); std::exchange(context_.era, era) != era) {
    searched_.clear();
    partitions_.setTier(this);  // reports every partition as changed
  }
  if (planner::changesConfigOf(options_.node, delta)) {
    context_.settings = planner::configOf(options_.node, options_.config, *image).settings();
    applySettings();
  }
  if (isPurger() && !std::exchange(isPurging_, true)) tasks_.add(purgeDeletedTopics());
}

void Tiering::applySettings() {
  const config::BrokerSettings& settings = context_.settings;
  options_.rates->upload.setRate(settings.remoteUploadRate);
  options_.rates->download.setRate(settings.remoteDownloadRate);
  const Duration timeout = durationOfMs(settings.remoteRequestTimeoutMs);
  for (StoreClient* client : {&store_, &guardStore_})
    client->setOptions({.timeout = timeout, .patience = std::min<Duration>(timeout, StoreClient::Options().patience)});
  reader_.setOptions({.cacheBytes = static_cast<uint64_t>(settings.remoteCacheBytes)});
}

// --- partitions

void Tiering::changed(replica::Partition& partition) {
  if (isStopped_) return;
  const TopicIdPartition id = partition.id();
  if (partition.settings().remoteStorage || partition.tierHead()->sequence > 0 || tiered_.contains(id))
    return noteChange(id);
  if (partition.isStopped()) {
    searched_.erase(id);
  } else if (!context_.era.isFirst() && partition.isLeader() && searched_.insert(id).second) {
    if (unsearched_.empty()) tasks_.add(kj::evalLater([this]() -> kj::Promise<void> { return searchUntiered(); }));
    unsearched_.insert(id);
  }
}

void Tiering::noteChange(const TopicIdPartition& id) {
  if (changed_.empty()) tasks_.add(kj::evalLater([this] { takeChanges(); }));
  changed_.insert(id);
}

// A rollback may have lost the setting that turned tiering on. A partition with manifests counts as once tiered.
Co<void> Tiering::searchUntiered() {
  for (Backoff backoff = context_.backoff(); !unsearched_.empty();) {
    const TopicIdPartition id = *unsearched_.begin();
    const Folder folder{context_.image->clusterId(), id.topic, id.partition};
    const Result<ListedKeys> manifests = co_await listPartitionKeys(store_, manifestPrefix(folder));
    if (!manifests) {
      co_await shard_.after(backoff.next(shard_.random()));  // the guard reports a failing store
      continue;
    }
    if (!manifests->empty()) noteChange(id);
    unsearched_.erase(id);
  }
}

std::optional<Offset> Tiering::lostStart(const replica::Partition& partition) const {
  const TieredPartition* tiered = find(partition.id());
  return tiered != nullptr ? tiered->lostStart() : replica::kNothingLost;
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
  return proposeStart(partition.shared_from_this(), start);
}

kj::Promise<bool> Tiering::hasLostRecords(replica::Partition& partition, Offset start) {
  const metadata::TierHeadRef head = partition.tierHead();
  auto confirm = [this, replica = partition.shared_from_this(), head, start](const Result<bool>& isLost) {
    // An upload or a compaction may have replaced what seemed lost.
    const bool isStale = isLost.value_or(false) && replica->tierHead()->manifest != head->manifest;
    return isStale ? hasLostRecords(*replica, start) : kj::Promise<bool>(isLost.value_or(false));
  };
  return kj::Promise<Result<bool>>(isLostBefore(store_, *head, start))
      .then(kj::mv(confirm))
      .catch_([](kj::Exception&&) { return false; });
}

Offset Tiering::retainedStart(const replica::Partition& partition) const {
  const TieredPartition* tiered = find(partition.id());
  return tiered != nullptr ? tiered->retainedStart() : partition.storedStart();
}

Co<Result<void>> Tiering::proposeStart(std::shared_ptr<replica::Partition> partition, Offset start) {
  const HeadProposer::Change change{partition->id(), partition->leaderEpoch(), {.manifest = {}, .start = start}, true};
  // A leader that needs a seed asks only if the store has lost it.
  const bool isHidden = start > partition->storedStart() && start <= partition->hidden().end();
  if (!partition->settings().cleanup.deletes && !partition->needsTierSeed() && !isHidden) {
    const metadata::TierHeadRef head = partition->tierHead();
    const Result<bool> isLost = co_await isLostBefore(store_, *head, start);
    if (!isLost) co_return isLost.failure();
    // An upload or a compaction may have replaced what seemed lost.
    if (!*isLost || partition->tierHead()->manifest != head->manifest) {
      co_return failure(Error::policyViolation,
                        "{}: without cleanup.policy=delete, records can be deleted only up to the end of a lost "
                        "object; see mq tier verify",
                        partition->name());
    }
  }
  const Result<void> moved = co_await proposer_.propose(change);
  // The client has named no leader epoch, and repeats the request only after this error.
  if (moved.errorCode() == Error::fencedLeaderEpoch || moved.errorCode() == Error::policyViolation)
    co_return Failure(Error::notLeaderOrFollower, moved.failure().message);
  co_return moved;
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
    for (const auto& [topic, purge] : image->tierPurges()) {
      const std::string& name = purge.name;
      const Result<bool> isDone = co_await purgeTopic(context_, topic, purge);
      Result<void> outcome = isDone ? Result<void>() : isDone.failure();
      if (isDone && *isDone) {
        outcome = co_await proposer_.reportPurged(topic);
        if (outcome) shard_.log().info("tier-purged", "this cluster has no more objects of the deleted topic {}", name);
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
