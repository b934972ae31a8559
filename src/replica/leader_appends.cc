#include "replica/leader_appends.h"

#include <algorithm>

#include "base/saturating.h"
#include "base/wording.h"
#include "replica/partition.h"

namespace mq::replica {
namespace {
constexpr Duration kWaitRemembered = 5s;  // a producer whose request timed out sends it again
constexpr Duration kExpireEvery = 50ms;   // at most, because it looks at all waiting appends
constexpr size_t kKeptAppendsMax = 64;    // an empty queue keeps the memory for so many

void eraseBefore(std::vector<AppendRef>& queue, std::vector<AppendRef>::iterator end) {
  queue.erase(queue.begin(), end);
  if (queue.empty() && queue.capacity() > kKeptAppendsMax) queue.shrink_to_fit();
}
}  // namespace

void Append::refuse(Shard& here, AppendRef append, Failure why) {
  append->result = std::move(why);
  here.post(here.index(), [&here, append = std::move(append)] { append->end(here); });
}

void Append::end(Shard& here) {
  try {
    ended(here);
  } catch (...) {
    here.spawn(caughtException());
  }
}

void Append::appended(std::shared_ptr<AppendEntry> self, Result<storage::Appended> outcome) {
  AppendRef append = std::static_pointer_cast<Append>(std::move(self));
  if (const std::shared_ptr<Partition> partition = std::exchange(partition_, {}).lock())
    return partition->appends_.appended(std::move(append), std::move(outcome));
  const bool isRefused = !outcome && outcome.errorCode() != Error::kafkaStorageError;
  refuse(*shard_, append, isRefused ? outcome.failure() : Failure(Error::notLeaderOrFollower));
  if (outcome && acks == Acks::none) result = Produced{outcome->offsets.first};  // the task has not run yet
}

void LeaderAppends::submit(AppendRef append) {
  const AppendOptions& options = append->options;
  Result<void> admitted = replica_.admitsAppend(append->acks);
  if (admitted && replica_.asLink_.topic()) admitted = replica_.asLink_.admitsWrite(append->batch, options.origin);
  if (!admitted) {
    append->result = admitted.failure();
    return makeDue(std::move(append));
  }
  const bool isCoordinator = options.origin == storage::Origin::coordinator;
  append->request = {.bytes = append->batch,
                     .origin = options.origin,
                     .leaderEpoch = replica_.leaderEpoch_,
                     .recordErrors = options.recordErrors,
                     .guard = options.guard,
                     .hasPredecessor = options.hasPredecessor,
                     .hadOtherLeader = replica_.leaderEpoch_ > LeaderEpoch(0),
                     .startsAtSequenceZero = options.startsAtSequenceZero,
                     .awaitsDurability = append->acks != Acks::none,
                     .tolerates = isCoordinator ? DiskShortage::severe : options.tolerates,
                     .client = options.client,
                     .restoredEpoch = replica_.restoredEpoch_};
  append->shard_ = &shard_;
  append->partition_ = replica_.weak_from_this();
  append->reign_ = replica_.asLeader_.reign();
  append->admitted(replica_.disk());
  replica_.log_->submit(std::move(append));
}

void LeaderAppends::awaitCommit(AppendRef empty, Offset end) {
  empty->reign_ = replica_.asLeader_.reign();
  empty->end_ = end;
  empty->timing_.written = shard_.now();
  beginCommitWait(std::move(empty));
}

void LeaderAppends::appended(AppendRef append, Result<storage::Appended> outcome) {
  if (!outcome) {
    append->result = outcome.failure();
    return makeDue(std::move(append));
  }
  if (!replica_.stopped_ && !replica_.log_->lacksSpace()) replica_.repair_.appendedAsLeader();
  append->result = Produced{outcome->offsets.first, outcome->logAppendTime, replica_.logStart()};
  append->end_ = outcome->offsets.end;
  append->timing_.written = shard_.now();
  replica_.noteActive();
  replica_.traffic_.appended(*outcome, append->batch.size(), append->options.received, append->timing_.written);
  if (append->acks == Acks::none || replica_.lost(append->reign_)) return makeDue(std::move(append));
  if (append->acks == Acks::leader)
    return append->end_ <= replica_.log_->durableEnd() ? synced(std::move(append))
                                                       : enqueue(syncing_, std::move(append));
  if (replica_.replicas_.size() > 1) append->written(shard_);
  beginCommitWait(std::move(append));
}

LeaderAppends::Queue::iterator LeaderAppends::firstAbove(Queue& queue, Offset end) {
  return std::ranges::upper_bound(queue, end, {}, [](const AppendRef& each) { return each->end_; });
}

// A duplicate has the offsets of the batch that it repeats.
void LeaderAppends::enqueue(Queue& queue, AppendRef append) {
  const auto place = firstAbove(queue, append->end_);
  queue.insert(place, std::move(append));
}

void LeaderAppends::beginCommitWait(AppendRef append) {
  const Instant now = append->timing_.written;
  if (append->end_ <= replica_.log_->durableEnd()) append->timing_.durable = now;
  if (append->end_ <= replica_.highWatermark_) return makeDue(std::move(append));
  replica_.noteActive();
  eraseBefore(committing_, std::ranges::find_if(committing_, &Append::isAwaited));
  if (!since_ || (committing_.empty() && now - lastAdded_ > kWaitRemembered)) since_ = now;
  lastAdded_ = now;
  if (const auto& timeout = append->options.timeout) timeout_.setNoLaterThan(saturatingAdd(now, *timeout));
  enqueue(committing_, std::move(append));
}

void LeaderAppends::synced(AppendRef append) {
  if (!replica_.asLeader_.isHandingOver()) return makeDue(std::move(append));
  append->written(shard_);
  kj::Promise<void> copied = replica_.asLeader_.whenCopied(append->end_);
  shard_.spawn(
      copied.then([this, kept = replica_.shared_from_this(), append = std::move(append)] { makeDue(append); }));
}

void LeaderAppends::durable(Offset end) {
  const auto rest = firstAbove(syncing_, end);
  for (auto each = syncing_.begin(); each != rest; ++each) synced(std::move(*each));
  eraseBefore(syncing_, rest);
  // Without followers the other waits end now, so they need no second time.
  if (committing_.empty() || replica_.followers().isAlone()) return;
  const Instant now = shard_.now();
  for (auto each = firstAbove(committing_, end); each != committing_.begin() && !(*--each)->timing_.durable;)
    (*each)->timing_.durable = now;
}

void LeaderAppends::notDurable(Offset from, const kj::Exception& reason) {
  const auto first = firstAbove(syncing_, from);
  for (auto each = first; each != syncing_.end(); ++each) {
    (*each)->result = Failure(Error::kafkaStorageError, reason.getDescription().cStr());
    makeDue(std::move(*each));
  }
  syncing_.erase(first, syncing_.end());
}

void LeaderAppends::committed(Offset highWatermark, NodeId reporter) {
  const auto rest = firstAbove(committing_, highWatermark);
  for (auto each = committing_.begin(); each != rest; ++each) {
    (*each)->timing_.lastFollower = reporter;
    makeDue(std::move(*each));
  }
  eraseBefore(committing_, rest);
  since_ = committing_.empty() ? std::nullopt : std::optional(shard_.now());
}

void LeaderAppends::expire() {
  const Instant now = shard_.now();
  for (AppendRef& append : committing_) {
    if (!append->options.timeout) continue;
    const Instant deadline = saturatingAdd(append->timing_.written, *append->options.timeout);
    if (deadline <= now)
      makeDue(std::exchange(append, nullptr));
    else
      timeout_.setNoLaterThan(std::max(deadline, now + kExpireEvery));
  }
  std::erase(committing_, nullptr);
}

void LeaderAppends::endAll() {
  since_.reset();
  timeout_.stop();
  for (Queue* queue : {&syncing_, &committing_})
    for (AppendRef& append : std::exchange(*queue, {})) makeDue(std::move(append));
}

Duration LeaderAppends::stalledFor() const {
  if (!since_) return Duration::zero();
  const Instant now = shard_.now();
  const bool isAwaited = now - lastAdded_ <= kWaitRemembered || std::ranges::any_of(committing_, &Append::isAwaited);
  return isAwaited ? now - *since_ : Duration::zero();
}

void LeaderAppends::makeDue(AppendRef append) {
  if (due_.empty()) shard_.post(shard_.index(), [this, kept = replica_.shared_from_this()] { endDue(); });
  due_.push_back(std::move(append));
}

// A caller may submit another append from ended(), and that one may be due at once.
void LeaderAppends::endDue() {
  std::vector<AppendRef> due = std::exchange(due_, {});
  for (const AppendRef& append : due) {
    try {
      append->result = verdict(*append);
      if (append->guarded != kNoProducer) replica_.dropGuard(append->guarded, append->options.guard);
    } catch (...) {
      append->result = Failure(Error::kafkaStorageError, describe(caughtException()));
    }
    append->end(shard_);
  }
  eraseBefore(due, due.end());
  if (due_.empty()) due_ = std::move(due);
}

Result<Produced> LeaderAppends::verdict(Append& append) {
  if (append.result.errorCode() == Error::kafkaStorageError && append.shard_ != nullptr) {  // the log has failed it
    if (replica_.stopped_) return *replica_.stopped_;
    replica_.appendFailed(append.result.failure());
    return Failure(replica_.storageError(), append.result.failure().message);
  }
  if (!append.result || append.acks == Acks::none) return std::move(append.result);
  const bool needsCommit = append.acks == Acks::all;
  const bool isLate = needsCommit && replica_.highWatermark_ < append.end_;
  if (append.options.received && replica_.isLeader()) {
    if (isLate) append.timing_.lastFollower = replica_.followers().slowest();
    replica_.traffic_.waited(append.timing_, needsCommit && !replica_.followers().isAlone(), shard_.now());
    replica_.noteActive();
  }
  if (auto why = replica_.lost(append.reign_)) return std::move(*why);
  if (!needsCommit && replica_.log_->durableEnd() < append.end_) return replica_.storageError();
  if (isLate)
    return failure(Error::requestTimedOut, "{}: written, but not replicated within the request's timeout",
                   replica_.name_);
  const size_t inSync = replica_.followers().inSync().size();
  if (needsCommit && !append.batch.empty() && inSync < replica_.inSyncNeeded()) {
    return failure(Error::notEnoughReplicasAfterAppend, "{}: written, but only {} left in sync", replica_.name_,
                   counted(inSync, "replica was", "replicas were"));
  }
  return Produced{append.result->baseOffset, append.result->logAppendTime, replica_.logStart()};
}

}  // namespace mq::replica
