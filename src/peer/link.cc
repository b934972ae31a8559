#include "peer/link.h"

#include <kj/debug.h>

#include <algorithm>
#include <utility>

#include "peer/connection.h"
#include "peer/controller_messages.h"
#include "peer/dial.h"
#include "peer/peer.capnp.h"
#include "peer/raft_messages.h"
#include "runtime/cause.h"
#include "runtime/tasks.h"
#include "runtime/ticks.h"

namespace mq::peer {
namespace {

constexpr size_t kEnvelopeBytes = 4096;  // what RPC adds to a message, with room

kj::Exception disconnected(const std::string& why) {
  return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(why.c_str()));
}

}  // namespace

class Link::Impl {
 public:
  Impl(Shard& shard, const Identity& self, Target target, LinkOptions options)
      : shard_(shard), self_(self), target_(std::move(target)), options_(options), tasks_(shard.log(), "link-failed") {
    tasks_.add(run());
  }

  const Target& target() const { return target_; }
  bool isUp() const { return up_ != nullptr; }
  const std::optional<Identity>& reached() const { return reached_; }
  const std::string& problem() const { return problem_; }
  const Figures& figures() const { return figures_; }
  size_t postedBytes() const { return posted_; }
  bool wasRefused() const { return isRefused_; }
  Cause whyNotConnected() const { return whyNotConnected_; }
  void onChange(std::function<void()> call) { onChange_ = std::move(call); }

  bool isDormant() const { return wanted_.get() != nullptr; }

  void setUpkeep(Upkeep upkeep) {
    if (std::exchange(options_.upkeep, upkeep) != upkeep) use(0s);
  }

  kj::Promise<void> open(Duration limit) {
    use(limit);
    if (!isOpening_) return kj::READY_NOW;
    auto opened = kj::newPromiseAndFulfiller<void>();
    whenOpened_.push_back(kj::mv(opened.fulfiller));
    return opened.promise.catch_([](kj::Exception&&) {}).exclusiveJoin(shard_.after(limit));
  }

  void post(const raft::Message& message) {
    use(0s);
    size_t cost = costOf(message);
    if (!isUp() || (posted_ > 0 && posted_ + cost > options_.postedBytesMax)) {
      ++figures_.dropped;
      return;
    }
    auto request = up_->services.raftRequest(capnp::MessageSize{cost / sizeof(capnp::word) + 1, 0});
    write(request.initMessage(), message);
    posted_ += cost;
    traffic_->isAwaited = true;
    tasks_.add(request.send().ignoreResult().then(
        [this, cost] {
          posted_ -= cost;
          traffic_->answered();
        },
        [this, cost](kj::Exception&& reason) {
          posted_ -= cost;
          ++figures_.dropped;
          shard_.log().debug("message-not-taken", "{}: {}", name(), describe(reason));
        }));
  }

  // The link may be destroyed while one of these waits: then the call is rejected, and nothing of `this` is touched.

  Co<Duration> ping(Duration limit) {
    if (!isUp()) throw disconnected(whyAway());
    Instant begin = shard_.now();
    co_await shard_.within(limit, up_->services.pingRequest().send().ignoreResult());
    co_return shard_.now() - begin;
  }

  Co<quorum::NodeStatus> status(Duration limit) {
    if (!isUp()) throw disconnected(whyAway());
    auto answer = co_await answerOf(limit, up_->services.statusRequest().send());
    co_return readFields<quorum::NodeStatus>(answer.getStatus());
  }

  Co<quorum::NodeStatus> join(const quorum::JoinRequest& request, Duration limit) {
    if (!isUp()) throw disconnected(whyAway());
    auto call = up_->services.joinRequest();
    writeFields(call.initRequest(), request);
    auto answer = co_await answerOf(limit, call.send());
    co_return readFields<quorum::NodeStatus>(answer.getStatus());
  }

  kj::Promise<Result<controller::Answered>> ask(const controller::Request& request, Duration limit,
                                                controller::SignedTicket ticket) {
    if (!isUp()) return Result<controller::Answered>(failure(Error::notController, "{}", whyAway()));
    if (ticket.isEmpty()) return ask(up_->services.askRequest(), request, limit);
    auto call = up_->services.askOnceRequest();
    call.setTicket(ticket.id);
    call.setTerm(ticket.term);
    call.setPrincipal(kj::arrayPtr(ticket.author.principal.data(), ticket.author.principal.size()).asBytes());
    call.setAddress(kj::arrayPtr(ticket.author.address.data(), ticket.author.address.size()).asBytes());
    return ask(kj::mv(call), request, limit);
  }

  template <class Call>
  Co<Result<controller::Answered>> ask(Call call, const controller::Request& request, Duration limit) {
    std::string there = name();
    size_t bytes = SIZE_MAX;
    if (kj::runCatchingExceptions([&] {
          auto message = call.initRequest();
          writeFields(message, request);
          bytes = message.totalSize().wordCount * sizeof(capnp::word);
        }) != nullptr ||
        bytes > options_.messageBytesMax - kEnvelopeBytes) {
      co_return failure(Error::invalidRequest, "the request exceeds the limit of {} bytes for a message between nodes",
                        options_.messageBytesMax);
    }
    std::optional<kj::Exception> failed;
    try {
      auto answer = co_await answerOf(limit, call.send());
      co_return readFields<Result<controller::Answered>>(answer.getAnswer());
    } catch (...) {
      failed.emplace(caughtException());
    }
    if (failed->getType() == kj::Exception::Type::UNIMPLEMENTED)
      co_return failure(Error::notController, "{} does not support this request", there);
    co_return failure(Error::requestTimedOut, "{} has not answered: {}", there, describe(*failed));
  }

  Co<Result<void>> send(const char* method, const CopyFields& parameters, CopyFields results, Duration limit) {
    if (!isUp()) co_return failure(Error::brokerNotAvailable, "The broker cannot be reached: {}.", whyAway());
    const std::string there = name();
    try {
      auto call =
          up_->services.castAs<capnp::DynamicCapability>(capnp::Schema::from<schema::Services>()).newRequest(method);
      Fields request(call);
      parameters(request);
      request.checkComplete();
      auto answer = co_await answerOf(limit, call.send(), Measures::silence);
      Fields response(answer);
      results(response);
      co_return Result<void>();
    } catch (...) {
      const kj::Exception exception = caughtException();
      if (exception.getType() == kj::Exception::Type::UNIMPLEMENTED)
        co_return failure(Error::unsupportedVersion, "The mq version of {} does not support this request. Upgrade it.",
                          there);
      co_return failure(Error::requestTimedOut, "There was no answer from {}: {}.", there, describe(exception));
    }
  }

 private:
  // Shared with the calls under way, which may outlive the link.
  struct Traffic {
    bool isAwaited = false;                  // a call was sent after the last response
    bool isAnswered = false;                 // since the last tick of watch()
    size_t calls = 0;                        // that wait for their response
    Instant transferredAt = Instant::min();  // a large message has advanced
    void answered() {
      isAwaited = false;
      isAnswered = true;
    }
  };

  struct Up {
    Up(Shard& shard, kj::Own<Stream> stream, size_t messageBytesMax)
        : connection(shard, kj::mv(stream), messageBytesMax),
          services(connection.interface().castAs<schema::Services>()) {
      connection.holdReceipts(shard.timer());
    }
    Connection connection;
    schema::Services::Client services;
  };

  enum class Measures : uint8_t { call, silence };

  template <class Results>
  kj::Promise<capnp::Response<Results>> answerOf(Duration limit, capnp::RemotePromise<Results> call,
                                                 Measures measures = Measures::call) {
    kj::Promise<capnp::Response<Results>> answer = kj::mv(call);
    traffic_->isAwaited = true;
    ++traffic_->calls;
    answer = answer.attach(kj::defer([traffic = traffic_] { --traffic->calls; }));
    answer = answer.then([traffic = traffic_](capnp::Response<Results>&& response) {
      traffic->answered();
      return kj::mv(response);
    });
    if (measures == Measures::call) return shard_.within(limit, kj::mv(answer));
    return answer.exclusiveJoin(whenQuiet(shard_, traffic_, limit).then([]() -> capnp::Response<Results> {
      kj::throwFatalException(deadlinePassed());
    }));
  }

  static Co<void> whenQuiet(Shard& shard, std::shared_ptr<Traffic> traffic, Duration limit) {
    co_await shard.after(limit);
    const Instant latest = shard.now() + 30min;  // the transfers may be those of other calls
    while (std::min(traffic->transferredAt + limit, latest) > shard.now())
      co_await shard.after(traffic->transferredAt + limit - shard.now());
  }

  std::string whyAway() const { return problem_.empty() ? name() + " is not connected yet" : problem_; }
  std::string name() const {
    std::string node = target_.node == kNoNode ? "the node" : fmt::format("node {}", target_.node);
    return fmt::format("{} at {}", node, target_.address.toString());
  }

  bool isWanted() const {
    return options_.upkeep != Upkeep::onDemand || shard_.now() < wantedUntil_ || traffic_->calls > 0;
  }

  void use(Duration limit) {
    wantedUntil_ = std::max(wantedUntil_, shard_.now() + limit + options_.linger);
    if (!isDormant()) return;
    isOpening_ = true;
    wanted_->fulfill();
    wanted_ = nullptr;
  }

  kj::Promise<void> lieDormant() {
    up_ = nullptr;
    problem_.clear();
    isRefused_ = false;
    whyNotConnected_ = Cause::other;
    auto wanted = kj::newPromiseAndFulfiller<void>();
    wanted_ = kj::mv(wanted.fulfiller);
    return kj::mv(wanted.promise);
  }

  void endOpening() {
    isOpening_ = false;
    for (auto& waiting : whenOpened_) waiting->fulfill();
    whenOpened_.clear();
  }

  Co<void> run() {
    Duration pause = options_.retryMin;
    while (true) {
      if (!isWanted()) co_await lieDormant();
      Instant begin = shard_.now();
      std::string problem;
      try {
        co_await connect();
        endOpening();
        co_await up_->connection.onEnd().exclusiveJoin(watch());
        if (!isWanted()) continue;
        problem = "closed the connection";
      } catch (...) {
        problem = describe(caughtException());
      }
      endOpening();
      bool wasUp = isUp();
      up_ = nullptr;
      ++figures_.failed;
      bool isNews = wasUp || isRefused_ != (wasReached_ && isTurnedAway_);
      isRefused_ = wasReached_ && isTurnedAway_;
      tell(fmt::format("{}: {}", name(), problem), wasUp);
      if (isNews && onChange_) onChange_();
      // One that lasted begins with short pauses again. Half of the pause by chance: nodes that lost the same one at
      // the same moment do not come back at the same.
      if (wasUp && shard_.now() - begin > options_.retryMax) pause = options_.retryMin;
      co_await shard_.after(pause / 2 + Duration(shard_.random().below(static_cast<uint64_t>(pause.count() / 2 + 1))));
      pause = std::min(pause * 2, isTurnedAway_ ? options_.refusedRetryMax : options_.retryMax);
    }
  }

  Co<void> connect() {
    isTurnedAway_ = false;
    Dial request{.address = target_.address,
                 .hello = {.wanted = target_.node, .channel = target_.channel, .shards = shard_.count()},
                 .preferred = reachedAt_,
                 .limit = options_.connectTimeout};
    kj::Promise<Dialed> dialing = dial(shard_, self_, std::move(request));
    Dialed dialed = co_await dialing.catch_([this](kj::Exception&& reason) -> Dialed {
      isTurnedAway_ = mq::isRefused(reason);
      whyNotConnected_ = causeOf(reason);
      kj::throwFatalException(kj::mv(reason));
    });
    reachedAt_ = std::move(dialed.address);
    up_ = std::make_unique<Up>(shard_, kj::mv(dialed.stream), options_.messageBytesMax);
    ++figures_.connected;
    problem_.clear();
    reached_ = std::move(dialed.welcome.identity);
    wasReached_ = true;
    isRefused_ = false;
    whyNotConnected_ = Cause::other;
    if (isTold() && options_.upkeep != Upkeep::onDemand)
      shard_.log().info("peer-connected", "{}, mq {}", name(), reached_->version);
    if (onChange_) onChange_();
  }

  // A ping may wait behind megabytes that a slow network is taking: their progress is a sign of life.
  // Time is counted in ticks, so a pause of this process does not count against the other node.
  Co<void> watch() {
    traffic_->isAwaited = traffic_->isAnswered = false;
    bool isPinging = false;
    Duration idle = 0s, overdue = 0s;
    kj::Promise<void> ping = nullptr;
    while (isWanted()) {
      co_await nextTick(shard_, options_.pingInterval);
      const bool isWaiting = isPinging || traffic_->isAwaited || traffic_->calls > 0;
      const bool isReceiving = up_->connection.isReceiving();
      // The other node closes a silent connection. Its response waits behind the large one, so nobody waits for it.
      if (isReceiving) tasks_.add(up_->services.pingRequest().send().ignoreResult().catch_([](kj::Exception&&) {}));
      const bool isTransferring = isReceiving || (isWaiting && up_->connection.isSending());
      if (isTransferring) traffic_->transferredAt = shard_.now();
      if (std::exchange(traffic_->isAnswered, false) || isTransferring) {
        idle = overdue = 0s;
        continue;
      }
      idle += options_.pingInterval;
      if (isPinging) {
        overdue += options_.pingInterval;
        if (overdue >= options_.pingTimeout * shard_.timeoutFactor())
          throw disconnected(fmt::format("no answer for {} ms", overdue / 1ms));
      } else if (options_.upkeep == Upkeep::watched || isWaiting || idle >= options_.quietPingInterval) {
        isPinging = true;
        ping = up_->services.pingRequest()
                   .send()
                   .ignoreResult()
                   .then([&] {
                     isPinging = traffic_->isAwaited = false;
                     idle = overdue = 0s;
                   })
                   .eagerlyEvaluate(nullptr);
      }
    }
  }

  // Of the links to a node one speaks to people for all.
  bool isTold() const { return target_.channel == Channel::control; }

  // Each reason once, however often it is tried.
  void tell(std::string problem, bool wasUp) {
    if (problem == problem_) return;
    problem_ = std::move(problem);
    if (isTold()) shard_.log().warning(wasUp ? "peer-lost" : "peer-unreachable", "{}", problem_);
  }

  Shard& shard_;
  const Identity& self_;
  Target target_;
  LinkOptions options_;
  std::unique_ptr<Up> up_;
  std::optional<Identity> reached_;
  Address reachedAt_;
  std::string problem_;
  Figures figures_;
  size_t posted_ = 0;          // bytes, not answered
  bool wasReached_ = false;    // was up at least once
  bool isTurnedAway_ = false;  // the last attempt: nobody listens there
  bool isRefused_ = false;
  Cause whyNotConnected_ = Cause::other;
  std::function<void()> onChange_;
  std::shared_ptr<Traffic> traffic_ = std::make_shared<Traffic>();
  Instant wantedUntil_ = Instant::min();
  kj::Own<kj::PromiseFulfiller<void>> wanted_;  // set while the link is dormant
  bool isOpening_ = false;                      // the first attempt after that is under way
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> whenOpened_;
  Tasks tasks_;  // last: uses what is above
};

Link::Link(Shard& shard, const Identity& self, Target target, LinkOptions options)
    : impl_(std::make_unique<Impl>(shard, self, std::move(target), options)) {}
Link::~Link() noexcept(false) {}

const Link::Target& Link::target() const { return impl_->target(); }
void Link::setUpkeep(Upkeep upkeep) { impl_->setUpkeep(upkeep); }
kj::Promise<void> Link::open(Duration limit) { return impl_->open(limit); }
bool Link::isDormant() const { return impl_->isDormant(); }
bool Link::isUp() const { return impl_->isUp(); }
const std::optional<Identity>& Link::reached() const { return impl_->reached(); }
const std::string& Link::problem() const { return impl_->problem(); }
const Link::Figures& Link::figures() const { return impl_->figures(); }
void Link::post(const raft::Message& message) { impl_->post(message); }
size_t Link::postedBytes() const { return impl_->postedBytes(); }
bool Link::wasRefused() const { return impl_->wasRefused(); }
bool Link::isIdInUse() const { return impl_->whyNotConnected() == Cause::nodeIdInUse; }
void Link::onChange(std::function<void()> call) { impl_->onChange(std::move(call)); }
kj::Promise<Duration> Link::ping(Duration limit) { return impl_->ping(limit); }
kj::Promise<quorum::NodeStatus> Link::status(Duration limit) { return impl_->status(limit); }
kj::Promise<quorum::NodeStatus> Link::join(const quorum::JoinRequest& request, Duration limit) {
  return impl_->join(request, limit);
}
kj::Promise<Result<controller::Answered>> Link::ask(const controller::Request& request, Duration limit,
                                                    controller::SignedTicket ticket) {
  return impl_->ask(request, limit, ticket);
}
kj::Promise<Result<void>> Link::send(const char* method, const CopyFields& parameters, CopyFields results,
                                     Duration limit) {
  return impl_->send(method, parameters, std::move(results), limit);
}

}  // namespace mq::peer
