#include "share/share_partition.h"

#include <algorithm>

#include "base/check.h"
#include "replica/partitions.h"

namespace mq::share {
namespace {
constexpr uint64_t kReadBytesMax = 4_MiB;  // keeps the turn short

// Returns whether the member has the first batch, which is then left out of `walked`.
bool omitCachedBatch(const Look& look, const TopicIdPartition& id, Walked& walked) {
  if (look.cached == nullptr) return false;
  const auto cached = look.cached->find(id);
  if (cached == look.cached->end() || cached->second != walked.firstBatch) return false;
  walked.position += walked.firstBatchBytes;
  walked.length -= walked.firstBatchBytes;
  walked.hasLz4 &= walked.length > 0;
  return true;
}

}  // namespace

Rules SharePartition::rules() const {
  Rules rules = group_->rules();
  // A letter that fails stays where it is. A letter about it would start an endless loop.
  const replica::Partition* replica = rules.hasDeadLetters ? environment_.partitions().find(id_) : nullptr;
  if (replica != nullptr && replica->name().topic == group_->settings.deadLetterTopic) rules.hasDeadLetters = false;
  return rules;
}

replica::Isolation SharePartition::isolation() const {
  const bool isCommitted = group_->settings.isolation == config::ShareIsolation::readCommitted;
  return isCommitted ? replica::Isolation::readCommitted : replica::Isolation::readUncommitted;
}

Offset SharePartition::readableEnd(const replica::Partition& replica) const {
  return isolation() == replica::Isolation::readCommitted ? replica.lastStableOffset() : replica.highWatermark();
}

std::optional<Offset> SharePartition::offer(const replica::Partition& replica, Suspects suspects) const {
  const std::optional<Offset> next = states_->nextOffer(group_->rules(), suspects);
  return next && *next < readableEnd(replica) ? next : std::nullopt;
}

Result<replica::Partition*> SharePartition::findReplica() const {
  if (commons_.isStopped || isRemoved_) return Error::notLeaderOrFollower;
  replica::Partition* replica = environment_.partitions().find(id_);
  if (replica == nullptr) return environment_.partitions().whyMissing(id_).error;
  if (const Result<void> leads = replica->admitsAppend(replica::Acks::leader); !leads) return leads.errorCode();
  return replica;
}

Result<replica::Partition*> SharePartition::catchUp() {
  Result<replica::Partition*> replica = findReplica();
  const LeaderEpoch epoch = replica ? (*replica)->leaderEpoch() : kNoLeaderEpoch;
  if (std::exchange(leaderEpoch_, epoch) != epoch) {
    if (replica && states_)
      keepLeading(**replica);
    else
      drop(replica ? Error::notLeaderOrFollower : replica.errorCode());
  }
  if (!states_) return replica;
  const auto before = std::pair(states_->version().sequence, states_->deadline());
  states_->advance(rules(), environment_.shard.now());
  states_->followLogStart((*replica)->logStart(), epoch);
  if (before != std::pair(states_->version().sequence, states_->deadline())) changed();
  return replica;
}

void SharePartition::reviewSoon() {
  if (std::exchange(isReviewDue_, true)) return;
  commons_.tasks.add(kj::evalLater([self = shared_from_this()] { self->review(); }));
}

void SharePartition::review() {
  if (isRemoved_) return;
  if (catchUp() && states_) changed();
  isReviewDue_ = false;
  std::erase_if(subscriptions_, [&](Subscription* each) {
    if (each->isFetched || (states_ && states_->holds(each->member.fetch.session))) return false;
    each->member.subscriptions.erase(id_);
    return true;
  });
  if (!subscriptions_.empty() || acknowledging_ > 0 || isArchiving_) return;
  if (states_ && (!states_->isStored() || states_->deadline())) return;  // a back-off is only in memory
  isRemoved_ = true;
  drop(Error::notLeaderOrFollower);
  commons_.remove(*this);
}

void SharePartition::changed() {
  countEvents();
  setTimer();
  requestCall();
  if (!isArchiving_ && std::ranges::any_of(states_->runs(), &Run::isArchiving)) commons_.tasks.add(archive());
  markMembersDue();
  wakeLongestWaiter();
  if (std::ranges::none_of(subscriptions_, &Subscription::isFetched)) reviewSoon();
}

void SharePartition::countEvents() {
  const std::vector<Event> events = states_->takeEvents();
  for (const Event& event : events) {
    const auto holder =
        std::ranges::find(subscriptions_, event.holder, [](Subscription* each) { return each->member.fetch.session; });
    std::string_view member;
    if (holder != subscriptions_.end()) {
      member = (*holder)->member.client->member;
      if (event.outcome == Outcome::accept) (*holder)->counts.accepted += sizeOf(event.offsets);
      if (event.outcome == Outcome::expiry) (*holder)->counts.expired += sizeOf(event.offsets);
    }
    group_->count(id_, event, member, environment_.shard);
  }
}

// A timer that is too early stays, so that a busy partition sets one in each lock duration.
void SharePartition::setTimer() {
  const std::optional<Instant> deadline = states_->deadline();
  if (!deadline && timerAt_ == Instant::max()) timer_ = nullptr;
  if (!deadline || timerAt_ <= *deadline) return;
  timerAt_ = *deadline;
  auto expire = [this] {
    timerAt_ = Instant::max();
    reviewSoon();
  };
  timer_ = environment_.shard.after(*deadline - environment_.shard.now()).then(kj::mv(expire)).eagerlyEvaluate(nullptr);
}

void SharePartition::subscribe(Member& member) {
  const auto [at, isNew] = member.subscriptions.try_emplace(id_, Subscription{member, *this});
  Subscription& subscription = at->second;
  if (isNew) subscriptions_.push_back(&subscription);
  if (std::exchange(subscription.isFetched, true)) return;
  subscription.neededCall = call_.number + 1;
  subscription.refusal = Error::none;
  subscription.lastAcquired = environment_.shard.now();
  member.tell(subscription, News::urgent);
  // The first start must not depend on when the partition gets its turn.
  if (catchUp()) requestCall(subscription.neededCall);
}

void SharePartition::forget(Subscription& subscription) {
  subscription.isFetched = false;
  subscription.member.setIdle(subscription);
  reviewSoon();
}

void SharePartition::endSession(Subscription& subscription) {
  forget(subscription);
  if (catchUp() && states_) {
    states_->endSession(subscription.member.fetch.session, rules(), environment_.shard.now());
    MQ_CHECK(!states_->holds(subscription.member.fetch.session), group_->name, id_.partition);
    changed();
  }
  std::erase(subscriptions_, &subscription);
}

bool SharePartition::hasNewsFor(const Subscription& subscription) const {
  if (subscription.news != News::possible) return subscription.news == News::urgent;
  const Result<replica::Partition*> replica = findReplica();
  return replica && confirmedCall_ >= subscription.neededCall && offer(**replica);
}

void SharePartition::wakeLongestWaiter() {
  for (;;) {
    Subscription* longest = nullptr;
    Instant longestSince = Instant::max();
    for (Subscription* each : subscriptions_) {
      if (each->isFetched && each->member.wokenFor == id_) return;  // that one has the first turn
      if (each->news == News::none || confirmedCall_ < each->neededCall) continue;
      if (const std::optional<Instant> since = each->member.inbox->waitingSince(); since && *since < longestSince) {
        longest = each;
        longestSince = *since;
      }
    }
    if (longest == nullptr || !hasNewsFor(*longest)) return;
    if (longest->member.wake()) longest->member.wokenFor = id_;  // else another shard was quicker
  }
}

void SharePartition::markMembersDue() {
  for (Subscription* each : subscriptions_) each->member.tell(*each, News::possible);
}

void SharePartition::tellPending() {
  for (Subscription* each : subscriptions_)
    if (std::exchange(each->isPending, false)) each->member.tell(*each, News::urgent);
}

void SharePartition::look(Subscription& subscription, Looked& looked) {
  const Result<replica::Partition*> replica = catchUp();
  subscription.news = News::none;
  Error error = replica ? std::exchange(subscription.refusal, Error::none) : replica.errorCode();
  if (error == Error::none) {
    if (confirmedCall_ < subscription.neededCall) {
      requestCall(subscription.neededCall);
      subscription.isPending = true;
      looked.isPending |= stateProblem_.empty();
    } else if (std::optional<Offset> from = offer(**replica)) {
      // If the member declines what there is, the partition stays due for its next fetch.
      const Suspects suspects = looked.rest.demand.suspects;
      if (suspects == Suspects::none) looked.hasLeftSuspects |= offer(**replica, Suspects::only).has_value();
      if (suspects != Suspects::inHalves) from = offer(**replica, suspects);
      if (from) error = acquire(**replica, *from, subscription, looked);
    } else {
      subscription.member.setIdle(subscription);
    }
  }
  if (error != Error::none) looked.deliveries.push_back({id_, error});
}

// The cost of a read grows with its size, so a fetch of a few records reads little.
uint32_t SharePartition::readSize(const Look& look) const {
  uint64_t bytes = look.bytesMax;
  if (look.onlyMeasures) return static_cast<uint32_t>(bytes);
  if (bytesPerRecord_ > 0) bytes = std::min(bytes, 2 * bytesPerRecord_ * static_cast<uint64_t>(look.demand.recordsMax));
  return static_cast<uint32_t>(std::clamp<uint64_t>(bytes, kUnusedBytesMax, kReadBytesMax));
}

Error SharePartition::acquire(replica::Partition& replica, Offset from, Subscription& subscription, Looked& looked) {
  Look& rest = looked.rest;
  replica::Fetched slice = replica.fetch({.from = from,
                                          .bytesMax = readSize(rest),
                                          .firstBatchWhole = true,
                                          .isolation = isolation(),
                                          .disk = storage::Disk::avoid,
                                          .isCounted = false,
                                          .readAheadBytes = storage::kReadAheadBytesMax / 16});
  if (slice.isPending()) {
    looked.isPending = true;
    looked.notReady.push_back(id_);
  }
  // The client names no offset, so it can only ask again.
  if (slice.error == Error::offsetOutOfRange || slice.error == Error::offsetNotAvailable) return Error::none;
  if (slice.length == 0) return slice.error;
  looked.availableBytes += slice.hasMore ? rest.bytesMax : slice.length;
  if (rest.onlyMeasures) {
    looked.measured.push_back({.id = replica.id(),
                               .file = std::move(slice.file),
                               .position = slice.position,
                               .length = slice.length,
                               .compression = slice.compression});
    return Error::none;
  }

  rest.demand.sessions = static_cast<size_t>(std::ranges::count_if(subscriptions_, &Subscription::isFetched));
  Acquisition acquisition(*states_, rules(), rest.demand);
  const config::TopicSettings& settings = replica.settings();
  if (from < states_->end()) verified_ = {};
  Walked walked =
      walkSlice(slice, {rest.bytesMax, rest.demand.isFirst, settings.cleanup.compacts}, acquisition, verified_);
  if (walked.scannedBytes == 0) {
    if (walked.status) return Error::none;  // the response has no room for the batch
    environment_.shard.log().error("read-failed", "{} at offset {}: {}", replica.name(), from,
                                   walked.status.failure().message);
    replica.suspect(from);
    return replica.replicas().size() > 1 ? Error::kafkaStorageError : walked.status.errorCode();
  }
  looked.scannedBytes += walked.scannedBytes;
  bytesPerRecord_ = walked.scannedBytes / static_cast<uint64_t>(walked.scannedOffsets) + 1;

  const Instant now = environment_.shard.now();
  std::vector<Acquired> acquired = acquisition.commit(rest.fetch.session, now);
  // Suspects wait for a response of their own.
  if (states_->nextOffer(rules(), rest.demand.suspects) == from) return Error::none;
  subscription.member.setIdle(subscription);  // changed() makes it due again, after the others
  changed();
  if (acquired.empty()) {
    looked.isPending |= offer(replica, rest.demand.suspects).has_value();
    return Error::none;
  }

  // A client finishes an acquired offset that comes without its batch.
  MQ_CHECK(walked.length > 0 && acquired.back().offsets.end <= slice.highWatermark, replica.name(), from);
  const bool omitsCachedBatch = omitCachedBatch(rest, id_, walked);
  int64_t records = 0;
  for (const Acquired& each : acquired) records += sizeOf(each.offsets);
  subscription.counts.acquired += records;
  subscription.lastAcquired = now;
  group_->history.counters.acquired.add(static_cast<uint64_t>(records));
  group_->history.counters.sentBytes.add(walked.length);
  replica.countBytesOut(walked.length);
  rest.demand.recordsMax = acquisition.hasSuspects() ? 0 : rest.demand.recordsMax - records;
  rest.demand.isFirst = false;
  rest.bytesMax -= std::min<uint64_t>(rest.bytesMax, walked.length);
  looked.deliveries.push_back({.id = id_,
                               .acquired = std::move(acquired),
                               .file = std::move(slice.file),
                               .position = walked.position,
                               .length = walked.length,
                               .hasLz4 = walked.hasLz4,
                               .compression = settings.compression,
                               .omitsCachedBatch = omitsCachedBatch,
                               .hasSuspects = acquisition.hasSuspects()});
  return Error::none;
}

Co<Result<void>> SharePartition::acknowledge(SessionId holder, std::vector<Acknowledgement> list) {
  const auto self = shared_from_this();
  ++acknowledging_;
  auto late = environment_.shard.after(environment_.storeTimeout()).then([]() -> Result<void> {
    return Failure(Error::requestTimedOut,
                   "The group's coordinator did not store the acknowledgement within offsets.commit.timeout.ms.");
  });
  Result<void> result = co_await applyAndStore(holder, std::move(list)).exclusiveJoin(kj::mv(late));
  --acknowledging_;
  if (subscriptions_.empty()) reviewSoon();
  co_return result;
}

Co<Result<void>> SharePartition::applyAndStore(SessionId holder, std::vector<Acknowledgement> list) {
  if (const auto replica = catchUp(); !replica) co_return replica.failure();
  for (const uint64_t drops = drops_; confirmedCall_ == 0;) {
    requestCall(1);
    co_await whenAnswered();
    if (drops != drops_) co_return dropReason_;
  }
  const Result<void> applied = states_->acknowledge(holder, list, rules(), environment_.shard.now());
  changed();
  const auto renews = [](const Acknowledgement& each) { return each.type == Outcome::renew; };
  if (!applied || std::ranges::all_of(list, renews)) co_return applied;
  // A repeated acknowledgement changes nothing, but the first one may not be stored yet.
  co_return co_await whenStored();
}

void SharePartition::retract(SessionId holder, std::span<const Acquired> unsent) {
  if (!states_) return;
  states_->retract(holder, unsent);
  changed();
}

std::optional<PartitionView> SharePartition::view(size_t runsMax) const {
  const Result<replica::Partition*> replica = findReplica();
  if (!replica) return std::nullopt;
  const Instant now = environment_.shard.now();
  PartitionView view{.id = id_,
                     .highWatermark = (*replica)->highWatermark(),
                     .readableEnd = readableEnd(**replica),
                     .stateProblem = stateProblem_,
                     .deadLetterProblem = deadLetterProblem_ ? *deadLetterProblem_ : ""};
  std::map<SessionId, size_t> places;
  for (const Subscription* each : subscriptions_) {
    const Member& member = each->member;
    places[member.fetch.session] = view.sessions.size();
    view.sessions.push_back({.client = *member.client,
                             .counts = each->counts,
                             .isWaiting = member.inbox->waitingSince().has_value(),
                             .sinceFetch = now - member.inbox->lastLook(),
                             .sinceAcquired = now - each->lastAcquired});
  }
  if (!states_) return view;
  view.start = states_->start();
  view.lag = std::max<int64_t>(view.highWatermark - states_->end() + states_->unfinished(), 0);
  view.open = states_->open();
  view.unstored = view.open - states_->unfinished();
  for (const Run& run : states_->runs()) {
    OpenRecords records{run.offsets, run.state, run.deliveries};
    records.openFor = now - run.opened;
    if (run.due) records.dueIn = std::max<Duration>(*run.due - now, 0s);
    if (run.state == State::acquired) {
      SessionView& holder = view.sessions[places.at(run.holder)];
      holder.held += sizeOf(run.offsets);
      records.member = holder.client.member;
      records.heldFor = now - run.acquired;
    }
    if (view.records.size() < runsMax) view.records.push_back(std::move(records));
  }
  view.runsOmitted = states_->runs().size() - view.records.size();
  return view;
}

}  // namespace mq::share
