#include "broker/registration.h"

#include <set>

#include <kj/debug.h>

#include "runtime/coro.h"

namespace mq::broker {
namespace {

constexpr Duration kRetryEvery = 100ms;
constexpr Duration kRegisterWithin = 10s;
constexpr Duration kElectionWithin = 2s;
constexpr Duration kMeasureEvery = 2s;
constexpr Duration kTellEvery = 5s;

bool isFinal(Error error) { return error == Error::inconsistentClusterId || error == Error::invalidRegistration; }

}  // namespace

Registration::Registration(Shard& shard, controller::Controller& controller, elections::BrokerRegistration broker,
                           std::optional<Duration> interval)
    : shard_(shard),
      controller_(controller),
      broker_(std::move(broker)),
      interval_(interval),
      tasks_(shard.log(), "heartbeat-failed") {}

kj::Promise<void> Registration::begin() {
  auto run = [](Registration& self) -> Co<void> {
    Instant tellAt = self.shard_.now();
    while (true) {
      auto answer = co_await self.controller_.ask(self.broker_, kRegisterWithin * self.shard_.timeoutFactor());
      if (answer) {
        self.epoch_ = std::get<elections::RegisteredBroker>(answer->response).epoch;
        self.broker_.away.clear();  // from now on the shards withdraw and refill them
        break;
      }
      const Failure& why = answer.failure();
      if (isFinal(why.error) || (!self.interval_ && why.error != Error::requestTimedOut))
        kj::throwFatalException(KJ_EXCEPTION(FAILED, "broker registration refused", why.message.c_str()));
      if (self.shard_.now() >= tellAt) {
        self.shard_.log().warning("not-registered-yet", "{}", why.message);
        tellAt = self.shard_.now() + kTellEvery;
      }
      co_await self.shard_.after(kRetryEvery);
    }
  };
  return run(*this);
}

kj::Promise<void> Registration::serve(Measure measure, Describe describe) {
  if (!interval_) return kj::READY_NOW;
  tasks_.add(watchLoad(std::move(measure)));
  tasks_.add(reportLogs(std::move(describe)));
  auto run = [](Registration& self) -> Co<void> {
    self.tasks_.add(self.beat());
    while (true) {
      auto state = co_await self.beatOnce(kRegisterWithin);
      if (state && !state->isFenced) break;
      co_await self.shard_.after(kRetryEvery);
    }
  };
  return run(*this);
}

void Registration::metadataChanged() {
  stopIfReplaced();
  hasMetadataChanged_ = true;
  if (changed_) changed_->fulfill();
}

// In heartbeats of its own, since the regular ones must not wait for a busy shard. It repeats the whole report after
// each interval, and for a new controller. In between it sends only what is new.
Co<void> Registration::reportLogs(Describe describe) {
  std::set<std::pair<TopicIdPartition, LeaderEpoch>> reported;
  int64_t term = 0;
  Instant repeatAt;
  while (!wantsStop_) {
    hasMetadataChanged_ = false;
    const bool isAwaited = controller_.image()->leaderlessCount() > 0;
    const bool isNewTerm = std::exchange(term, controller_.image()->epoch()) != controller_.image()->epoch();
    if (!isAwaited || isNewTerm || shard_.now() >= repeatAt) reported.clear();
    if (isAwaited) {
      const bool isWhole = reported.empty();
      auto logs = co_await describe();
      std::erase_if(logs, [&](const auto& log) { return !reported.emplace(log.id, log.leaderEpoch).second; });
      if (!logs.empty()) {
        const auto state = co_await beatOnce(*interval_ * 4 * shard_.timeoutFactor(), std::move(logs));
        if (!state) reported.clear();
      }
      if (isWhole) repeatAt = shard_.now() + *interval_ * shard_.timeoutFactor();
    }
    if (hasMetadataChanged_) continue;
    auto change = kj::newPromiseAndFulfiller<void>();
    changed_ = kj::mv(change.fulfiller);
    if (isAwaited) change.promise = change.promise.exclusiveJoin(shard_.after(*interval_));
    co_await change.promise;
  }
}

elections::BrokerHeartbeat Registration::heartbeat() const {
  return {.id = broker_.id,
          .epoch = epoch_,
          .offset = controller_.image()->offset(),
          .wantsStop = wantsStop_,
          .load = load_,
          .vitals = controller_.vitals(),
          .prepared = prepared_};
}

Co<Result<elections::BrokerState>> Registration::beatOnce(Duration limit, std::vector<elections::ReplicaLog> logs) {
  elections::BrokerHeartbeat beat = heartbeat();
  beat.logs = std::move(logs);
  auto answer = co_await controller_.ask(beat, limit);
  if (!answer) co_return answer.failure();
  co_return std::get<elections::BrokerState>(answer->response);
}

Co<void> Registration::watchLoad(Measure measure) {
  using elections::BrokerLoad;
  while (true) {
    co_await shard_.after(kMeasureEvery);
    load_ = co_await measure();
    std::ranges::sort(load_.hottest, std::greater(), &BrokerLoad::Partition::bytesPerSecond);
    load_.hottest.resize(std::min(load_.hottest.size(), BrokerLoad::kHottestMax));
  }
}

Co<void> Registration::beat() {
  elections::BrokerState state;
  std::optional<int64_t> awaitedOffset;  // of the first response after a silence
  for (Instant next = shard_.now() + *interval_;;) {
    co_await shard_.after(std::max<Duration>(next - shard_.now(), 1ms));
    next = shard_.now() + *interval_;  // a slow answer does not put off the next one
    if (wantsStop_) continue;          // leave() speaks
    const Instant sent = shard_.now();
    const auto answer = co_await controller_.askWithoutApplying(heartbeat(), *interval_ * 4);
    if (!answer) {
      quorumSilence_ += std::clamp<Duration>(shard_.now() - sent, *interval_, *interval_ * 4);
      awaitedOffset.reset();
    } else if (controller_.image()->offset() >= awaitedOffset.emplace(awaitedOffset.value_or(answer->offset))) {
      quorumSilence_ = 0s;
    }
    if (answer) {
      const bool wasFenced = std::exchange(state, std::get<elections::BrokerState>(answer->response)).isFenced;
      if (state.isFenced != wasFenced)
        shard_.log().warning("broker-state", "broker {} {}", broker_.id,
                             state.isFenced ? "is fenced" : "is no longer fenced");
    } else if (answer.errorCode() == Error::staleBrokerEpoch && !wantsStop_) {
      co_await registerAgain();
    }
    if (onState_) onState_(state);
  }
}

// The broker was unregistered by hand, or the cluster has lost the registration, or another process has taken the id.
// Only current metadata can rule out the last.
Co<void> Registration::registerAgain() {
  auto answer = co_await controller_.ask(quorum::DescribeQuorumRequest(), kRegisterWithin);
  if (stopIfReplaced()) co_return;
  if (answer) answer = co_await controller_.ask(broker_, kRegisterWithin);
  if (answer)
    epoch_ = std::get<elections::RegisteredBroker>(answer->response).epoch;
  else
    shard_.log().warning("not-registered", "{}", answer.failure().message);
}

bool Registration::stopIfReplaced() {
  const metadata::Broker* latest = controller_.image()->broker(broker_.id);
  if (epoch_ < 0 || latest == nullptr || latest->epoch <= epoch_ || latest->incarnation == broker_.incarnation)
    return false;
  controller_.failAsReplaced(fmt::format("it has registered from {}", latest->peer.toString()));
  return true;
}

Co<Registration::Left> Registration::leave(Duration limit, Prepared prepared) {
  if (!interval_ || epoch_ < 0) co_return Left::unanswered;
  wantsStop_ = true;
  prepared_ = std::move(prepared);
  for (const Instant end = shard_.now() + limit; shard_.now() < end;) {
    // The controller would not begin the stop, so the caller prepares the successors again.
    if (prepared_ && !elections::isStopPrepared(*controller_.image(), broker_.id, *prepared_)) {
      wantsStop_ = false;
      prepared_.reset();
      co_return Left::unprepared;
    }
    auto state = co_await beatOnce(std::clamp<Duration>(end - shard_.now(), 1ms, kElectionWithin));
    if (state && state->mayStop) co_return Left::done;
    if (!state && controller_.leader() == kNoNode) break;  // as when all nodes are stopped at once
    co_await shard_.after(kRetryEvery);
  }
  shard_.log().warning("leave-unanswered",
                       "broker {} stops without transferring its leaderships: no controller answered", broker_.id);
  co_return Left::unanswered;
}

void Registration::stop() { tasks_.cancelAll(); }

}  // namespace mq::broker
