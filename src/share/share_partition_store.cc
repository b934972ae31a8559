// SharePartition: what it writes elsewhere, which is its state and its dead letters.
#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/escape.h"
#include "share/dead_letters.h"
#include "share/lineage.h"
#include "share/share_partition.h"

namespace mq::share {
namespace {

// A store that was sent before the load can still arrive. Its sequence must be lower than those that follow the load.
constexpr int64_t kSequenceGap = 1 << 24;
constexpr Offset kOpenEnd(INT64_MAX);
constexpr Duration kFitWithin = 30s, kFitPause = 200ms;
constexpr Duration kLetterPauseMin = 50ms, kLetterPauseMax = 2s;

std::string reasonOf(const Failure& why) {
  return why.message.empty() ? std::string(meaningOf(why.error)) : why.message;
}

int64_t timestampOf(const config::ShareOffsetReset& reset, WallMs now) {
  if (reset.to == config::ShareOffsetReset::To::latest) return storage::kLatestTimestamp;
  const bool isEarliest = reset.to == config::ShareOffsetReset::To::earliest || reset.durationMs >= now.value();
  return isEarliest ? storage::kEarliestTimestamp : now.value() - reset.durationMs;
}

// It stays true for as long as the leader epoch lasts.
Lineage lineageOf(const replica::Partition& leader) {
  Lineage lineage = {{leader.leaderEpoch(), kOpenEnd}};
  const auto add = [&](LeaderEpoch epoch, Offset end) {
    if (epoch != kNoLeaderEpoch && epoch < lineage.back().epoch) lineage.push_back({epoch, end});
  };
  Offset end = leader.logEnd();
  for (auto epochs = leader.localEpochs(); !epochs.empty(); epochs.pop_back())
    add(epochs.back().epoch, std::exchange(end, epochs.back().start));
  add(leader.tierHead()->lastEpoch, leader.tierHead()->end);
  return lineage;
}

// The offset below which the leader's log has the records that the state describes. After an unclean election, the
// later offsets belong to other records.
Co<Result<Offset>> findCommonEnd(replica::Partition& leader, LeaderEpoch epoch, const coordinator::ShareState& stored) {
  Lineage lineage = decodeLineage(stored.lineage);
  lineage.insert(lineage.begin(), storage::EpochBoundary{stored.batchEpoch, kOpenEnd});
  for (const storage::EpochBoundary& theirs : lineage) {
    const auto ours = co_await leader.findEpochEnd(theirs.epoch, epoch);
    if (!ours) co_return ours.failure();
    if (leader.isStopped()) co_return Error::notLeaderOrFollower;
    if (ours->end < Offset(0)) co_return leader.logEnd();  // the log is empty
    // A node of an older version stores no lineage.
    if (ours->epoch == theirs.epoch || stored.lineage.empty())
      co_return std::max(std::min(ours->end, theirs.end), leader.logStart());
  }
  co_return leader.logStart();
}

std::vector<Run> archivingRuns(const RecordStates& states, const std::set<Offset>& except) {
  std::vector<Run> runs;
  for (Run rest : states.runs()) {
    if (!rest.isArchiving()) continue;
    for (auto at = except.lower_bound(rest.offsets.first); at != except.end() && *at < rest.offsets.end; ++at) {
      if (*at > rest.offsets.first) runs.emplace_back(rest).offsets.end = *at;
      rest.offsets.first = *at + 1;
    }
    if (sizeOf(rest.offsets) > 0) runs.push_back(rest);
  }
  return runs;
}

// A timeout or an exception becomes a failure.
template <class T>
kj::Promise<Result<T>> resultWithin(Shard& shard, Duration limit, Co<Result<T>> work) {
  return shard.within<Result<T>>(limit, kj::mv(work)).catch_([](kj::Exception&& reason) {
    return Result<T>(Failure(Error::kafkaStorageError, describe(reason)));
  });
}

}  // namespace

bool SharePartition::needsCall() const {
  return !isAdopting_ && (confirmedCall_ < neededCall_ || (states_ && !states_->isStored()));
}

void SharePartition::requestCall(uint64_t needed) {
  neededCall_ = std::max(neededCall_, needed);
  if (needsCall() && !std::exchange(isCalling_, true)) commons_.calls.enqueue(shared_from_this());
}

std::optional<coordinator::ShareStateCall> SharePartition::beginCall() {
  isCalling_ = needsCall();
  if (!isCalling_) return std::nullopt;
  call_ = {.number = call_.number + 1, .drops = drops_, .began = environment_.shard.now(), .epoch = leaderEpoch_};
  coordinator::ShareStateCall call{.group = group_->name, .partition = id_};
  if (states_ && !states_->isStored() && loadedEpoch_ == leaderEpoch_) {
    call_.stores = states_->version();
    call.kind = coordinator::ShareStateCall::Kind::store;
    call.state = states_->toStore();
    call.state.generation = generation_;
    call.state.lineage = lineage_;
  }
  call.state.leaderEpoch = leaderEpoch_;
  return call;
}

bool SharePartition::endCall(Result<coordinator::ShareStateResult> result) {
  isCalling_ = false;
  KJ_DEFER(requestCall());
  if (call_.drops != drops_) return true;
  switch (result ? result->error : Error::coordinatorNotAvailable) {
    case Error::none: break;
    case Error::fencedStateEpoch: drop(Error::notLeaderOrFollower); return true;
    case Error::fencedLeaderEpoch:
    case Error::unknownTopicOrPartition:
      drop(result->error == Error::fencedLeaderEpoch ? Error::notLeaderOrFollower : result->error);
      for (Subscription* each : subscriptions_) each->refusal = dropReason_;
      return true;
    default: noteProblem(result ? Failure(result->error) : result.failure()); return false;
  }
  if (call_.stores) {
    states_->setStored(*call_.stores);
    group_->history.counters.storeTime.observe(environment_.shard.now() - call_.began);
    confirm(call_.number);
  } else if (states_ && isOwnState(result->state)) {
    loadedEpoch_ = call_.epoch;
    confirm(call_.number);
  } else {
    if (states_) drop(Error::notLeaderOrFollower);
    commons_.tasks.add(adopt(std::move(result->state)));
  }
  return true;
}

// A move of a follower raises the leader epoch too. The locks and back-offs stay, but nothing is acquired or stored
// until a load has shown that no other leader changed the state in between.
void SharePartition::keepLeading(const replica::Partition& replica) {
  lineage_ = encodeLineage(lineageOf(replica));
  const uint64_t load = call_.number + 1;
  for (Subscription* each : subscriptions_) each->neededCall = load;
  requestCall(load);
}

// For the result of a load. A lineage begins with the epoch of the leader that stored it.
bool SharePartition::isOwnState(const coordinator::ShareState& stored) const {
  if (stored.generation != generation_) return false;
  if (call_.epoch == loadedEpoch_) return true;
  const Lineage lineage = decodeLineage(stored.lineage);
  return !lineage.empty() && lineage.front().epoch <= loadedEpoch_;
}

void SharePartition::confirm(uint64_t call) {
  MQ_CHECK(states_ && call >= confirmedCall_, group_->name, id_.partition, call, confirmedCall_);
  confirmedCall_ = call;
  stateProblem_.clear();
  for (auto& waiting : awaitingAnswer_) waiting->fulfill();
  awaitingAnswer_.clear();
  tellPending();
  changed();
}

void SharePartition::noteProblem(const Failure& why) {
  group_->history.counters.storeFailures.add();
  std::erase_if(awaitingAnswer_, [](auto& waiting) { return !waiting->isWaiting(); });
  if (std::exchange(stateProblem_, reasonOf(why)).empty()) tellPending();
}

void SharePartition::drop(Error why) {
  states_.reset();
  ++drops_;
  dropReason_ = why;
  neededCall_ = confirmedCall_ = 0;
  isAdopting_ = false;
  stateProblem_.clear();
  for (auto& waiting : awaitingAnswer_) waiting->fulfill();
  awaitingAnswer_.clear();
  for (Subscription* each : subscriptions_) each->member.tell(*each, News::urgent);
  reviewSoon();
}

Co<void> SharePartition::adopt(coordinator::ShareState stored) {
  const auto self = shared_from_this();
  const uint64_t drops = drops_;
  isAdopting_ = true;
  generation_ = stored.generation;
  loadedEpoch_ = leaderEpoch_;
  stored.sequence += kSequenceGap;
  group_->show(environment_);
  for (Subscription* each : subscriptions_) each->refusal = Error::none;
  Result<RecordStates> states = co_await resultWithin(environment_.shard, kFitWithin, fitToLog(std::move(stored)));
  if (!states && drops == drops_) {
    noteProblem(states.failure());
    co_await environment_.shard.after(kFitPause);
  }
  if (drops != drops_) co_return;
  isAdopting_ = false;
  if (states) states_ = std::move(*states);
  // A first start is stored before any fetch depends on it.
  if (states_ && states_->isStored()) confirm(call_.number);
  requestCall();
}

Co<Result<RecordStates>> SharePartition::fitToLog(coordinator::ShareState stored) {
  const Result<replica::Partition*> found = findReplica();
  if (!found) co_return found.failure();
  const std::shared_ptr<replica::Partition> replica = (*found)->shared_from_this();
  const LeaderEpoch epoch = leaderEpoch_;
  if (replica->leaderEpoch() != epoch) co_return Error::notLeaderOrFollower;
  lineage_ = encodeLineage(lineageOf(*replica));
  group_->history.topics[id_.topic] = replica->name().topic;

  if (stored.batchEpoch == kNoLeaderEpoch) group_->history.beforeStart.erase(id_);  // after a reset
  const bool isFirstStart = stored.start < Offset(0);
  if (isFirstStart) {
    const int64_t timestamp = timestampOf(group_->settings.offsetReset, environment_.shard.wallNow());
    const OffsetRange log{replica->logStart(), readableEnd(*replica)};
    const Result<replica::FoundOffset> start = co_await replica->findOffset(timestamp, isolation(), epoch);
    if (!start) co_return start.failure();
    stored.start = start->offset < Offset(0) ? log.end : start->offset;
    if (stored.start > log.first) group_->history.beforeStart[id_] = {log.first, stored.start};
  }
  // A new start is tied to the present log, unless an operator has put it beyond the end.
  const bool isNewStart = stored.batchEpoch == kNoLeaderEpoch && stored.start <= replica->logEnd();
  if (isNewStart) stored.batchEpoch = epoch;

  Result<RecordStates> states = RecordStates::load(stored, environment_.shard.now());
  if (!states) co_return states;
  if (isFirstStart || isNewStart) {
    states->requireStore();
  } else if (stored.batchEpoch != kNoLeaderEpoch) {
    const Result<Offset> common = co_await findCommonEnd(*replica, epoch, stored);
    if (!common) co_return common.failure();
    if (*common < states->end()) {
      environment_.shard.log().warning("share-state-truncated",
                                       "{} has lost offsets {} to {}; share group {} will get the new records there",
                                       replica->name(), *common, states->end() - 1, quoteShort(group_->name));
      states->truncate(*common, epoch);
    }
  }
  co_return states;
}

kj::Promise<void> SharePartition::whenAnswered() {
  auto answered = kj::newPromiseAndFulfiller<void>();
  awaitingAnswer_.push_back(kj::mv(answered.fulfiller));
  return kj::mv(answered.promise);
}

Co<Result<void>> SharePartition::whenStored() {
  const uint64_t drops = drops_;
  for (const int64_t sequence = states_->version().sequence; states_->storedSequence() < sequence;) {
    co_await whenAnswered();
    if (drops != drops_) co_return dropReason_;
  }
  co_return Result<void>();
}

Co<void> SharePartition::archive() {
  const auto self = shared_from_this();
  isArchiving_ = true;
  // Letters that are too large do not hold up the others. They are tried again in turn when nothing else is left.
  std::set<Offset> tooLarge;
  Offset retried(-1);
  for (Duration pause = kLetterPauseMin; states_;) {
    std::vector<Run> runs = archivingRuns(*states_, tooLarge);
    if (runs.empty() && tooLarge.empty()) break;
    if (runs.empty()) {
      const auto next = tooLarge.upper_bound(retried);
      retried = tooLarge.extract(next == tooLarge.end() ? tooLarge.begin() : next).value();
      continue;
    }
    const Offset first = runs.front().offsets.first;
    const Result<void> written = co_await archiveSome(std::move(runs));
    if (written) {
      if (tooLarge.empty()) deadLetterProblem_.reset();
      pause = kLetterPauseMin;
      continue;
    }
    if (written.errorCode() == Error::messageTooLarge) tooLarge.insert(first);
    deadLetterProblem_ = std::make_unique<std::string>(reasonOf(written.failure()));
    group_->history.counters.deadLetterFailures.add();
    if (pause < kLetterPauseMax && pause * 2 >= kLetterPauseMax) {
      environment_.shard.log().warning("dead-letter-failed", "share group {} cannot write dead letters to {}: {}",
                                       quoteShort(group_->name), group_->settings.deadLetterTopic, *deadLetterProblem_);
    }
    co_await environment_.shard.after(std::exchange(pause, std::min(pause * 2, kLetterPauseMax)));
    if (!states_) break;
    // The group may have been reset or deleted meanwhile.
    requestCall(call_.number + 1);
    co_await whenAnswered();
  }
  deadLetterProblem_.reset();
  isArchiving_ = false;
  reviewSoon();
}

// Succeeds also if the state was dropped, because the next load finds the records again.
Co<Result<void>> SharePartition::archiveSome(std::vector<Run> runs) {
  const uint64_t drops = drops_;
  const Result<void> stored = co_await whenStored();
  const auto slot = co_await commons_.letterWriters.take();
  const Result<replica::Partition*> replica = catchUp();
  if (!stored || drops != drops_) co_return Result<void>();
  if (rules().hasDeadLetters) {
    DeadLetters letters{group_->name, group_->settings.deadLetterTopic, group_->settings.deadLetterCopiesRecord, runs};
    auto writing = writeDeadLetters(environment_, (*replica)->shared_from_this(), std::move(letters));
    const Result<Offset> end = co_await resultWithin(environment_.shard, 3 * kAppendWithin, kj::mv(writing));
    if (drops != drops_) co_return Result<void>();
    if (!end) co_return end.failure();
    MQ_CHECK(*end > runs.front().offsets.first, *end, runs.front().offsets.first);
    std::erase_if(runs, [&](const Run& run) { return run.offsets.first >= *end; });
    runs.back().offsets.end = std::min(runs.back().offsets.end, *end);
    for (const Run& run : runs) group_->history.counters.deadLetters.add(static_cast<uint64_t>(sizeOf(run.offsets)));
  }
  states_->finishArchiving(runs);
  changed();
  co_return Result<void>();
}

}  // namespace mq::share
