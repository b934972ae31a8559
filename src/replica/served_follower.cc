#include "replica/served_follower.h"

#include <algorithm>

#include "base/check.h"

namespace mq::replica {
namespace {

constexpr uint64_t kPartitionBytesMin = 1_MiB;  // of its share of a response
constexpr uint32_t kBytesMax = 64_MiB;
constexpr Duration kWaitMax = 30s;

}  // namespace

ServedFollower::ServedFollower(Shard& shard, Home& home, FollowerId who)
    : shard_(shard), home_(&home), who_(who), lastAsked_(shard.now()) {}

ServedFollower::~ServedFollower() noexcept { end("the session is closed"); }

void ServedFollower::end(const char* why) {
  if (home_ == nullptr) return;
  Home& home = *std::exchange(home_, nullptr);
  ended_ = why;
  for (auto& [id, kept] : places_) {
    home.hearNoMore(id, *this);
    if (Partition* partition = home.partitionOf(id)) partition->asLeader().followerGone(who_);
  }
  places_.clear();
  due_.clear();
  home.forget(*this);
  wake();
}

bool ServedFollower::isRecognised() const {
  const metadata::Broker* broker = home_->image().broker(who_.node);
  return broker != nullptr && broker->incarnation == who_.incarnation;
}

void ServedFollower::brokersChanged() {
  if (home_ == nullptr) return;
  if (wasRecognised_ && !isRecognised()) {
    shard_.log().info("incarnation-fenced", "node {} has restarted: its previous replication session is closed",
                      who_.node);
    return end("the node has restarted");
  }
  if (!wasRecognised_) wake();
}

// --- places

void ServedFollower::makeDue(const TopicIdPartition& id, Kept& kept) {
  if (kept.isDue) return;
  kept.isDue = true;
  kept.due = due_.insert(due_.end(), id);
}

void ServedFollower::notDue(Kept& kept) {
  if (!kept.isDue) return;
  kept.isDue = false;
  due_.erase(kept.due);
}

void ServedFollower::take(const FollowRequest& request) {
  for (const TopicIdPartition& id : request.dropped) {
    auto found = places_.find(id);
    if (found == places_.end()) continue;
    notDue(found->second);
    places_.erase(found);
    home_->hearNoMore(id, *this);
    if (Partition* partition = home_->partitionOf(id)) partition->asLeader().followerGone(who_);
  }
  for (const FollowPlace& place : request.places) {
    auto [found, isFirst] = places_.try_emplace(place.id);
    Kept& kept = found->second;
    // Unless it has moved on it may have taken nothing of the last answer.
    if (isFirst || kept.place.leaderEpoch != place.leaderEpoch || place.from <= kept.place.from)
      kept.toldHighWatermark = kept.toldStart = Offset(-1);
    if (kept.isAwaited && kept.place.from == place.from) {  // it could not use what it got
      if (Partition* partition = home_->partitionOf(place.id)) partition->suspect(place.from);
    }
    kept.place = place;
    kept.isNew = true;
    kept.isAwaited = kept.isCold = false;
    kept.loads = 0;
    makeDue(place.id, kept);
    if (isFirst) home_->hear(place.id, *this);
  }
}

void ServedFollower::moved(const TopicIdPartition& id, bool isUrgent) {
  auto found = places_.find(id);
  if (found == places_.end() || found->second.isAwaited) return;
  makeDue(id, found->second);
  isUrgent_ |= isUrgent;
  if (isUrgent || isIdle_) wake();
}

void ServedFollower::report(const std::vector<DurableReport>& reports) {
  if (home_ == nullptr) return;
  for (const DurableReport& report : reports) {
    if (report.durable.value() < 0) {
      isUrgent_ = isNews_ = true;
      wake();
      continue;
    }
    auto found = places_.find(report.id);
    if (found == places_.end()) continue;
    if (FollowPlace& place = found->second.place; found->second.isNew) {  // it counts with the place, once that does
      if (place.leaderEpoch != report.leaderEpoch) continue;
      place.durable = std::max(place.durable, report.durable);
      place.logStart = std::max(place.logStart, report.logStart);
      place.compacted = report.compacted;
      place.hiddenVersion = report.hiddenVersion;
      continue;
    }
    if (Partition* partition = home_->partitionOf(report.id)) partition->asLeader().report(who_, report);
  }
}

// --- answers

FollowResponse ServedFollower::look(uint32_t bytesMax) {
  isUrgent_ = false;
  heldFor_ = 0s;
  FollowResponse response;
  uint32_t left = bytesMax;
  bool isFirst = true;
  size_t dueLeft = due_.size();
  for (auto next = due_.begin(); next != due_.end();) {
    const TopicIdPartition id = *next++;
    uint64_t share = left / dueLeft--;
    Kept& kept = places_.at(id);
    MQ_CHECK(kept.isDue && !kept.isAwaited, id.partition);  // no bytes are sent twice for one fetch position
    if (kept.isCold && isLoading_) continue;
    Partition* partition = home_->partitionOf(id);
    if (partition == nullptr) {  // we may have it soon
      notDue(kept);
      continue;
    }
    Throttle* throttle = partition->isThrottled(who_.node) ? &home_->sendThrottle() : nullptr;
    if (throttle && heldFor_ == 0s) heldFor_ = throttle->delay(shard_.now());
    const bool isHeld = throttle && heldFor_ > 0s;
    if (throttle) share = std::min(share, throttle->burst());
    const auto limit = static_cast<uint32_t>(std::min<uint64_t>(left, std::max(share, kPartitionBytesMin)));
    Followed news =
        partition->asLeader().follow(who_, kept.place, kept.isNew, isHeld ? 0 : limit, isFirst && !isHeld,
                                     kept.loads < storage::kLoadsMax ? storage::Disk::avoid : storage::Disk::await);
    if (news.error == Error::unknownLeaderEpoch) {
      notDue(kept);
      continue;
    }
    if (news.error != Error::none || news.diverging.end.value() >= 0) {
      isNews_ = true;
      response.partitions.push_back(std::move(news));
      continue;
    }
    kept.isNew = false;
    kept.isCold = news.cold.file != nullptr;
    if (kept.isCold && !isLoading_) load_ = load(id, std::move(news.cold)).eagerlyEvaluate(nullptr);
    if (news.length > 0) {
      isNews_ = true;
      isFirst = false;
      left -= std::min(left, news.length);
      if (throttle) throttle->spend(news.length, shard_.now());
    } else if (kept.place.from >= partition->logEnd()) {
      const bool hidesOthers = news.hiddenVersion != kept.toldHiddenVersion;
      bool isQuiet = news.highWatermark == kept.toldHighWatermark && news.logStart == kept.toldStart && !hidesOthers &&
                     news.compactedEverywhere == kept.toldCompactedEverywhere && news.compacted == kept.toldCompacted;
      if (isQuiet) {
        notDue(kept);
        continue;
      }
      isNews_ |= partition->asLeader().isReadElsewhere();
      isNews_ |= kept.toldStart.value() >= 0 && news.logStart != kept.toldStart;  // somebody may wait for that
      isNews_ |= hidesOthers;
    } else {
      continue;  // there is more than fits, or it is not in memory yet
    }
    response.partitions.push_back(std::move(news));
  }
  return response;
}

// One at a time and beside the answers: producers of the session's other partitions do not wait for the disk.
Co<void> ServedFollower::load(TopicIdPartition id, storage::ColdRange range) {
  isLoading_ = true;
  // The next responses take what is read ahead, while the other partitions wait for their loads.
  const bool isLoaded = co_await storage::loadAndReadAhead(
      shard_, std::move(range), storage::kReadAheadBytesMax / std::clamp<size_t>(due_.size(), 1, 16));
  isLoading_ = false;
  if (auto kept = places_.find(id); kept != places_.end()) kept->second.loads += isLoaded ? 1 : storage::kLoadsMax;
  isUrgent_ = true;
  wake();
}

void ServedFollower::noteTold(const FollowResponse& response) {
  for (const Followed& news : response.partitions) {
    Kept& kept = places_.at(news.id);
    const bool isRefusal = news.error != Error::none || news.diverging.end.value() >= 0;
    kept.toldHighWatermark = isRefusal ? Offset(-1) : news.highWatermark;
    kept.toldStart = isRefusal ? Offset(-1) : news.logStart;
    kept.toldCompactedEverywhere = news.compactedEverywhere;
    kept.toldCompacted = news.compacted;
    kept.toldHiddenVersion = news.hiddenVersion;
    kept.isAwaited = isRefusal || news.length > 0;
    notDue(kept);
  }
}

kj::Promise<FollowResponse> ServedFollower::follow(FollowRequest request) {
  if (isAsked_) {
    return kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                         kj::str("a replication session allows one request at a time"));
  }
  isAsked_ = true;
  return serve(std::move(request)).attach(kj::defer([this] {
    isAsked_ = false;
    lastAsked_ = shard_.now();
  }));
}

Co<FollowResponse> ServedFollower::serve(FollowRequest request) {
  const Instant deadline = shard_.now() + std::clamp<Duration>(request.atMost, Duration::zero(), kWaitMax);
  const Duration idleExtra = std::min(request.idleAtMost, kWaitMax) - request.atMost;
  const uint32_t bytesMax = std::clamp<uint32_t>(request.bytesMax, 1, kBytesMax);
  isNews_ = false;
  // Also while the node is not recognised: no place counts before a look, and reports that come meanwhile need them.
  if (home_ != nullptr) take(request);
  for (;;) {
    if (home_ == nullptr) {
      throw kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(ended_.c_str()));
    }
    Duration left = deadline - shard_.now();
    if (!wasRecognised_) {
      if (isRecognised()) {
        wasRecognised_ = true;
        home_->recognised(*this);
        continue;
      }
      isUrgent_ = false;
      if (left <= Duration::zero()) end("this process of the node is not registered in the metadata");
    } else {
      FollowResponse response = look(bytesMax);
      isIdle_ = idleExtra > 0s && due_.empty();
      if (isIdle_) left += idleExtra;
      if (isNews_ || left <= Duration::zero()) {
        noteTold(response);
        co_return response;
      }
    }
    if (home_ != nullptr) co_await wait(heldFor_ > 0s ? std::min(left, heldFor_) : left);
  }
}

kj::Promise<void> ServedFollower::wait(Duration atMost) {
  if (isUrgent_) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting_ = kj::mv(paf.fulfiller);
  return paf.promise.exclusiveJoin(shard_.after(atMost));
}

void ServedFollower::wake() {
  if (waiting_) waiting_->fulfill();
  waiting_ = nullptr;
}

}  // namespace mq::replica
