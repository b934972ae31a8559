#include "tier/restore/cluster_copier.h"

#include "base/crc32c.h"
#include "base/saturating.h"
#include "tier/in_parallel.h"

namespace mq::tier {
namespace {

constexpr Duration kCopyCheckInterval = 500ms;
constexpr Duration kLastCopyWithin = 2s;
constexpr size_t kCopiesKept = 2;  // the older one serves if the newer one is damaged

struct EncodedMetadata {
  uint32_t definitionsCrc = 0;  // without what changes during normal operation
  uint32_t crc = 0;             // without the time
  Buffer bytes;
};

EncodedMetadata encodeMetadataCopy(MetadataCopy copy, WallMs now) {
  EncodedMetadata encoded{.crc = crc32c(encodeCopy(copy))};
  copy.written = now.value();
  encoded.bytes = encodeCopy(copy);
  copy.written = copy.nextProducerId = 0;
  for (MetadataCopy::CopiedTopic& topic : copy.topics)
    std::ranges::fill(topic.partitions, MetadataCopy::CopiedPartition());
  encoded.definitionsCrc = crc32c(encodeCopy(copy));
  return encoded;
}

Attempt attemptAt(const metadata::Image& image, Prng& random) {
  return {image.offset(), LeaderEpoch(static_cast<int32_t>(std::min<int64_t>(image.epoch(), INT32_MAX))),
          random.next()};
}

}  // namespace

ClusterCopier::ClusterCopier(StoreClient& store, controller::MetadataFeed& feed, OffsetsSource& offsets,
                             const config::BrokerSettings& settings)
    : store_(store),
      shard_(store.shard()),
      feed_(feed),
      offsets_(offsets),
      settings_(settings),
      tasks_(shard_.log(), "tier-cluster-copy-failed") {
  tasks_.add(kj::evalLater([this]() -> kj::Promise<void> { return run(); }));
}

Duration ClusterCopier::interval() const { return isFinishing_ ? 0s : durationOfMs(settings_.remoteClusterCopyMs); }

Co<void> ClusterCopier::finish() {
  tasks_.cancelAll();
  if (std::exchange(isFinishing_, true) || problem_) co_return;
  co_await kj::Promise<Result<void>>(copyAll()).ignoreResult().exclusiveJoin(shard_.after(kLastCopyWithin));
}

Co<void> ClusterCopier::run() {
  Backoff backoff(1s, 10s);
  for (;;) {
    const Result<void> copied = co_await copyAll();
    if (copied) {
      problem_.reset();
      backoff.reset();
      co_await shard_.after(std::min(kCopyCheckInterval, interval()));
      continue;
    }
    store_.metrics().tierClusterCopyErrors.add();
    if (!problem_) {
      shard_.log().warning("tier-cluster-copy-failed", "cannot copy the cluster's metadata or group offsets: {}",
                           copied.failure().message);
    }
    problem_ = copied.failure().message;
    co_await shard_.after(backoff.next(shard_.random()));
  }
}

Co<Result<void>> ClusterCopier::copyAll() {
  if (const Result<void> copied = co_await copyDefaults(); !copied) co_return copied;
  if (writesMetadata()) {
    const Result<void> copied = co_await copyMetadata();
    if (!copied) co_return copied;
  } else {
    metadata_.reset();
  }
  const std::vector<OffsetsSource::Led> led = offsets_.led();
  auto copyOne = [&](size_t i) { return copyOffsets(led[i]); };
  co_return co_await inParallel(led.size(), copyOne);
}

bool ClusterCopier::writesMetadata() const {
  for (const auto& [id, broker] : feed_.image()->brokers()) {
    if (!broker->fenced) return id == NodeId(settings_.nodeId) && shard_.index() == 0;
  }
  return false;
}

Co<Result<void>> ClusterCopier::copyMetadata() {
  const metadata::ImageRef image = feed_.image();
  if (metadata_ && image->offset() == (isDue(*metadata_) ? copiedImage_ : checkedImage_)) co_return Result<void>();
  auto job = [image, settings = settings_, now = shard_.wallNow()] {
    return encodeMetadataCopy(copyOfMetadata(*image, settings), now);
  };
  EncodedMetadata encoded = co_await shard_.run(Pool::compute, std::move(job));
  const bool hasChanged = !metadata_ || encoded.crc != metadata_->crc;
  const bool mayWait = metadata_ && encoded.definitionsCrc == definitionsCrc_ && !isDue(*metadata_);
  if (hasChanged && !mayWait) {
    // The objects of a kept topic do not say that it is deleted, so the copy before the newest must say so too.
    std::vector<TopicId> kept;
    for (const auto& [id, topic] : image->keptTopics())
      if (!topic->tierHeads.empty()) kept.push_back(id);
    for (int copies = std::ranges::includes(copiedKept_, kept) ? 1 : 2; copies > 0; --copies) {
      const std::string key = clusterCopyKey(image->clusterId(), attemptAt(*image, shard_.random()));
      const Result<void> published =
          co_await publish(clusterCopyPrefix(image->clusterId()), key, encoded.bytes, !metadata_);
      if (!published) co_return published;
    }
    copiedKept_ = std::move(kept);
    metadata_ = Written{encoded.crc, shard_.now()};
    definitionsCrc_ = encoded.definitionsCrc;
  }
  checkedImage_ = image->offset();
  if (encoded.crc == metadata_->crc) copiedImage_ = image->offset();
  co_return Result<void>();
}

// Each leader applies its own defaults, and only it knows them.
Co<Result<void>> ClusterCopier::copyDefaults() {
  const metadata::ImageRef image = feed_.image();
  if (shard_.index() != 0 || image->brokers().size() < 2) co_return Result<void>();
  config::Overrides defaults = topicDefaultsOf(*image, settings_);
  if (defaults == copiedDefaults_) co_return Result<void>();
  MetadataCopy copy;
  for (const auto& [name, value] : defaults) copy.topicDefaults.push_back({name, value});
  const std::string key = defaultsCopyKey(image->clusterId(), settings_.nodeId, attemptAt(*image, shard_.random()));
  const Result<void> published = co_await publish(key.substr(0, key.rfind('/') + 1), key, encodeCopy(copy), false);
  if (published) copiedDefaults_ = std::move(defaults);
  co_return published;
}

Co<Result<void>> ClusterCopier::copyOffsets(OffsetsSource::Led led) {
  const auto known = offsetsStates_.find(led.partition);
  // In another epoch, another broker may have written a copy in between.
  const bool isKnown = known != offsetsStates_.end() && known->second.copied.epoch == led.epoch;
  if (led.highWatermark == Offset(0) || (isKnown && (known->second.copied == led || !isDue(known->second.written)))) {
    co_return Result<void>();
  }
  const Result<OffsetsCopy> copy = co_await offsets_.read(led.partition);
  if (!copy) co_return Result<void>();  // the coordinator is loading or has moved
  Buffer bytes = encodeCopy(*copy);
  const uint32_t crc = crc32c(bytes);
  if (isKnown && crc == known->second.written.crc) {
    known->second.copied = led;
    co_return Result<void>();
  }
  const Uuid cluster = feed_.image()->clusterId();
  const Attempt attempt{led.highWatermark.value(), led.epoch, shard_.random().next()};
  const Result<void> published =
      co_await publish(offsetsCopyPrefix(cluster, led.partition), offsetsCopyKey(cluster, led.partition, attempt),
                       std::move(bytes), !isKnown);
  // A copy from before the groups' first commit does not delay the one that has it.
  if (published)
    offsetsStates_[led.partition] = {led, {crc, copy->groups.empty() ? shard_.now() - interval() : shard_.now()}};
  co_return published;
}

Co<Result<void>> ClusterCopier::publish(std::string prefix, std::string key, Buffer bytes, bool isFirst) {
  const Result<void> stored = co_await store_.put(key, std::move(bytes));
  if (isFirst || !stored) stored_.erase(prefix);  // a failed put may have arrived
  if (!stored) co_return stored;
  if (const auto known = stored_.find(prefix); known != stored_.end()) known->second.insert(known->second.begin(), key);
  store_.metrics().tierClusterCopies.add();
  untidy_[prefix] = std::move(key);
  if (!std::exchange(isTidying_, true)) tasks_.add(tidy());
  co_return Result<void>();
}

// A task of its own, because a store that refuses deletions must still get each copy, and only once.
Co<void> ClusterCopier::tidy() {
  Backoff backoff(1s, 10s);
  while (!untidy_.empty() && store_.mayRemove()) {  // else a later copy starts this task again
    const std::map<std::string, std::string> prefixes = std::exchange(untidy_, {});
    std::optional<std::string> problem;
    for (const auto& entry : prefixes) {
      const Result<void> removed = co_await removeOldCopies(entry.first, entry.second);
      if (removed) continue;
      problem = removed.failure().message;
      untidy_.insert(entry);
    }
    removalProblem_ = problem;
    if (problem) co_await shard_.after(backoff.next(shard_.random()));
  }
  removalProblem_.reset();
  isTidying_ = false;
}

Co<Result<void>> ClusterCopier::removeOldCopies(std::string prefix, std::string written) {
  std::vector<std::string> copies;
  if (auto known = stored_.extract(prefix)) copies = std::move(known.mapped());
  if (copies.empty()) {
    const auto listing = co_await store_.list(prefix);
    if (!listing) co_return listing.failure();
    copies = copiesByAge(*listing);
  }
  for (; copies.size() > kCopiesKept; copies.pop_back()) {  // the lock of the oldest ends first
    const Result<void> removed = co_await store_.remove(copies.back());
    if (!removed) co_return removed;
  }
  // After a rollback, or a change of the writer, the newest copy may not be this shard's.
  if (!copies.empty() && copies.front() == written && !untidy_.contains(prefix)) stored_[prefix] = std::move(copies);
  co_return Result<void>();
}

}  // namespace mq::tier
