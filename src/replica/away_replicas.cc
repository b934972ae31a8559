#include "replica/away_replicas.h"

#include <algorithm>

#include "base/saturating.h"

namespace mq::replica {
namespace {

constexpr Duration kAwayBusyPause = 100ms, kAwayIdlePause = 1s;
constexpr size_t kRefillsMax = 4;
constexpr Duration kRefillStuckAfter = 30s;  // without progress; it then keeps only its space, not its turn

}  // namespace

AwayReplicas::AwayReplicas(Shard& shard, NodeId self, Healer::Home& home, storage::LogShard& logs,
                           const config::BrokerConfig& config, Withdraw withdraw,
                           std::function<void(std::string)> endNode)
    : shard_(shard),
      self_(self),
      home_(home),
      logs_(logs),
      config_(config),
      withdraw_(std::move(withdraw)),
      endNode_(std::move(endNode)),
      tasks_(shard.log(), "healer-failed") {
  tasks_.add(run());
}

void AwayReplicas::watch(Partition& partition) {
  Watched& watched = watched_[partition.id()];
  if (watched.partition.get() == &partition) return;
  watched = {partition.shared_from_this()};
  wake_->fulfill();
}

Co<void> AwayReplicas::run() {
  for (;;) {
    auto wake = kj::newPromiseAndFulfiller<void>();
    wake_ = kj::mv(wake.fulfiller);
    Items items = toWithdraw();  // first: a refill that is still watched would count as failed again
    reviewRefills();
    if (shard_.now() >= deadline()) {
      co_return endNode_(fmt::format(
          "a disk has failed, and no controller has recorded that within log.dir.failure.timeout.ms. Node {} stops, so "
          "that other brokers can take over; check the controllers and start it again",
          self_));
    }
    if (items.empty() && !watched_.empty()) items = co_await toGiveUp();
    const Duration pause = items.empty() && refills_.empty() ? kAwayIdlePause : kAwayBusyPause;
    if (!items.empty()) co_await send(std::move(items)).exclusiveJoin(shard_.after(deadline() - shard_.now()));
    if (!watched_.empty() || !refills_.empty()) wake.promise = wake.promise.exclusiveJoin(shard_.after(pause));
    co_await wake.promise;
  }
}

const metadata::Partition* AwayReplicas::stateOf(const Watched& watched) {
  const TopicIdPartition& id = watched.partition->id();
  return home_.partitionOf(id) == watched.partition.get() ? home_.image().partition(id) : nullptr;
}

AwayReplicas::Items AwayReplicas::toWithdraw() {
  std::erase_if(watched_, [this](const auto& entry) { return stateOf(entry.second) == nullptr; });
  const Instant now = shard_.now();
  Items items;
  for (auto& [id, watched] : watched_) {
    const metadata::Partition& state = *stateOf(watched);
    const bool isAway = watched.partition->absence() != storage::Absence::none;
    watched.awaySince = isAway ? std::optional(watched.awaySince.value_or(now)) : std::nullopt;
    if (!isAway || state.isAway(self_)) {
      watched.withdrawBy.reset();
      continue;
    }
    if (!watched.withdrawBy) watched.withdrawBy = now + durationOfMs(config_.settings().logDirFailureTimeoutMs);
    items.push_back({.id = id, .isAway = true, .leaderEpoch = state.leaderEpoch});
  }
  return items;
}

Instant AwayReplicas::deadline() const {
  Instant first = shard_.now() + durationOfMs(config_.settings().logDirFailureTimeoutMs);
  for (const auto& [id, watched] : watched_) first = std::min(first, watched.withdrawBy.value_or(first));
  return first;
}

void AwayReplicas::reviewRefills() {
  for (auto at = refills_.begin(); at != refills_.end();) {
    auto& [id, refill] = *at;
    const metadata::Partition* state = home_.image().partition(id);
    const Partition* partition = home_.partitionOf(id);
    if (partition != nullptr && std::exchange(refill.end, partition->logEnd()) != partition->logEnd())
      refill.progressAt = shard_.now();
    const bool isOver = state == nullptr || state->leader == kNoNode || std::ranges::count(state->isr, self_) > 0 ||
                        std::ranges::count(state->replicas, self_) == 0 || watched_.contains(id);
    at = isOver ? refills_.erase(at) : std::next(at);
  }
}

Co<AwayReplicas::Items> AwayReplicas::toGiveUp() {
  const auto isRunning = [&](const auto& entry) { return shard_.now() - entry.second.progressAt < kRefillStuckAfter; };
  const auto running = static_cast<size_t>(std::ranges::count_if(refills_, isRunning));
  const Duration delay = durationOfMs(config_.settings().logDirRefillDelayMs);
  Items items;
  std::map<TopicIdPartition, Items::value_type> due;
  std::vector<storage::WantedRefill> wanted;
  for (const auto& entry : watched_) {
    const Watched& watched = entry.second;
    const metadata::Partition* state = stateOf(watched);
    if (state == nullptr || !watched.awaySince || !state->isAway(self_)) continue;
    const bool isForgotten = watched.partition->absence() == storage::Absence::forgotten;
    // After an unclean election it may be the only copy of acknowledged records.
    if (!isForgotten && std::ranges::count(state->diverged, self_) > 0) continue;
    const Items::value_type item{
        .id = entry.first, .isDamaged = true, .isForgotten = isForgotten, .leaderEpoch = state->leaderEpoch};
    if (state->leader == kNoNode) {
      if (isForgotten) items.push_back(item);
      continue;
    }
    if (running >= kRefillsMax || (!isForgotten && shard_.now() - *watched.awaySince < delay)) continue;
    due.emplace(entry.first, item);
    wanted.push_back({entry.first, watched.partition->sizeBytes()});
  }
  storage::ReservedRefills reserved;
  if (!wanted.empty()) reserved = co_await logs_.reserveRefills(std::move(wanted), kRefillsMax - running);
  for (const TopicIdPartition& id : reserved.ids) items.push_back(due.at(id));
  const bool lacksRoom = running == 0 && reserved.ids.empty() && reserved.lacksRoom;
  if (!std::exchange(lacksRoom_, lacksRoom) && lacksRoom)
    shard_.log().warning("replica-not-healed",
                         "no disk has room for the replicas of a failed disk; replace that disk, or reassign them");
  co_return items;
}

Co<void> AwayReplicas::send(Items items) {
  const metadata::Broker* self = home_.image().broker(self_);
  if (self == nullptr) co_return;
  std::vector<Watched> sent;
  for (const auto& item : items) sent.push_back(watched_.at(item.id));
  planner::WithdrawReplicasRequest request{self_, self->epoch, items};
  Result<planner::AlterPartitionsResponse> response = Error::requestTimedOut;
  try {
    response = co_await withdraw_(std::move(request));
  } catch (const kj::Exception& reason) {
    shard_.log().warning("healing-failed", "{}", describe(reason));
  }
  if (!response || response->partitions.size() != items.size()) co_return;
  for (size_t i = 0; i < items.size(); ++i) {
    const metadata::Partition* state = stateOf(sent[i]);
    if (items[i].isAway || !response->partitions[i].result || state == nullptr) continue;
    if (!items[i].isForgotten && (state->leader == kNoNode || state->leader == self_)) continue;
    refills_[items[i].id] = {.progressAt = shard_.now()};
    home_.refill(items[i].id);
  }
}

}  // namespace mq::replica
