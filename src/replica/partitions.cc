#include "replica/partitions.h"

#include <algorithm>

#include <kj/vector.h>

#include "base/check.h"
#include "base/saturating.h"
#include "elections/safety_settings.h"
#include "planner/dynamic_config.h"
#include "planner/keeping.h"
#include "replica/away_replicas.h"
#include "replica/removal.h"

namespace mq::replica {

static void pauseRetention(config::TopicSettings& settings) {
  // The local retention of a tiered topic goes on: it deletes only copies.
  if (settings.localRetentionMs < -1) settings.localRetentionMs = settings.retentionMs;
  if (settings.localRetentionBytes < -1) settings.localRetentionBytes = settings.retentionBytes;
  settings.retentionMs = settings.retentionBytes = -1;
}

// cleanup.policy stays, because it also decides which records and trims are accepted.
static void pauseCleanup(config::TopicSettings& settings) {
  pauseRetention(settings);
  settings.minCompactionLagMs = settings.maxCompactionLagMs = config::TopicSettings::kUnlimited;
}

// A copy starts where its source does, and a stopped one stays as it is. A topic that returns keeps what the source has
// yet to get.
static void limitCleanup(config::TopicSettings& settings, const metadata::LinkedTopic& linked) {
  if (!linked.isCopy() && linked.state != metadata::LinkedState::returning) return;
  linked.state == metadata::LinkedState::following ? pauseRetention(settings) : pauseCleanup(settings);
  settings.retentionPolicy.clear();
}

Partitions::Partitions(Shard& shard, NodeId self, config::BrokerConfig config, storage::LogShard& logs,
                       controller::MetadataFeed& feed, metrics::Registry& metrics)
    : shard_(shard),
      self_(self),
      started_(config),
      config_(std::move(config)),
      logs_(logs),
      metrics_(metrics),
      image_(metadata::emptyImage()),
      subscribers_(shard,
                   [this](const TopicIdPartition& id, const Fetch& request) {
                     Partition* partition = find(id);
                     return partition ? partition->fetch(request) : Fetched{.error = whyMissing(id).error};
                   }),
      tasks_(shard.log(), "partition-failed") {
  subscription_ =
      feed.subscribe([this](const metadata::ImageRef& image, const metadata::Delta& delta) { follow(image, delta); });
}

Partitions::~Partitions() noexcept { close(); }

void Partitions::close() {
  subscription_ = nullptr;
  stopServing();
  healer_ = nullptr;
  hider_ = nullptr;
  away_ = nullptr;
  following_ = nullptr;
  inSync_ = nullptr;
  while (!sessions_.empty()) {
    ServedFollower& session = *sessions_.begin()->second;
    sessions_.erase(sessions_.begin());
    session.end("the node is stopping");
  }
  tasks_.cancelAll();
  for (auto& [id, partition] : partitions_) {
    partition->stop(failure(Error::notLeaderOrFollower, "the broker is stopping"));
  }
  partitions_.clear();
}

void Partitions::connect(Peers peers) {
  const config::BrokerSettings& settings = config_.settings();
  const Duration backoff = std::max(durationOfMs(settings.replicaFetchBackoffMs), storage::kIntervalMin);
  peers_ = std::move(peers);
  if (!peers_.propose && peers_.leaders == nullptr) return;  // a single node needs none of the timers
  tuneThrottles();
  auto find = [this](const TopicIdPartition& id) { return this->find(id); };
  inSync_ = std::make_unique<InSync>(
      shard_, InSync::Options{.self = self_, .lagMax = durationOfMs(settings.replicaLagMaxMs), .backoff = backoff},
      find, peers_.propose);
  inSync_->setImage(image_);
  if (peers_.leaders != nullptr) {
    following_ = std::make_unique<Following>(
        shard_, *peers_.leaders,
        Fetcher::Options{.waitMax = std::max(durationOfMs(settings.replicaFetchWaitMaxMs), storage::kIntervalMin),
                         .bytesMax = static_cast<uint32_t>(settings.replicaFetchBytesMax),
                         .backoff = backoff,
                         .throttle = peers_.throttles->follower,
                         .balanceThrottle = peers_.throttles->balance,
                         .diskShare = peers_.throttles->catchUp,
                         .lagMax = durationOfMs(settings.replicaLagMaxMs)},
        find);
  }
  if (peers_.copy)
    healer_ = std::make_unique<Healer>(shard_, self_, static_cast<Healer::Home&>(*this), peers_.copy, peers_.withdraw);
  for (auto& [id, partition] : partitions_) {
    if (partition->ails()) ails(*partition);
    if (following_) following_->update(*partition, false);
    if (partition->asLeader().isInSyncWatched()) inSync_->watch(id);
  }
  tasks_.add(endSilentSessions());
}

void Partitions::keepDeleted(AlterHidden alter) {
  hider_ = std::make_unique<Hider>(
      shard_, self_, durationOfMs(config_.settings().retentionCheckMs),
      [this](const TopicIdPartition& id) { return find(id); }, std::move(alter));
}

void Partitions::watchDisks(Withdraw withdraw, std::function<void(std::string)> endNode) {
  away_ = std::make_unique<AwayReplicas>(shard_, self_, static_cast<Healer::Home&>(*this), logs_, config_,
                                         std::move(withdraw), std::move(endNode));
}

void Partitions::noteOffline(Partition& partition) {
  offline_.insert(partition.id());
  if (away_) away_->watch(partition);
}

void Partitions::setTier(Tier* tier) {
  tier_ = tier;
  for (auto& [id, partition] : partitions_) partition->setTier(tier);
}

void Partitions::setRemoteReader(RemoteReader* remote) {
  remote_ = remote;
  for (auto& [id, partition] : partitions_) partition->setRemoteReader(remote);
}

Partition* Partitions::find(const TopicIdPartition& id) {
  auto found = partitions_.find(id);
  return found == partitions_.end() ? nullptr : found->second.get();
}

Failure Partitions::whyMissing(const TopicIdPartition& id) const {
  const metadata::Partition* assignment = image_->partition(id);
  const bool isLedElsewhere = assignment != nullptr && assignment->leader != self_ && assignment->leader != kNoNode;
  if (auto found = failed_.find(id); found != failed_.end() && !isLedElsewhere) return found->second;
  if (!assignment) return Error::unknownTopicOrPartition;
  if (opening_.contains(id)) return failure(Error::notLeaderOrFollower, "partition {} is being opened", id.partition);
  return Error::notLeaderOrFollower;
}

// --- metadata

void Partitions::follow(const metadata::ImageRef& image, const metadata::Delta& delta) {
  image_ = image;
  if (inSync_) inSync_->setImage(image);
  if (delta.links) followLinks();
  for (const TopicIdPartition& id : delta.tierHeads) {
    if (Partition* partition = find(id)) partition->setTierHead(image->tierHead(id));
  }
  followHidden(delta);
  if (planner::changesConfigOf(self_, delta) || elections::changesSafetySettings(delta)) {
    config_ = planner::configOf(self_, started_, *image);
    topicDefaults_ = elections::enforcedTopicDefaults(config_.settings().topicDefaults, *image);
    tuneThrottles();
    for (auto& [id, partition] : partitions_) partition->setSettings(settingsOf(partition->name().topic));
  }
  // Settings first: a smaller ISR must not meet a min.insync.replicas that was raised before it.
  for (const metadata::ConfigResource& resource : delta.configs) {
    if (resource.type == metadata::ResourceType::topic) applySettings(resource.name);
  }
  for (const metadata::TopicRef& topic : delta.deleted) {
    for (int32_t i = 0; i < topic->partitionCount(); ++i) drop(*topic, i, removalFor({topic->id, i}, topic->name));
  }
  for (const metadata::TopicRef& topic : delta.created) {
    for (int32_t i = 0; i < topic->partitionCount(); ++i) take(*topic, i);
  }
  for (const metadata::Delta::ChangedTopic& changed : delta.changed) {
    for (int32_t i : changed.partitions) take(*changed.after, i);
  }
  if (!delta.brokers.empty()) {
    if (inSync_) inSync_->brokersChanged();
    auto sessions = sessions_;  // one may end
    for (auto& [number, session] : sessions) session->brokersChanged();
  }
  checkOpened();
}

void Partitions::followLinks() {
  for (auto& [id, partition] : partitions_) {
    const metadata::LinkedTopicRef was = partition->asLink().topic(), is = image_->links().topic(id.topic);
    if (was == is || !image_->topic(id.topic)) continue;
    partition->asLink().setTopic(is);
    if (!was || !is || was->state != is->state) partition->setSettings(settingsOf(partition->name().topic));
  }
}

void Partitions::followHidden(const metadata::Delta& delta) {
  logs_.setKeeping(!image_->allHidden().empty() || !image_->keptTopics().empty());
  for (const TopicIdPartition& id : delta.hidden)
    if (Partition* partition = find(id)) partition->hidden().setRecord(image_->hidden(id), image_->offset());
  for (const TopicId& topic : delta.formerRetentions) {
    for (auto at = partitions_.lower_bound({topic, 0}); at != partitions_.end() && at->first.topic == topic; ++at)
      at->second->hidden().setFormerRetention(image_->formerRetention(topic));
  }
}

void Partitions::tuneThrottles() {
  peers_.throttles->leader.setRate(config_.settings().leaderThrottledRate);
  peers_.throttles->follower.setRate(config_.settings().followerThrottledRate);
  peers_.throttles->balance.setRate(config_.settings().balanceBytesPerSecond);
  peers_.throttles->catchUp.setPercent(config_.settings().catchUpDiskPercent);
}

bool Partitions::isInRack(NodeId node, const std::string& rack) const {
  const metadata::Broker* broker = image_->broker(node);
  return broker != nullptr && broker->rack == rack;
}

bool Partitions::mayHold(NodeId node) const {
  const metadata::Broker* broker = image_->broker(node);
  return broker != nullptr && broker->mayHold();
}

config::TopicSettings Partitions::settingsOf(std::string_view topic) const {
  std::vector<std::string> ignored;
  config::TopicSettings settings = config::resolveTopic(topicDefaults_, *image_->topicConfigs(topic), &ignored);
  for (const std::string& name : ignored) {
    shard_.log().warning("topic-config-ignored",
                         "{}: {} is not supported by this version; the broker's default applies", topic, name);
  }
  if (config_.settings().cleanupPaused && !metadata::isInternal(topic)) pauseCleanup(settings);
  if (const metadata::TopicRef found = image_->topic(topic))
    if (const metadata::LinkedTopicRef linked = image_->links().topic(found->id)) limitCleanup(settings, *linked);
  return settings;
}

void Partitions::applySettings(const std::string& topic) {
  metadata::TopicRef found = image_->topic(topic);
  if (!found) return;
  config::TopicSettings settings = settingsOf(topic);
  for (int32_t i = 0; i < found->partitionCount(); ++i) {
    if (Partition* partition = find({found->id, i})) partition->setSettings(settings);
  }
}

bool Partitions::isHeldHere(const metadata::Partition* assignment) const {
  return assignment != nullptr && std::ranges::find(assignment->replicas, self_) != assignment->replicas.end();
}

void Partitions::take(const metadata::Topic& topic, int32_t index) {
  TopicIdPartition id{topic.id, index};
  if (shardOf(id) != shard_.index()) return;
  const metadata::Partition& assignment = *topic.partition(index);
  // A committed record has taken it from us: what we have of it goes, as with its topic.
  if (!isHeldHere(&assignment)) return drop(topic, index, removalFor(id, topic.name));
  if (Partition* partition = find(id)) {
    partition->setAssignment(assignment);
    if (following_) following_->update(*partition, false);
    return;
  }
  // Those that are being opened or removed look at the image when they come to their end.
  if (opening_.contains(id) || failed_.contains(id) || removing_.contains(id)) return;
  opening_.insert(id);
  tasks_.add(open(id, {topic.name, index}));
}

std::vector<TopicIdPartition> Partitions::ledWithRetentionPolicy() const {
  std::vector<TopicIdPartition> ids;
  if (isCleanupPaused()) return ids;
  for (const auto& [id, partition] : partitions_) {
    const config::TopicSettings& settings = partition->settings();
    if (partition->isLeader() && settings.cleanup.deletes && !settings.retentionPolicy.empty()) ids.push_back(id);
  }
  return ids;
}

kj::Promise<void> Partitions::open(TopicIdPartition id, TopicPartition name) {
  auto run = [](Partitions& self, TopicIdPartition id, TopicPartition name) -> Co<void> {
    const storage::RemovalOf ofOthers = [image = self.image_, isContinued = self.peers_.isMetadataContinued](
                                            const TopicIdPartition& other, bool isListed) {
      return removalOfDeleted(*image, other.topic, isContinued, isListed);
    };
    config::TopicSettings settings = self.settingsOf(name.topic);
    pauseCleanup(settings);  // until the partition knows its role
    Result<storage::Log*> log = co_await self.logs_.open(name, id.topic, std::move(settings), ofOthers);
    self.opening_.erase(id);
    const metadata::Partition* assignment = self.image_->partition(id);
    // Taken from this node while it was being opened. remove() opens it again if it has been given back.
    if (!self.isHeldAs(id, name.topic) || log.errorCode() == Error::notLeaderOrFollower) {
      co_await self.remove(id, name, self.removalFor(id, name.topic));
    } else if (!log && !self.logs_.offlineReason() && self.logs_.refusesWrites()) {
      // Opening had to store an offset and found no space.
      self.tasks_.add(self.shard_.after(1s).then([&self, id, name] {
        if (self.isHeldAs(id, name.topic)) return self.take(*self.image_->topic(id.topic), id.partition);
        self.tasks_.add(self.remove(id, name, self.removalFor(id, name.topic)));  // frees the name
      }));
    } else if (!log) {
      self.failed_.emplace(id, log.failure());
      self.shard_.log().error("partition-offline", "{}: {}", name, log.failure().message);
    } else {
      auto partition =
          std::make_shared<Partition>(self.shard_, id, name, self.self_, **log, static_cast<Partition::Watcher&>(self));
      if (const auto& reason = (*log)->offlineReason(); reason && (*log)->absence() == storage::Absence::none)
        self.shard_.log().error("partition-offline", "{}: {}", name, *reason);
      if (partition->offlineReason()) self.noteOffline(*partition);
      const bool isOnlyReplica = self.partitions_.emplace(id, partition).second;
      MQ_CHECK(isOnlyReplica, name);
      partition->setTier(self.tier_);
      partition->setRemoteReader(self.remote_);
      partition->asLink().setTopic(self.image_->links().topic(id.topic));
      partition->setTierHead(self.image_->tierHead(id));
      if (const metadata::HiddenRef hidden = self.image_->hidden(id))
        partition->hidden().setRecord(hidden, self.image_->offset());
      partition->hidden().setFormerRetention(self.image_->formerRetention(id.topic));
      partition->setSettings(self.settingsOf(name.topic));
      partition->setAssignment(*assignment);
      partition->show(self.metrics_);
      if (self.following_) self.following_->update(*partition, false);
    }
    self.checkOpened();
  };
  return run(*this, id, std::move(name));
}

bool Partitions::isHeldAs(const TopicIdPartition& id, std::string_view name) const {
  return isHeldHere(image_->partition(id)) && image_->topic(id.topic)->name == name;
}

// A topic leaves the images of a running node only by its deletion. If it is back under another name, its files get
// there through kept/.
storage::Removal Partitions::removalFor(const TopicIdPartition& id, std::string_view name) const {
  const metadata::TopicRef topic = image_->topic(id.topic);
  if (!topic) return image_->keptTopic(id.topic) ? storage::Removal::kept : storage::Removal::topicDeleted;
  return topic->name != name ? storage::Removal::kept : removalOf(*image_, self_, id, true);
}

void Partitions::drop(const metadata::Topic& topic, int32_t index, storage::Removal how) {
  TopicIdPartition id{topic.id, index};
  if (shardOf(id) != shard_.index()) return;
  // Its open may be waiting for the name, which a newer topic holds and will never give up.
  if (opening_.contains(id)) logs_.cancelOpen({topic.name, index}, topic.id);
  if (!partitions_.contains(id) && !failed_.contains(id)) return;
  stopReplica(id,
              how == storage::Removal::topicDeleted || how == storage::Removal::kept
                  ? failure(Error::unknownTopicOrPartition, "{}-{} was deleted", topic.name, index)
                  : failure(Error::notLeaderOrFollower, "{}-{} is no longer assigned to this node", topic.name, index));
  tasks_.add(remove(id, {topic.name, index}, how));
}

void Partitions::stopReplica(const TopicIdPartition& id, const Failure& why) {
  if (following_) following_->drop(id);
  active_.erase(id);
  offline_.erase(id);
  failed_.erase(id);
  if (auto held = partitions_.extract(id)) held.mapped()->stop(why);
}

Co<Result<Offset>> Partitions::trimDamaged(TopicIdPartition id, Offset before) {
  const std::shared_ptr<Partition> partition = partitions_.at(id);
  const Result<Offset> start = co_await logs_.trimDamaged(partition->name(), id.topic, before);
  if (!start || find(id) != partition.get()) co_return start;
  shard_.log().warning("damage-trimmed", "{}: the records before offset {} are given up", partition->name(), *start);
  stopReplica(id, failure(Error::notLeaderOrFollower, "{} is being opened", partition->name()));
  opening_.insert(id);
  tasks_.add(reopen(id, partition->name()));
  co_await whenOpened();
  if (const Partition* opened = find(id); opened != nullptr && opened->offlineReason())
    co_return Failure(Error::corruptMessage, *opened->offlineReason());
  if (Partition* opened = find(id); opened != nullptr && *start > Offset(0))
    opened->hidden().noteRemoval({Offset(0), *start}, metadata::HidingStep::Cause::trim);
  co_return start;
}

Co<void> Partitions::reopen(TopicIdPartition id, TopicPartition name) {
  co_await logs_.forget(name, id.topic);
  co_await open(id, name);
}

Co<void> Partitions::remove(TopicIdPartition id, TopicPartition name, storage::Removal how) {
  removing_.insert(id);
  while (!logs_.offlineReason()) {
    try {
      co_await logs_.remove(name, id.topic, how);
      break;
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) throw;
    }
    co_await shard_.after(1s);
  }
  removing_.erase(id);
  // It may have been given to us again.
  metadata::TopicRef topic = image_->topic(id.topic);
  if (topic && isHeldHere(topic->partition(id.partition))) take(*topic, id.partition);
}

// Of a directory that has failed nothing is trusted, and nothing is moved: the node ends.
void Partitions::ails(Partition& partition) {
  if (healer_ && !isOffline()) healer_->ails(partition);
}

void Partitions::refill(const TopicIdPartition& id) {
  if (logs_.offlineReason()) return;
  ++refills_;
  const Partition& partition = *find(id);
  const NodeId leader = image_->partition(id)->leader;
  if (partition.absence() == storage::Absence::forgotten && (leader == kNoNode || leader == self_))
    shard_.log().warning("replica-refilled", "{} was on a forgotten disk and restarts empty on this node",
                         partition.name());
  else
    shard_.log().warning("replica-refilled", "{} is {} on this node and is copied again from node {}", partition.name(),
                         partition.absence() == storage::Absence::none ? "damaged" : "on a failed disk", leader);
  const bool leaderHasAll = removalFor(id, partition.name().topic) != storage::Removal::unproven;
  drop(*image_->topic(id.topic), id.partition, leaderHasAll ? storage::Removal::damaged : storage::Removal::unproven);
}

kj::Promise<Result<Buffer>> Partitions::copy(const CopyRequest& request) {
  Partition* partition = find(request.id);
  if (!partition) return Result<Buffer>(whyMissing(request.id));
  return partition->copy(request);
}

kj::Promise<void> Partitions::whenOpened() {
  if (opening_.empty()) return kj::READY_NOW;
  auto promise = kj::newPromiseAndFulfiller<void>();
  whenOpened_.push_back(kj::mv(promise.fulfiller));
  return kj::mv(promise.promise);
}

void Partitions::checkOpened() {
  if (!opening_.empty()) return;
  for (auto& waiting : whenOpened_) waiting->fulfill();
  whenOpened_.clear();
}

Co<std::vector<elections::HandOver>> Partitions::prepareHandOvers(std::vector<elections::HandOver> handOvers) {
  static_assert(Successors::kExpectedFor > elections::kPreparedFor);
  const Instant end = shard_.now() + elections::kPrepareWithin;
  std::vector<elections::HandOver> ready;
  kj::Vector<kj::Promise<void>> copied;
  const auto begins = [&](const elections::HandOver& handOver) {
    kj::Promise<void> prepared = kj::READY_NOW;
    if (!failed_.contains(handOver.id)) {
      Partition* partition = find(handOver.id);
      if (partition == nullptr || partition->leaderEpoch() < handOver.leaderEpoch) return false;
      prepared = partition->asLeader().prepareHandOver(handOver.successor);
    }
    copied.add(prepared.then([&ready, handOver] { ready.push_back(handOver); }).eagerlyEvaluate(nullptr));
    return true;
  };
  for (std::erase_if(handOvers, begins); !handOvers.empty() && shard_.now() < end; std::erase_if(handOvers, begins))
    co_await shard_.after(5ms);
  co_await kj::joinPromises(copied.releaseAsArray())
      .exclusiveJoin(shard_.after(std::max<Duration>(end - shard_.now(), 1ms)));
  co_return ready;
}

size_t Partitions::judgeContact(bool isQuorumSilent) {
  size_t cutOff = 0;
  for (auto& [id, partition] : partitions_)
    cutOff += partition->judgeContact(isQuorumSilent, following_ && following_->reaches(partition->leader()));
  return cutOff;
}

std::vector<Partitions::Usage> Partitions::usage() const {
  const Instant now = shard_.now();
  std::vector<Usage> rows;
  rows.reserve(partitions_.size());
  for (const auto& [id, partition] : partitions_) {
    rows.push_back({partition->name(), id, partition->sizeBytes(), partition->offlineReason().has_value(),
                    partition->bytesIn().perSecond(now), partition->bytesOut().perSecond(now)});
  }
  return rows;
}

elections::BrokerLoad Partitions::load() {
  const Instant now = shard_.now();
  elections::BrokerLoad load;
  std::erase_if(active_, [this](const TopicIdPartition& id) { return !find(id) || !find(id)->isStillActive(); });
  for (const TopicIdPartition& id : active_) {
    const Partition* partition = find(id);
    const int64_t rate = partition->bytesIn().perSecond(now) + partition->bytesOut().perSecond(now);
    if (rate == 0 || !partition->isLeader()) continue;
    load.bytesPerSecond += rate;
    load.hottest.push_back({id, rate});
  }
  return load;
}

std::vector<Partitions::Active> Partitions::takeActivity() {
  std::vector<Active> taken;
  std::erase_if(active_, [&](const TopicIdPartition& id) {
    Partition* partition = find(id);
    if (partition == nullptr) return true;
    if (Activity activity = partition->takeActivity(); !activity.isEmpty()) taken.push_back({id, std::move(activity)});
    return !partition->isStillActive();
  });
  return taken;
}

static std::string describeDamage(const Partition& partition) {
  const std::vector<OffsetRange> damage = partition.damage();
  if (damage.empty())
    return fmt::format("{}: the disk cannot read the segment that begins at offset {}", partition.name(),
                       partition.unreadableSegment().value_or(Offset(0)));
  return fmt::format("{}: the offsets [{}, {}) are damaged{}; for the ways to go on, see: mq help recovery",
                     partition.name(), damage.front().first, damage.front().end,
                     damage.size() > 1 ? fmt::format(", and others below {}", damage.back().end) : "");
}

void Partitions::suspect(Shard& from, const TopicIdPartition& id, Offset offset) {
  from.post(shard_.index(), [this, id, offset] {
    if (Partition* partition = find(id)) partition->suspect(offset);
  });
}

Partitions::Troubles Partitions::troubles() const {
  constexpr Duration kStalledAfter = 5s;
  Troubles troubles{.stalled = {}, .setAside = logs_.setAside(), .offline = {}, .damaged = {}};
  for (const TopicIdPartition& id : active_) {
    auto found = partitions_.find(id);
    if (found == partitions_.end() || found->second->stalledFor() < kStalledAfter) continue;
    const Partition& partition = *found->second;
    troubles.stalled.push_back(
        fmt::format("{}: producers are waiting, and the high watermark has stayed at {} for {} s", partition.name(),
                    partition.highWatermark(), partition.stalledFor() / 1s));
  }
  for (const TopicIdPartition& id : offline_) {
    auto found = partitions_.find(id);
    if (found == partitions_.end() || found->second->absence() != storage::Absence::none) continue;
    troubles.offline.push_back(
        fmt::format("{}: {}", found->second->name(), found->second->offlineReason().value_or("")));
  }
  for (const auto& [id, partition] : partitions_)
    if (partition->isDamaged()) troubles.damaged.push_back(describeDamage(*partition));
  for (const auto& [id, why] : failed_) {
    if (auto topic = image_->topic(id.topic))
      troubles.offline.push_back(fmt::format("{}-{}: {}", topic->name, id.partition, why.message));
  }
  return troubles;
}

Partitions::Counts Partitions::counts() const {
  Counts counts{.held = partitions_.size() + failed_.size(), .offline = failed_.size(), .refills = refills_};
  for (const auto& [id, partition] : partitions_) {
    counts.led += partition->isLeader();
    if (partition->isLeader()) {
      const size_t inSync = partition->followers().inSync().size();
      counts.underReplicated += inSync < partition->replicationFactor();
      counts.underMinInSync += inSync < partition->inSyncNeeded();
    }
    counts.offline += partition->offlineReason().has_value();
    counts.damaged += partition->isDamaged();
    counts.bytes += partition->sizeBytes();
  }
  return counts;
}

// --- hidden records

void Partitions::hides(Partition& partition) {
  if (hider_) hider_->watch(partition.id());
}

Duration Partitions::keptFor(const Partition& partition) const {
  const metadata::TopicRef topic = image_->topic(partition.id().topic);
  const bool isKept =
      hider_ && topic && planner::whyNotKept(*image_, config_.settings(), *topic) == planner::NotKept::no;
  return isKept ? durationOfMs(config_.settings().restoreWindowMs) : 0s;
}

void Partitions::evict(const TopicIdPartition& id, Offset below) {
  if (hider_) hider_->evict(id, below);
}

std::map<DiskIndex, uint64_t> Partitions::hiddenBytes() const {
  std::map<DiskIndex, uint64_t> bytes;
  for (const auto& [id, hidden] : image_->allHidden())
    if (const auto held = partitions_.find(id); held != partitions_.end())
      bytes[held->second->disk()] += held->second->hidden().localBytes();
  return bytes;
}

std::vector<HiddenSegment> Partitions::hiddenSegments() const {
  std::vector<HiddenSegment> segments;
  for (const auto& [id, hidden] : image_->allHidden())
    if (const auto held = partitions_.find(id); held != partitions_.end())
      std::ranges::move(held->second->hidden().segments(), std::back_inserter(segments));
  return segments;
}

// --- consumers

void Partitions::tell(const Partition& partition, Subscribers::Change change, uint64_t bytes) {
  if (onNews_) onNews_(partition.id());
  subscribers_.tell(partition.id(), change, bytes);
}

void Partitions::readable(Partition& partition, uint64_t bytes) {
  tell(partition, Subscribers::Change::readable, bytes);
  tellFollowers(partition.id(), partition.asLeader().isReadElsewhere());
}

void Partitions::changed(Partition& partition) {
  tell(partition, Subscribers::Change::urgent);
  if (partition.offlineReason()) noteOffline(partition);
  if (following_ && partition.offlineReason()) following_->drop(partition.id());
  tellFollowers(partition.id(), true);
}

void Partitions::loaded(Partition& partition) {
  tell(partition, Subscribers::Change::loaded);
  tellFollowers(partition.id(), true);
}

void Partitions::startMoved(Partition& partition) {
  tell(partition, Subscribers::Change::quiet);
  tellFollowers(partition.id(), true);
}

// --- leaders and followers

void Partitions::written(Partition& partition) { tellFollowers(partition.id(), true); }

void Partitions::tellFollowers(const TopicIdPartition& id, bool isUrgent) {
  const auto followed = followedBy_.find(id);
  if (followed == followedBy_.end()) return;
  for (uint64_t number : followed->second) sessions_.at(number)->moved(id, isUrgent);
}

void Partitions::lags(Partition& partition) {
  if (inSync_) inSync_->watch(partition.id());
}

void Partitions::hasCandidate(Partition& partition) {
  if (inSync_) inSync_->hasCandidate(partition.id());
}

void Partitions::followAnew(Partition& partition) {
  if (following_) following_->update(partition, true);
}

void Partitions::durableHere(Partition& partition) {
  if (following_) following_->durable(partition.id());
}

kj::Own<FollowerSession> Partitions::serveFollower(Follower who) {
  FollowerId id{.node = who.node, .incarnation = who.incarnation, .session = ++lastSession_, .shard = who.shard};
  auto session = kj::heap<ServedFollower>(shard_, static_cast<ServedFollower::Home&>(*this), id);
  if (stopping_) {
    session->end("the node is stopping");
  } else {
    sessions_.emplace(id.session, session.get());
  }
  return session;
}

void Partitions::hear(const TopicIdPartition& id, ServedFollower& session) {
  followedBy_[id].insert(session.who().session);
}

void Partitions::hearNoMore(const TopicIdPartition& id, ServedFollower& session) {
  const auto followed = followedBy_.find(id);
  if (followed == followedBy_.end()) return;
  followed->second.erase(session.who().session);
  if (followed->second.empty()) followedBy_.erase(followed);
}

void Partitions::recognised(ServedFollower& session) {
  auto sessions = sessions_;
  for (auto& [number, other] : sessions) {
    if (other->who().node == session.who().node && other->who().shard == session.who().shard &&
        number < session.who().session)
      other->end("the node has opened another session");
  }
}

void Partitions::forget(ServedFollower& session) { sessions_.erase(session.who().session); }

Co<void> Partitions::endSilentSessions() {
  const Duration limit = durationOfMs(config_.settings().replicaLagMaxMs);
  for (;;) {
    co_await shard_.after(std::max<Duration>(limit / 4, 100ms));
    auto sessions = sessions_;
    for (auto& [number, session] : sessions) {
      if (session->isSilent(shard_.now(), limit)) session->end("the follower sent no request for too long");
    }
  }
}

}  // namespace mq::replica
