#include "controller/active_controller.h"

#include <algorithm>
#include <tuple>

#include <fmt/ranges.h>

#include "base/check.h"
#include "controller/receipts.h"
#include "elections/returning_leaders.h"
#include "planner/cut_off_brokers.h"
#include "quorum/live_majority.h"
#include "quorum/quorum.h"

namespace mq::controller {

using metadata::Applied;
using metadata::Record;

namespace {

constexpr Duration kWatchEvery = 100ms;
constexpr Duration kExpireEvery = 1s;
constexpr Duration kReturnLeadersEvery = 500ms;
constexpr Duration kRatesSettleWithin = 30s;  // at a new leader, which counts from nothing
constexpr Duration kHandOverWithin = 1s;
constexpr Duration kReadyLeadersWaitFor = 3s;                   // for the others of their decision
constexpr Duration kLeadersReadyWithin = 8s;                    // by then a silent leader or successor is fenced
static_assert(kLeadersReadyWithin <= elections::kPreparedFor);  // and so below Successors::kExpectedFor

// A decision's response as an answer: what was refused as a whole is a failure.
template <class T>
Result<Answered> answerWith(int64_t offset, Result<T> result) {
  if (!result) return result.failure();
  if constexpr (std::is_void_v<T>)
    return Answered{offset, std::monostate()};
  else
    return Answered{offset, std::move(*result)};
}
template <class T>
Result<Answered> answerWith(int64_t offset, T response) {
  return Answered{offset, std::move(response)};
}

}  // namespace

ActiveController::ActiveController(Shard& shard, const ControllerOptions& options, LocalReplica& local,
                                   const quorum::VoterWatch& voters, Peers* peers)
    : shard_(shard),
      options_(options),
      settings_(options.config.settings()),
      local_(local),
      voters_(voters),
      peers_(peers),
      planner_({options.node, options.config, options.producerIdBlock}),
      sessions_(options.node, peers, std::chrono::milliseconds(settings_.brokerSessionTimeoutMs)),
      balancer_(shard, planner_, local.image(), peers),
      members_(shard, *this),
      tasks_(shard.log(), "controller") {}

// --- the term of office

void ActiveController::followed(NodeId leader) {
  predecessor_ = leader;
  predecessorHeardAt_ = shard_.now();
}

void ActiveController::leads(int64_t term) {
  leadsIn_ = term;
  // Not from within the driver.
  tasks_.add(kj::evalLater([this, term] {
    if (leadsIn_ == term) beginLeading(term);
  }));
}

void ActiveController::beginLeading(int64_t term) {
  decided_ = local_.image();
  queue_.clear();
  isLeading_ = true;
  sessions_.begin(*local_.image(), shard_.now());
  sessions_.wasSilent(std::exchange(predecessor_, kNoNode), shard_.now() - predecessorHeardAt_, timeoutFactor());
  if (local_.image()->clusterId().isZero()) {
    Uuid cluster = options_.clusterId;
    if (cluster.isZero())
      cluster = Uuid::parse(options_.config.settings().clusterId).value_or(planner::newId(shard_.random()));
    tasks_.add(propose(planner_.bootstrap(cluster, *local_.image())).ignoreResult());
    shard_.log().info("cluster-created", "new cluster {} with voters {}", cluster,
                      raft::show(local_.core().membership()));
  }
  isFirstEntryDue_ = true;
  takeOffice(local_.driver()->lastSpace());
  if (peers_) shard_.log().info("controller-leads", "node {} is the active controller in term {}", options_.node, term);
  tasks_.add(watch(term));
  if (peers_) tasks_.add(moveLeaders(term));
  if (peers_) tasks_.add(moveReplicas(term));
  if (peers_) tasks_.add(relieveCutOffLeaders(term));
  local_.wake();
}

// On a full disk, commit() tries again before each decision.
void ActiveController::takeOffice(planner::Space space) {
  if (!isFirstEntryDue_ || space == planner::Space::none || decided_->clusterId().isZero()) return;
  std::vector<Record> records = planner_.takeOffice(*decided_);
  isFirstEntryDue_ = false;
  if (records.empty()) return;
  // Level 0 has recorded no node's settings. Without ours, the first other node would set the cluster's defaults alone.
  if (peers_) {
    auto recorded = planner_.recordSettings({*decided_, shard_.random()}, local_.ownSettings());
    std::ranges::move(recorded.records, std::back_inserter(records));
  }
  const int64_t before = decided_->offset();
  const int16_t level = decided_->level(metadata::kClusterVersion);
  tasks_.add(propose(std::move(records)).ignoreResult());
  isFirstEntryDue_ = decided_->offset() == before;
  if (const int16_t raised = decided_->level(metadata::kClusterVersion); raised != level)
    shard_.log().info("level-raised", "{} is raised from {} to {}", metadata::kClusterVersion, level, raised);
}

void ActiveController::follows() {
  leadsIn_ = 0;
  isLeading_ = false;
  decided_ = local_.image();
  queue_.clear();
  for (auto& [offset, waiting] : std::exchange(undecided_, {})) waiting->fulfill(false);
  local_.wake();
}

Co<void> ActiveController::handOver() {
  const auto best = voters_.successor(local_.core(), shard_.now());
  Instant end = shard_.now() + kHandOverWithin;
  // After the only voter has stopped, nobody can tell the observers its last decisions.
  const auto isBehind = [this, decided = local_.core().commitIndex()](const auto& member) {
    const raft::Progress* progress = local_.core().progressOf(member.replica.id);
    return progress != nullptr && progress->commitTold < decided && peers_->directoryOf(member.replica.id);
  };
  while (!best && shard_.now() < end && std::ranges::any_of(local_.core().membership().members, isBehind))
    co_await shard_.after(5ms);
  if (!best || !local_.driver()->transfer(best->id)) co_return;
  while (isLeading_ && shard_.now() < end) co_await local_.changed().exclusiveJoin(shard_.after(end - shard_.now()));
}

void ActiveController::fail(const kj::Exception& reason) {
  isLeading_ = false;
  for (auto& [offset, waiting] : undecided_) waiting->reject(kj::Exception(reason));
  undecided_.clear();
}

kj::Promise<void> ActiveController::whenAnswered() {
  if (performing_->count == 0) return kj::READY_NOW;
  auto idle = kj::newPromiseAndFulfiller<void>();
  performing_->idle = kj::mv(idle.fulfiller);
  return kj::mv(idle.promise);
}

Co<void> ActiveController::whenRetired() {
  while (performing_->count > 0 || leadsIn_ != 0) co_await shard_.after(kRetryEvery);
  co_await shard_.after(2 * kWatchEvery);  // watch() ends
}

// --- decisions

Result<void> ActiveController::mayDecide(SignedTicket ticket) const {
  if (isLeading_ && (ticket.isEmpty() || ticket.term == leadsIn_)) return {};
  return failure(Error::notController, "node {} is not the active controller", options_.node);
}

template <class Decide>
kj::Promise<Result<Answered>> ActiveController::decide(Decide decision, SignedTicket ticket, Leaders leaders) {
  auto withAnswer = [decision = std::move(decision)](planner::Now now) -> planner::Plan<Result<Answered>> {
    auto made = decision(now);
    const int64_t offset = made.records.empty() ? now.image.offset() : now.index;
    return {answerWith(offset, std::move(made.response)), std::move(made.records)};
  };
  if (leaders == Leaders::replace || peers_ == nullptr) return commit(std::move(withAnswer), ticket);
  return commitWhenPrepared(std::move(withAnswer), ticket, leaders == Leaders::handOver ? kLeadersReadyWithin : 0s);
}

// The decision is taken anew after each attempt, because the cluster may have changed. Once `patience` is over, it is
// taken without the partitions that are not prepared.
Co<Result<Answered>> ActiveController::commitWhenPrepared(Decision decision, SignedTicket ticket, Duration patience) {
  std::set<elections::HandOver> prepared;
  std::optional<Instant> askedAt;
  const auto isReady = [&](const auto& leader) {
    return std::ranges::all_of(leader.second, [&](const elections::HandOver& each) { return prepared.contains(each); });
  };
  for (const Instant began = shard_.now();;) {
    const Instant end = began + (prepared.empty() ? patience : std::min(patience, kReadyLeadersWaitFor));
    const bool isLast = local_.isStopping() || (askedAt && shard_.now() >= end);
    std::map<NodeId, std::vector<elections::HandOver>> wanted;
    const Decision ifPrepared = [&](planner::Now now) {
      if (askedAt && shard_.now() >= *askedAt + elections::kPreparedFor) prepared.clear();
      if (isLast) now.prepared = &prepared;
      auto made = decision(now);
      wanted = elections::handOversOf(now.image, made.records);
      if (!std::ranges::all_of(wanted, isReady)) made.records.clear();
      return made;
    };
    if (auto allowed = mayDecide(ticket); !allowed) co_return allowed.failure();
    Result<Answered> answer = co_await commit(ifPrepared, ticket);
    if (!answer || std::ranges::all_of(wanted, isReady)) co_return answer;
    MQ_CHECK(!isLast, wanted.size());
    if (askedAt) co_await shard_.after(kRetryEvery);
    askedAt = shard_.now();
    prepared.clear();
    std::vector<kj::Promise<std::vector<elections::HandOver>>> asked;
    asked.reserve(wanted.size());
    for (const auto& [leader, handOvers] : wanted) asked.push_back(peers_->prepareHandOvers(leader, handOvers));
    for (auto& call : asked) {
      const std::vector<elections::HandOver> ready = co_await call;
      prepared.insert(ready.begin(), ready.end());
    }
  }
}

Co<Result<Answered>> ActiveController::commit(Decision decision, SignedTicket ticket) {
  kj::Own<Slots::Slot> turn;
  if (pacer_.mustWait()) {
    turn = co_await pacer_.wait(shard_);
    if (auto allowed = mayDecide(ticket); !allowed) co_return allowed.failure();
  }
  // The disk was full a moment ago; it may not be any more.
  planner::Space space = local_.driver()->lastSpace();
  if (space != planner::Space::plenty) space = co_await local_.driver()->space();
  if (auto allowed = mayDecide(ticket); !allowed) co_return allowed.failure();
  turn = nullptr;  // the next decision runs in a later event
  takeOffice(space);
  const Instant began = shard_.now();
  auto made = decision(planner::Now{.image = *decided_,
                                    .random = shard_.random(),
                                    .space = space,
                                    .logs = &sessions_.logs(),
                                    .vitals = &sessions_.vitals(),
                                    .wall = shard_.wallNow()});
  pacer_.addWork(shard_.now() - began);
  if (!made.records.empty()) {
    if (!ticket.isEmpty()) addReceipt(made.records.front(), ticket, made.response, *peers_);
    planner::addAuthor(made.records.front(), ticket.author);
    const Result<raft::Position> done = co_await propose(std::move(made.records));
    if (done.errorCode() == Error::kafkaStorageError && !local_.isStopping()) {
      auto refusal = decision(planner::Now{*local_.image(), shard_.random(), planner::Space::none});
      if (refusal.records.empty()) co_return std::move(refusal.response);
    }
    if (auto& reason = local_.core().stopReason()) throw broken(kj::Exception::Type::FAILED, "{}", *reason);
    if (!done) co_return done.failure();
  } else if (!co_await committedUpTo(decided_->offset())) {
    co_return failure(Error::notController, "node {} is no longer the active controller", options_.node);
  }
  co_await local_.isPublishedWithin(kShardsWithin);
  co_return std::move(made.response);
}

quorum::RaftDriver* ActiveController::activeDriver() {
  return isLeading_ && local_.core().log().lastIndex() == decided_->offset() ? local_.driver() : nullptr;
}

kj::Promise<Result<raft::Position>> ActiveController::propose(std::vector<Record> records) {
  int64_t before = local_.core().log().lastIndex();
  if (before != decided_->offset())
    return Result<raft::Position>(
        failure(Error::notController, "node {} is no longer the active controller", options_.node));
  auto promise = local_.driver()->propose(metadata::encodeRecords(records));
  if (local_.core().log().lastIndex() > before) note(records, {before + 1, local_.core().term()});
  return promise;
}

void ActiveController::note(const std::vector<Record>& records, raft::Position position) {
  const Instant began = shard_.now();
  Applied applied = metadata::apply(decided_, records, position.index, position.term);
  pacer_.addWork(shard_.now() - began);
  decided_ = applied.image;
  queue_.push_back({position, std::move(applied)});
}

// False: leadership was lost before.
kj::Promise<bool> ActiveController::committedUpTo(int64_t offset) {
  if (local_.image()->offset() >= offset) return true;
  auto paf = kj::newPromiseAndFulfiller<bool>();
  undecided_.emplace(offset, kj::mv(paf.fulfiller));
  return kj::mv(paf.promise);
}

std::optional<Applied> ActiveController::takeDecided(const raft::Entry& entry) {
  if (queue_.empty() || queue_.front().position != raft::Position{entry.index, entry.term}) return std::nullopt;
  Applied applied = std::move(queue_.front().applied);
  queue_.pop_front();
  return applied;
}

void ActiveController::wakeCommitted() {
  balancer_.observe();
  const int64_t offset = local_.image()->offset();
  for (auto at = undecided_.begin(); at != undecided_.end() && at->first <= offset; at = undecided_.erase(at))
    at->second->fulfill(true);
}

// --- duties

Co<void> ActiveController::watch(int64_t term) {
  Instant expireAt = shard_.now();
  while (leadsIn_ == term && !local_.isStopping()) {
    co_await fenceGone();
    const Duration silenceMax = std::max<Duration>(settings_.brokerSessionTimeoutMs * 1ms, quorum::kLiveWithin);
    members_.dismissSilent(shard_.now() - silenceMax * timeoutFactor());
    if (sessions_.reviewLogs(*decided_, shard_.now(), timeoutFactor())) reviewedAt_ = -1;
    if (isLeading_ && std::exchange(reviewedAt_, decided_->offset()) != decided_->offset()) {
      std::ignore = co_await decide([&](planner::Now now) { return planner_.electUnclean(now); });
      std::ignore = co_await decide([&](planner::Now now) { return planner_.forgetSettings(now); });
    }
    if (isLeading_ && shard_.now() >= expireAt) {
      co_await expire();
      expireAt = shard_.now() + kExpireEvery;
    }
    const Instant due = shard_.now() + kWatchEvery;
    co_await shard_.after(kWatchEvery);
    sessions_.excuse(shard_.now() - due, shard_.now());
  }
}

// A broker must look cut off at two checks in a row, because a restart looks the same for a while.
Co<void> ActiveController::relieveCutOffLeaders(int64_t term) {
  std::set<NodeId> suspects;
  for (int64_t checkedAt = -1;;) {
    co_await shard_.after(std::clamp<Duration>(settings_.replicaLagMaxMs / 3 * 1ms, 1s, 10s));
    if (leadsIn_ != term || local_.isStopping()) co_return;
    if (!isLeading_ || (std::exchange(checkedAt, decided_->offset()) == decided_->offset() && suspects.empty()))
      continue;
    std::set<NodeId> lasting = std::exchange(suspects, planner::cutOffBrokers(*decided_));
    std::erase_if(lasting, [&](NodeId node) { return !suspects.contains(node); });
    if (lasting.empty()) continue;
    std::ignore = co_await decide([&](planner::Now now) -> planner::Plan<std::monostate> {
      if (now.space == planner::Space::none) return {};
      auto records = planner::withoutCutOffLeaders(
          now, elections::Elections(now.image, planner_.effective(now.image).settings()), lasting);
      if (!records.empty())
        shard_.log().warning(
            "leader-cut-off",
            "broker {} is out of sync with most brokers, so eligible replicas take over its partitions",
            fmt::join(lasting, ", "));
      return {{}, std::move(records)};
    });
  }
}

// Ends the keeping of what was deleted a window ago. A brief step of the clock must not do that.
Co<void> ActiveController::expire() {
  const WallMs wall = steadyWall_.now();
  if (!decided_->allHidden().empty() || !decided_->formerRetentions().empty()) {
    std::ignore = co_await decide([&](planner::Now now) {
      now.wall = wall;
      return planner_.expireHidden(now);
    });
  }
  if (isLeading_ && !decided_->keptTopics().empty()) {
    std::ignore = co_await decide([&](planner::Now now) {
      now.wall = wall;
      return planner_.expireKeptTopics(now);
    });
  }
}

// Apart from watch(), because fencing must not wait for a hand-over.
Co<void> ActiveController::moveLeaders(int64_t term) {
  const bool keepsInterval = options_.config.isSet("leader.imbalance.check.interval.seconds");
  elections::ReturningLeaders returning;
  // After a start of the whole cluster, clients reconnect and catch up before their leaders move again.
  constexpr Duration kFirstReturnAfter = 10s;
  const Instant returnsFrom = shard_.now() + kFirstReturnAfter;
  Instant balanceAt = shard_.now() + balanceEvery(), observeAt = shard_.now(), ratesSettledAt = shard_.now();
  int64_t drainedAt = -1;
  while (leadsIn_ == term && !local_.isStopping()) {
    // Who is drained by now, or was and leads again since nobody else could.
    if (std::exchange(drainedAt, decided_->offset()) != decided_->offset() && planner_.hasDrained(*decided_)) {
      auto drain = [&](planner::Now now) {
        if (now.prepared != nullptr) drainedAt = -1;  // it may leave some partitions out
        return planner_.drain(now);
      };
      const auto drained = co_await decide(drain, {}, Leaders::handOverReady);
      if (!drained) drainedAt = -1;
    }
    if (settings_.leaderRebalance && shard_.now() >= std::max(balanceAt, ratesSettledAt)) {
      balanceAt = shard_.now() + balanceEvery();
      auto balance = [&](planner::Now now) {
        auto plan = planner_.balance(now, sessions_.loads(), keepsInterval);
        if (!plan.records.empty()) ratesSettledAt = shard_.now() + kRatesSettleWithin;
        return plan;
      };
      std::ignore = co_await decide(balance, {}, Leaders::handOver);
    }
    if (settings_.leaderRebalance && !keepsInterval && shard_.now() >= observeAt) {
      returning.observe(*decided_, shard_.now());
      const std::set<TopicIdPartition> due = returning.due(shard_.now());
      auto giveBack = [&](planner::Now now) { return planner_.returnLeaders(now, sessions_.loads(), due); };
      if (!due.empty() && shard_.now() >= std::max(returnsFrom, ratesSettledAt))
        std::ignore = co_await decide(giveBack, {}, Leaders::handOverReady);
      observeAt = shard_.now() + kReturnLeadersEvery;
    }
    co_await shard_.after(kWatchEvery);
  }
}

Co<void> ActiveController::moveReplicas(int64_t term) {
  const auto commit = [this](std::function<planner::Plan<std::monostate>(planner::Now)> decision) {
    return decide(std::move(decision)).then([](const Result<Answered>& answer) { return answer.has_value(); });
  };
  co_await balancer_.run({[this, term] { return leadsIn_ == term && isLeading_ && !local_.isStopping(); }, commit});
}

// The limit keeps an election and a session together below the 30 s for which clients wait by default.
int ActiveController::timeoutFactor() const { return std::min(shard_.timeoutFactor(), 3); }

Duration ActiveController::balanceEvery() const { return std::chrono::seconds(settings_.leaderImbalanceCheckSeconds); }

Co<void> ActiveController::fenceGone() {
  if (!isLeading_) co_return;
  const auto gone = sessions_.gone(*decided_, shard_.now(), timeoutFactor());
  for (const auto& [id, why] : gone) {
    if (decided_->broker(id)->stopping)
      shard_.log().info("broker-fenced", "broker {}: it has shut down", id);
    else
      shard_.log().warning("broker-fenced", "broker {}: {}", id, why.text);
  }
  if (!gone.empty()) std::ignore = co_await decide([&](planner::Now now) { return planner_.fence(now, gone); });
}

Co<void> ActiveController::returnVotes() {
  members_.forgetReturnedVotes();
  const auto due = isLeading_ ? voters_.dueForVote(local_.core(), *decided_, shard_.now()) : std::nullopt;
  if (due) co_await members_.returnVote(*due).exclusiveJoin(shard_.after(quorum::kLiveWithin));
}

// --- requests

struct ActiveController::Dispatch {
  using Answer = kj::Promise<Result<Answered>>;

  Answer operator()(const planner::CreateTopicsRequest& r) const { return plan(&planner::Planner::createTopics, r); }
  Answer operator()(const planner::DeleteTopicsRequest& r) const { return plan(&planner::Planner::deleteTopics, r); }
  Answer operator()(const planner::CreatePartitionsRequest& r) const {
    return plan(&planner::Planner::createPartitions, r);
  }
  Answer operator()(const planner::AlterConfigsRequest& r) const { return plan(&planner::Planner::alterConfigs, r); }
  Answer operator()(const planner::UpdateFeaturesRequest& r) const { return self.updateFeatures(r, ticket); }
  Answer operator()(const elections::NodeSettings& r) const { return plan(&planner::Planner::recordSettings, r); }
  Answer operator()(const planner::EnsureTopicsRequest& r) const { return plan(&planner::Planner::ensureTopics, r); }
  Answer operator()(const planner::AllocateProducerIdsRequest&) const {
    return self.decide([&planner = self.planner_](planner::Now now) { return planner.allocateProducerIds(now); },
                       ticket);
  }
  Answer operator()(const elections::BrokerRegistration& r) const {
    if (auto ok = self.sessions_.open(*self.decided_, r, self.shard_.now(), self.timeoutFactor()); !ok)
      return Result<Answered>(ok.failure());
    return plan(&planner::Planner::registerBroker, r);
  }
  Answer operator()(const elections::BrokerHeartbeat& r) const {
    self.sessions_.renew(*self.decided_, r, self.shard_.now());
    auto decision = [&office = self, &r](planner::Now now) {
      auto made = office.planner_.heartbeat(now, r);
      auto synced = office.unsynced_.heard(now.image, r, office.shard_.now());
      if (now.space != planner::Space::none) std::ranges::move(synced, std::back_inserter(made.records));
      return made;
    };
    return self.decide(decision, ticket);
  }
  Answer operator()(const planner::AlterPartitionsRequest& r) const {
    return plan(&planner::Planner::alterPartitions, r, Leaders::handOverReady);
  }
  Answer operator()(const planner::WithdrawReplicasRequest& r) const {
    return plan(&planner::Planner::withdrawReplicas, r);
  }
  Answer operator()(const planner::AlterSecurityRequest& r) const { return plan(&planner::Planner::alterSecurity, r); }
  Answer operator()(const planner::AlterTierRequest& r) const { return plan(&planner::Planner::alterTier, r); }
  Answer operator()(const planner::AlterHiddenRequest& r) const { return plan(&planner::Planner::alterHidden, r); }
  Answer operator()(const planner::RestoreRecordsRequest& r) const {
    return plan(&planner::Planner::restoreRecords, r);
  }
  Answer operator()(const planner::EraseRecordsRequest& r) const { return plan(&planner::Planner::eraseRecords, r); }
  Answer operator()(const planner::RestoreKeptTopicRequest& r) const {
    return plan(&planner::Planner::restoreKeptTopic, r);
  }
  Answer operator()(const planner::EraseKeptTopicsRequest& r) const {
    return plan(&planner::Planner::eraseKeptTopics, r);
  }
  Answer operator()(const planner::KeepCommitRequest& r) const { return plan(&planner::Planner::keepCommit, r); }
  Answer operator()(const planner::AlterLinkRequest& r) const { return plan(&planner::Planner::alterLink, r); }
  Answer operator()(const planner::RestoreFromStoreRequest& r) const {
    return plan(&planner::Planner::restoreFromStore, r);
  }
  Answer operator()(const planner::ElectLeadersRequest& r) const { return self.electLeaders(r, ticket); }
  Answer operator()(const planner::AlterReassignmentsRequest& r) const {
    auto decision = [&office = self, &r](planner::Now now) {
      auto made = office.planner_.alterReassignments(now, r);
      office.balancer_.noteRequest(made.response, r);
      return made;
    };
    return self.decide(decision, ticket, Leaders::handOver);
  }
  Answer operator()(const planner::UnregisterBrokerRequest& r) const {
    return plan(&planner::Planner::unregisterBroker, r);
  }
  Answer operator()(const quorum::ChangeVoterRequest& r) const { return self.changeVoter(r); }
  Answer operator()(const quorum::DescribeQuorumRequest&) const { return self.describeQuorum(); }
  Answer operator()(const balance::DescribeBalanceRequest&) const { return self.describeBalance(); }

  template <class Planned, class Asked>
  Answer plan(planner::Plan<Planned> (planner::Planner::*method)(planner::Now, const Asked&) const,
              const Asked& request, Leaders leaders = Leaders::replace) const {
    return self.decide(
        [&planner = self.planner_, method, &request](planner::Now now) { return (planner.*method)(now, request); },
        ticket, leaders);
  }

  ActiveController& self;
  SignedTicket ticket;
};

Co<Result<Answered>> ActiveController::perform(const Request& request, SignedTicket ticket) {
  local_.checkOpen();
  if (auto allowed = mayDecide(ticket); !allowed) co_return allowed.failure();
  const std::shared_ptr<Performing> performing = performing_;
  ++performing->count;
  KJ_DEFER(if (--performing->count == 0 && performing->idle) performing->idle->fulfill());
  co_return co_await std::visit(Dispatch{*this, ticket}, request);
}

Co<Result<Answered>> ActiveController::changeVoter(const quorum::ChangeVoterRequest& request) {
  const Result<raft::Position> position = co_await members_.changeVoter(request);
  if (!position) co_return position.failure();
  co_await committedUpTo(position->index);
  // A leader that removes itself steps down before that is applied, and a last voter may take over even sooner.
  if (!co_await local_.isReached(position->index, shard_.now() + kHandOverWithin) ||
      (std::ranges::count(local_.image()->voters(), request.id, &metadata::Voter::id) > 0) != request.isVoter)
    co_return failure(Error::requestTimedOut, "the active controller changed; the request may still take effect");
  co_return Answered{position->index, std::monostate()};
}

Co<Result<Answered>> ActiveController::describeQuorum() {
  auto read = co_await local_.driver()->read();
  if (!read) co_return read.failure();
  // Also what the leader itself has begun: in a new cluster, its name.
  if (!co_await committedUpTo(decided_->offset()))
    co_return failure(Error::notController, "node {} is no longer the active controller", options_.node);
  co_return Answered{local_.image()->offset(), voters_.describe(local_.core(), shard_.now(), shard_.wallNow())};
}

Co<Result<Answered>> ActiveController::describeBalance() {
  Result<balance::BalanceStatus> status = co_await balancer_.describe();
  co_return answerWith(local_.image()->offset(), std::move(status));
}

Co<Result<Answered>> ActiveController::updateFeatures(planner::UpdateFeaturesRequest request, SignedTicket ticket) {
  for (const quorum::ConfirmedFeature& feature : quorum::kConfirmedFeatures) {
    auto wish = std::ranges::find(request.features, feature.name, &planner::UpdateFeaturesRequest::Feature::name);
    if (!peers_ || wish == request.features.end() || wish->level <= decided_->level(feature.name) ||
        wish->level > feature.levelMax)
      continue;
    const Result<void> supported =
        co_await quorum::checkOthersSupport(*peers_, decided_, options_.node, feature, wish->level);
    if (!supported) co_return supported.failure();
  }
  co_return co_await decide([&](planner::Now now) { return planner_.updateFeatures(now, request); }, ticket);
}

// An unclean election waits until the live replicas have reported their logs, or are overdue.
Co<Result<Answered>> ActiveController::electLeaders(planner::ElectLeadersRequest request, SignedTicket ticket) {
  auto lacksReport = [&] {
    const auto made =
        planner_.electLeaders({.image = *decided_, .random = shard_.random(), .logs = &sessions_.logs()}, request);
    return std::ranges::any_of(made.response.partitions,
                               [](const auto& one) { return one.result.errorCode() == Error::leaderNotAvailable; });
  };
  const Instant began = shard_.now();
  auto isOverdue = [&] { return shard_.now() - began >= LogReports::kDueWithin * (timeoutFactor() + 1); };
  while (request.unclean && isLeading_ && !local_.isStopping() && !isOverdue() && lacksReport())
    co_await shard_.after(kWatchEvery);
  co_return co_await decide([&](planner::Now now) { return planner_.electLeaders(now, request); }, ticket,
                            Leaders::handOver);
}

}  // namespace mq::controller
