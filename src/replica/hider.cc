#include "replica/hider.h"

#include "replica/partition.h"
#include "runtime/pace.h"

namespace mq::replica {
namespace {

constexpr Duration kHiddenCheckedEvery = 1s;
constexpr Duration kProposeAgainAfter = 100ms;
constexpr size_t kHiddenPerRequest = 1000;

}  // namespace

Hider::Hider(Shard& shard, NodeId self, Duration retentionInterval, Find find, AlterHidden alter)
    : shard_(shard),
      self_(self),
      retentionInterval_(std::max(retentionInterval, storage::kIntervalMin)),
      find_(std::move(find)),
      alter_(std::move(alter)),
      tasks_(shard.log(), "hiding-failed") {
  tasks_.add(checkRegularly());
  tasks_.add(proposeAll());
}

void Hider::watch(const TopicIdPartition& id) {
  watched_.insert(id);
  hasWatched_.notify();
  makeDue(id);
}

void Hider::makeDue(const TopicIdPartition& id) {
  due_.insert(id);
  hasDue_.notify();
}

void Hider::evict(const TopicIdPartition& id, Offset below) {
  evictions_[id] = std::max(evictions_[id], below);
  hasDue_.notify();
}

Co<void> Hider::checkRegularly() {
  const auto period = [this, began = shard_.now()] { return (shard_.now() - began) / retentionInterval_; };
  for (int64_t checked = 0;;) {
    if (watched_.empty()) {
      co_await hasWatched_.wait();
      checked = period();  // a lowered retention applies no sooner than it would without hiding
    }
    co_await shard_.after(std::min(kHiddenCheckedEvery, retentionInterval_));
    const bool checksRetention = period() > checked;
    checked = period();
    Pace pace(shard_);
    for (auto at = watched_.begin(); at != watched_.end();) {
      const TopicIdPartition id = *at;
      Partition* partition = find_(id);
      if (partition == nullptr || !partition->hidden().check(checksRetention))
        watched_.erase(id);
      else if (partition->hidden().proposal())
        makeDue(id);
      if (pace.isDue()) co_await pace.pause();
      at = watched_.upper_bound(id);
    }
  }
}

planner::AlterHiddenRequest Hider::nextRequest() {
  planner::AlterHiddenRequest request{.broker = self_};
  for (size_t looked = 0; !due_.empty() && looked < kHiddenPerRequest; ++looked) {
    Partition* partition = find_(due_.extract(due_.begin()).value());
    if (partition == nullptr || !partition->hidden().check(false)) continue;
    if (const auto proposal = partition->hidden().proposal()) request.partitions.push_back(*proposal);
  }
  while (!evictions_.empty() && request.evictions.size() < kHiddenPerRequest) {
    const auto eviction = evictions_.extract(evictions_.begin());
    request.evictions.push_back({eviction.key(), eviction.mapped()});
  }
  return request;
}

// What fails is proposed again by a trim that still waits, or after the next check.
Co<void> Hider::proposeAll() {
  for (;;) {
    if (due_.empty() && evictions_.empty()) co_await hasDue_.wait();
    co_await kj::evalLater([] {});  // with what else this turn brings
    const planner::AlterHiddenRequest request = nextRequest();
    if (request.partitions.empty() && request.evictions.empty()) continue;
    Result<planner::AlterPartitionsResponse> response = Error::requestTimedOut;
    try {
      response = co_await alter_(request);
    } catch (...) {
      shard_.log().debug("hiding-failed", "{}", describe(caughtException()));
    }
    bool hasFailed = !response;
    for (size_t i = 0; i < request.partitions.size(); ++i) {
      const bool isAnswered = response && i < response->partitions.size();
      const Error error = isAnswered ? response->partitions[i].result.errorCode() : Error::requestTimedOut;
      hasFailed |= error != Error::none;
      if (Partition* partition = find_(request.partitions[i].id))
        partition->hidden().answered(request.partitions[i], error);
    }
    for (const auto& [id, below] : request.evictions) {
      Partition* partition = find_(id);
      if (partition != nullptr) partition->hidden().evictionAnswered(below);
    }
    if (hasFailed) co_await shard_.after(kProposeAgainAfter);
  }
}

}  // namespace mq::replica
