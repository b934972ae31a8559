#include "peer/replication_links.h"

#include <kj/debug.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/wording.h"
#include "peer/dial.h"
#include "peer/replication_messages.h"
#include "peer/rpc_stream.h"
#include "runtime/tasks.h"
#include "runtime/ticks.h"

namespace mq::peer {
namespace {

// Reports on their way: beyond, what is reported waits and is merged. Enough that none waits for another's answer.
constexpr size_t kReportsMax = 16 + kHeldResultsMax;

// A session asks for little at first, and for more while its responses are full and the node has the memory. New
// records of its other partitions wait behind a catch-up, so such a response may take only a moment, or a few round
// trips.
constexpr uint64_t kWindowMin = 1_MiB, kWindowGrowth = 4;
constexpr Duration kResponseTime = 100ms;
constexpr Duration kSlowResponseTime = 300ms;  // a line that needs longer for kWindowMin gets a smaller window
constexpr uint64_t kSlowWindowMin = 256_KiB;
constexpr int kResponseRoundTrips = 4;

// The low bits of a question's id are its method, so a Return needs no table. Ids from 2^31 on are reserved.
constexpr uint32_t kQuestionStep = 16, kBootstrapQuestion = 15, kQuestionsEnd = 1u << 31;

kj::Exception disconnected(std::string why) {
  return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(why.c_str()));
}

}  // namespace

class ReplicationLinks::Session final : public replica::LeaderSession {
 public:
  Session(Shard& shard, kj::Own<Stream> stream, const ReplicationOptions& options, std::string name, NodeId leader,
          Duration openedIn, std::function<void()> onBroken)
      : state_(std::make_shared<State>(shard, kj::mv(stream), options, std::move(name))) {
    state_->up->borrowWith(
        [&shard, memory = options.memory, leader](size_t bytes) { return memory->borrow(shard, leader, bytes); });
    state_->onBroken = std::move(onBroken);
    state_->roundTrip = openedIn;
  }
  ~Session() override { state_->end("the follower closed it"); }
  KJ_DISALLOW_COPY(Session);

  kj::Promise<replica::FollowResponse> follow(replica::FollowRequest request) override {
    return follow(state_, std::move(request));
  }

  void report(std::vector<replica::DurableReport> reports) override {
    State& state = *state_;
    if (!state.up) return;
    for (replica::DurableReport& report : reports) state.waiting[report.id] = report;
    state.sendReports();
  }

 private:
  // Shared with a follow() that waits: either may go first.
  struct State {
    State(Shard& shard_, kj::Own<Stream> stream, const ReplicationOptions& options_, std::string name_)
        : shard(shard_),
          options(options_),
          name(std::move(name_)),
          up(std::make_unique<RpcStream>(kj::mv(stream), options_.messageBytesMax)),
          tasks(shard_.log(), "replication-session") {
      up->queue(
          [](capnp::rpc::Message::Builder message) { message.initBootstrap().setQuestionId(kBootstrapQuestion); });
      tasks.add(up->receive([this](auto message, const auto& memory) { take(message, memory); })
                    .then([this] { fail("the connection was closed"); },
                          [this](kj::Exception&& reason) { fail(describe(reason)); }));
      tasks.add(ping());
    }

    // The fetch that waits is rejected, and so is every later one.
    void fail(std::string reason) {
      if (why.empty()) why = std::move(reason);
      if (answered) answered->reject(disconnected(name + ": " + why));
    }

    void end(const char* reason) {
      if (!up) return;
      fail(reason);
      tasks.cancelAll();
      auto failed = kj::runCatchingExceptions([&] { up = nullptr; });
      KJ_IF_MAYBE (trouble, failed) shard.log().debug("replication-session", "{}: {}", name, describe(*trouble));
    }

    template <class Params, class Fill>
    void call(ReplicationMethod method, Fill fill) {
      if (!why.empty()) return fail(why);
      lastQuestion = (lastQuestion + kQuestionStep) % kQuestionsEnd;
      up->queue([&](capnp::rpc::Message::Builder message) {
        auto call = message.initCall();
        call.setQuestionId(lastQuestion + std::to_underlying(method));
        call.initTarget().initPromisedAnswer().setQuestionId(kBootstrapQuestion);
        call.setInterfaceId(capnp::typeId<schema::Replication>());
        call.setMethodId(std::to_underlying(method));
        fill(call.initParams().getContent().initAs<Params>());
      });
      up->flush();
    }

    void take(capnp::rpc::Message::Reader message, const std::shared_ptr<void>& memory) {
      KJ_REQUIRE(message.isReturn(), "the leader sent an unexpected RPC message");
      const auto result = message.getReturn();
      const uint32_t question = result.getAnswerId();
      if (result.isException()) throw disconnected(result.getException().getReason().cStr());
      KJ_REQUIRE(result.isResults(), "the leader sent a response without results");
      if (question == kBootstrapQuestion) return;  // it stays open, as the target of all calls
      up->queue([&](capnp::rpc::Message::Builder finish) { finish.initFinish().setQuestionId(question); });
      const auto method = static_cast<ReplicationMethod>(question % kQuestionStep);
      if (method == ReplicationMethod::report && reporting > 0) {
        --reporting;
        sendReports();
      } else if (method == ReplicationMethod::follow && answered) {
        const auto results = result.getResults().getContent().getAs<schema::Replication::FollowResults>();
        const auto response = results.getResponse();
        answered->fulfill({.partitions = read(response), .buffer = memory});
      }
    }

    // Tells the other side that somebody is there, also while nothing is followed.
    Co<void> ping() {
      while (true) {
        co_await nextTick(shard, std::min<Duration>(options.pingInterval, 2s));
        if (shard.now() - sentAt < options.pingInterval) continue;
        sentAt = shard.now();
        // Not awaited: its answer may wait behind a large batch, and the leader must go on hearing from us.
        call<schema::Replication::PingParams>(ReplicationMethod::ping, [](auto) {});
      }
    }

    void resizeWindows(uint64_t bytes, Duration took) {
      roundTrip = std::min(roundTrip, took);
      const Duration allowed = std::max(kResponseTime, kResponseRoundTrips * roundTrip);
      const double growth =
          std::min<double>(static_cast<double>(allowed.count()) / static_cast<double>(took.count() + 1), kWindowGrowth);
      const auto fitting = static_cast<uint64_t>(growth * static_cast<double>(bytes));
      // A small response may have waited for records.
      const uint64_t least = std::clamp<uint64_t>(bytes * kSlowResponseTime / (took + 1ns), kSlowWindowMin, kWindowMin);
      catchUpWindow = std::max(fitting, growth < 1 && bytes > kSlowWindowMin / 2 ? least : catchUpWindow);
      window = std::max(window, bytes * kWindowGrowth);
    }

    void sendReports() {
      if (reporting >= kReportsMax || waiting.empty() || !up) return;
      std::vector<replica::DurableReport> reports;
      reports.reserve(waiting.size());
      for (auto& [id, report] : std::exchange(waiting, {})) reports.push_back(report);
      ++reporting;
      call<schema::Replication::ReportParams>(ReplicationMethod::report, [&](auto params) {
        write(params.initReports(static_cast<unsigned>(reports.size())), reports);
      });
    }

    Shard& shard;
    const ReplicationOptions options;
    const std::string name;
    std::unique_ptr<RpcStream> up;  // null: the session has ended
    std::string why;                // it has ended, or its connection has failed
    uint32_t lastQuestion = 0;
    uint64_t window = kWindowMin, catchUpWindow = kSlowWindowMin;
    Duration roundTrip{0};                                            // at most: the quickest exchange so far
    kj::Own<kj::PromiseFulfiller<replica::FollowResponse>> answered;  // null: no fetch waits
    Instant sentAt = shard.now();                                     // of the last fetch or ping
    std::function<void()> onBroken;
    size_t reporting = 0;
    std::map<TopicIdPartition, replica::DurableReport> waiting;
    Tasks tasks;  // last: uses what is above
  };

  // Rejects the fetch after `limit`, or later as long as a large answer is arriving or this node is overloaded.
  static Co<void> rejectWhenLate(State& state, Duration limit) {
    for (int silentWaits = 0; state.up && silentWaits < state.shard.timeoutFactor();) {
      const uint64_t before = state.up->largeBytesRead();
      co_await state.shard.after(std::exchange(limit, state.options.answerTimeout));
      if (state.up && state.up->largeBytesRead() == before && !state.up->isWaitingForMemory()) ++silentWaits;
    }
    state.answered->reject(deadlinePassed());
  }

  static Co<replica::FollowResponse> follow(std::shared_ptr<State> state, replica::FollowRequest request) {
    if (!state->up) throw disconnected(state->name + ": the session has ended, " + state->why);
    MQ_CHECK(state->answered.get() == nullptr);
    auto answer = kj::newPromiseAndFulfiller<replica::FollowResponse>();
    state->answered = kj::mv(answer.fulfiller);
    bool isDone = false;
    // Unless it was answered, nobody knows which places the leader has taken.
    auto guard = kj::defer([&] {
      state->answered = nullptr;
      if (!isDone) state->end("a request was not answered");
    });
    request.atMost = std::min(request.atMost, kFollowMax);
    const uint64_t affordable = std::max(state->options.memory->room() / 8, kWindowMin);
    const uint64_t window = request.catchesUp ? state->catchUpWindow : state->window;
    request.bytesMax = static_cast<uint32_t>(std::min<uint64_t>({request.bytesMax, window, affordable}));
    state->call<schema::Replication::FollowParams>(ReplicationMethod::follow,
                                                   [&](auto params) { write(params.initRequest(), request); });
    const Instant began = state->shard.now();
    state->sentAt = began;
    const Duration patience = state->options.answerTimeout;
    const auto late = rejectWhenLate(*state, std::max(request.atMost + patience, request.idleAtMost + patience / 2));
    try {
      replica::FollowResponse response = co_await answer.promise;
      isDone = true;
      uint64_t bytes = 0;
      for (const replica::Followed& news : response.partitions) bytes += news.bytes.size();
      state->resizeWindows(bytes, state->shard.now() - began);
      co_return response;
    } catch (...) {
      if (state->up) state->onBroken();
      throw;
    }
  }

  std::shared_ptr<State> state_;
};

ReplicationLinks::ReplicationLinks(Shard& shard, Identity self, ReplicationOptions options)
    : shard_(shard), self_(std::move(self)), options_(std::move(options)) {}

void ReplicationLinks::setPeers(std::map<NodeId, Address> peers) {
  std::erase_if(shards_, [&](const auto& known) { return !peers.contains(known.first); });
  peers_ = std::move(peers);
}

kj::Promise<uint32_t> ReplicationLinks::shardsOf(NodeId node) {
  if (auto known = shards_.find(node); known != shards_.end()) return known->second;
  return askShards(node);
}

kj::Promise<kj::Own<replica::LeaderSession>> ReplicationLinks::open(NodeId node, uint32_t shard) {
  return openSession(node, shard);
}

Co<ReplicationLinks::Opened> ReplicationLinks::connect(NodeId node, int32_t shard) {
  auto address = peers_.find(node);
  if (address == peers_.end()) throw disconnected(fmt::format("the address of node {} is not known", node));
  Dial request{.address = address->second,
               .hello = {.wanted = node,
                         .channel = Channel::replication,
                         .shard = shard,
                         .callerShard = static_cast<int32_t>(shard_.index()),
                         .shards = shard_.count()},
               .preferred = reachedAt_[node],
               .limit = options_.openTimeout};
  Dialed dialed = co_await dial(shard_, self_, std::move(request));
  reachedAt_[node] = std::move(dialed.address);
  co_return Opened{kj::mv(dialed.stream), dialed.welcome.shards};
}

Co<uint32_t> ReplicationLinks::askShards(NodeId node) {
  Opened opened = co_await connect(node, kNoShard);
  shards_[node] = opened.shards;
  co_return opened.shards;
}

Co<kj::Own<replica::LeaderSession>> ReplicationLinks::openSession(NodeId node, uint32_t shard) {
  const Instant began = shard_.now();
  Opened opened = co_await connect(node, static_cast<int32_t>(shard));
  auto known = shards_.find(node);
  bool isNews = known != shards_.end() && known->second != opened.shards;
  shards_[node] = opened.shards;
  if (isNews || shard >= opened.shards)
    throw disconnected(fmt::format("node {} now has {}, so the partitions of its shard {} have moved", node,
                                   counted(opened.shards, "shard"), shard));
  auto onBroken = [call = onBroken_, &here = shard_, node] {
    if (call) call(here, node);
  };
  kj::Own<replica::LeaderSession> session =
      kj::heap<Session>(shard_, kj::mv(opened.stream), options_, fmt::format("node {}", node), node,
                        shard_.now() - began, std::move(onBroken));
  co_return kj::mv(session);
}

}  // namespace mq::peer
