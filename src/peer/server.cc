#include "peer/server.h"

#include <kj/debug.h>

#include <map>
#include <optional>
#include <utility>

#include "peer/connection.h"
#include "peer/controller_messages.h"
#include "peer/handshake.h"
#include "peer/peer.capnp.h"
#include "peer/raft_messages.h"
#include "peer/silence.h"
#include "peer/transport.h"
#include "runtime/tasks.h"

namespace mq::peer {
namespace {

// In whose name a request is; nullopt: in nobody's, or in a client's.
std::optional<NodeId> nameOf(const controller::Request& request) {
  if (auto* broker = std::get_if<elections::BrokerRegistration>(&request)) return broker->id;
  if (auto* beat = std::get_if<elections::BrokerHeartbeat>(&request)) return beat->id;
  if (auto* asked = std::get_if<planner::AlterPartitionsRequest>(&request)) return asked->broker;
  if (auto* asked = std::get_if<planner::WithdrawReplicasRequest>(&request)) return asked->broker;
  if (auto* asked = std::get_if<planner::AlterTierRequest>(&request)) return asked->broker;
  if (auto* asked = std::get_if<planner::AlterHiddenRequest>(&request)) return asked->broker;
  return std::nullopt;
}

template <class T>
Co<void> settle(kj::Promise<T> promise, kj::Own<kj::PromiseFulfiller<T>> fulfiller) {
  try {
    fulfiller->fulfill(co_await promise);
  } catch (...) {
    fulfiller->reject(caughtException());
  }
}

// What one connection may ask. May outlive the connection and the server by what still waits inside of Cap'n Proto, and
// then does nothing: what works on is in the server's tasks.
class ServicesOf final : public schema::Services::Server {
 public:
  ServicesOf(const Identity& caller, const Handlers& handlers, Shard& shard, std::weak_ptr<Instant> heard, Tasks& tasks)
      : caller_(caller), handlers_(handlers), shard_(shard), heard_(std::move(heard)), tasks_(tasks) {}

  kj::Promise<void> ping(PingContext) override { return kj::READY_NOW; }

  kj::Promise<void> raft(RaftContext context) override {
    if (!handlers_.raft) return Server::raft(context);
    raft::Message message = read(context.getParams().getMessage());
    KJ_REQUIRE(message.from.id == caller_.node && message.from.directory == caller_.directory,
               "the message names another node as its sender", message.from.id.value(), caller_.node.value());
    handlers_.raft(std::move(message));
    return kj::READY_NOW;
  }

  kj::Promise<void> status(StatusContext context) override {
    if (!handlers_.status) return Server::status(context);
    writeFields(context.initResults().initStatus(), handlers_.status());
    return kj::READY_NOW;
  }

  kj::Promise<void> join(JoinContext context) override {
    if (!handlers_.join || !handlers_.status) return Server::join(context);
    auto request = readFields<quorum::JoinRequest>(context.getParams().getRequest());
    KJ_REQUIRE(request.replica.id == caller_.node && request.replica.directory == caller_.directory,
               "the join request names another node", request.replica.id.value(), caller_.node.value());
    handlers_.join(std::move(request));
    writeFields(context.initResults().initStatus(), handlers_.status());
    return kj::READY_NOW;
  }

  kj::Promise<void> ask(AskContext context) override {
    if (!handlers_.ask) return Server::ask(context);
    return asked(context,
                 [this](controller::Request request) { return handlers_.ask(caller_.node, std::move(request)); });
  }

  kj::Promise<void> askOnce(AskOnceContext context) override {
    if (!handlers_.askOnce) return Server::askOnce(context);
    const auto given = context.getParams();
    const auto copyOf = [](capnp::Data::Reader bytes) { return std::string(bytes.begin(), bytes.end()); };
    const controller::SignedTicket ticket{{given.getTicket(), given.getTerm()},
                                          {copyOf(given.getPrincipal()), copyOf(given.getAddress())}};
    return asked(context, [&](controller::Request request) { return handlers_.askOnce(std::move(request), ticket); });
  }

  template <class Context, class Handler>
  kj::Promise<void> asked(Context context, const Handler& handler) {
    std::optional<controller::Request> request;
    auto unreadable =
        kj::runCatchingExceptions([&] { request = readFields<controller::Request>(context.getParams().getRequest()); });
    context.releaseParams();
    auto refuse = [&](Failure why) -> kj::Promise<void> {
      writeFields(context.initResults().initAnswer(), Result<controller::Answered>(std::move(why)));
      return kj::READY_NOW;
    };
    KJ_IF_MAYBE (why, unreadable)
      return refuse(failure(Error::invalidRequest, "the controller cannot read the request: {}", describe(*why)));
    if (auto name = nameOf(*request); name && *name != caller_.node)
      return refuse(failure(Error::invalidRequest, "node {} sent a request on behalf of node {}", caller_.node, *name));
    auto answer = kj::newPromiseAndFulfiller<Result<controller::Answered>>();
    tasks_.add(settle(handler(std::move(*request)), kj::mv(answer.fulfiller)));
    return answer.promise.then([context](Result<controller::Answered>&& result) mutable {
      writeFields(context.initResults().initAnswer(), result);
    });
  }

  // Serves the methods of methods.h. The base class calls the functions above, and refuses the rest as unimplemented.
  DispatchCallResult dispatchCall(uint64_t interface, uint16_t number,
                                  capnp::CallContext<capnp::AnyPointer, capnp::AnyPointer> context) override {
    admit();
    const auto methods = capnp::Schema::from<schema::Services>().getMethods();
    const bool isKnown = interface == capnp::typeId<schema::Services>() && number < methods.size();
    const auto handler = handlers_.methods.find(isKnown ? methods[number].getProto().getName().cStr() : "");
    if (handler == handlers_.methods.end()) return Server::dispatchCall(interface, number, context);
    Fields parameters(context.getParams().getAs<capnp::DynamicStruct>(methods[number].getParamType()));
    kj::Promise<CopyFields> handled = handler->second(parameters);
    context.releaseParams();
    auto done = kj::newPromiseAndFulfiller<CopyFields>();
    tasks_.add(settle(kj::mv(handled), kj::mv(done.fulfiller)));
    auto respond = [context, type = methods[number].getResultType()](CopyFields&& writeResults) mutable {
      Fields results(context.getResults().initAs<capnp::DynamicStruct>(type));
      writeResults(results);
    };
    return {.promise = done.promise.then(kj::mv(respond)), .isStreaming = false};
  }

 private:
  // Begins every call. Cap'n Proto still delivers a call that it has read before the connection was destroyed.
  void admit() {
    const std::shared_ptr<Instant> heard = heard_.lock();
    KJ_REQUIRE(heard != nullptr, "the session has ended");
    *heard = shard_.now();
  }

  const Identity& caller_;
  const Handlers& handlers_;
  Shard& shard_;
  std::weak_ptr<Instant> heard_;  // the references are valid as long as this is
  Tasks& tasks_;
};

constexpr Duration kTellEvery = 10s;
constexpr Duration kAliveFor = 3s;  // a voter hears from every node at least every two seconds

}  // namespace

class Server::Impl {
 public:
  Impl(Shard& shard, kj::Own<Listener> listener, const Identity& self, Handlers handlers, ServerOptions options)
      : shard_(shard),
        listener_(kj::mv(listener)),
        self_(self),
        handlers_(std::move(handlers)),
        options_(options),
        tasks_(shard.log(), "peer-connection-failed") {
    tasks_.add(accept());
  }

  const Address& local() const { return listener_->local(); }
  size_t connectionCount() const { return connections_; }
  const Figures& figures() const { return figures_; }

 private:
  // A connection that was accepted. On the frame of its serve().
  struct Session {
    Greeting greeting;
    Address from;
    std::shared_ptr<Instant> heard;
    kj::Own<kj::PromiseFulfiller<void>> replaced;
  };
  using Key = std::pair<NodeId, Channel>;

  // Keeps the table right however a session ends.
  class Entry {
   public:
    Entry(Impl& server, Key key, Session& session) : server_(server), key_(key), session_(session) {
      server_.sessions_[key_] = &session_;
    }
    ~Entry() {
      ++server_.figures_.ended;
      auto at = server_.sessions_.find(key_);
      if (at != server_.sessions_.end() && at->second == &session_) server_.sessions_.erase(at);
    }
    KJ_DISALLOW_COPY(Entry);

   private:
    Impl& server_;
    Key key_;
    Session& session_;
  };

  // Who is refused comes again, several times in a second.
  void tell(const std::string& address, const std::string& refusal) {
    if (refusal == told_ && shard_.now() < tellAgainAt_) return;
    told_ = refusal;
    tellAgainAt_ = shard_.now() + kTellEvery;
    shard_.log().warning("peer-refused", "{}: {}", address, refusal);
  }

  Co<void> accept() {
    while (true) {
      const int descriptor = co_await listener_->acceptDescriptor();
      kj::Own<Stream> stream = shard_.network().adopt(descriptor);
      if (shard_.network().isReserved(descriptor, Port::peer)) {
        ++figures_.refused;
        shard_.log().warning(
            "peer-refused",
            "{}: the remaining file descriptors are reserved for logs; raise the hard limit of open files",
            stream->peer().toString());
        continue;
      }
      if (connections_ >= options_.connectionsMax) {
        ++figures_.refused;
        shard_.log().warning("peer-refused", "{}: {} connections are open, which is the limit",
                             stream->peer().toString(), connections_);
        continue;
      }
      ++connections_;
      std::string address = stream->peer().toString();
      tasks_.add(serve(kj::mv(stream), address)
                     .catch_([this, address](kj::Exception&& reason) {
                       shard_.log().debug("peer-ended", "{}: {}", address, describe(reason));
                     })
                     .attach(kj::defer([this] { --connections_; })));
    }
  }

  Co<void> serve(kj::Own<Stream> stream, std::string address) {
    Call call;
    try {
      kj::Promise<Call> answered = answerCall(shard_, self_.transport, kj::mv(stream));
      call = co_await shard_.within(options_.greetingTimeout * shard_.timeoutFactor(), kj::mv(answered));
    } catch (...) {
      ++figures_.broken;
      shard_.log().warning("peer-no-greeting", "{} did not send a valid mq handshake: {}", address,
                           describe(caughtException()));
      co_return;
    }
    std::optional<Greeting>& heard = call.greeting;
    if (!heard) {
      ++figures_.refused;
      co_return tell(address, *call.refusal);
    }
    stream = kj::mv(call.stream);
    auto refusal = call.refusal ? call.refusal : refusalOf(self_, *heard);
    Cause cause = Cause::other;
    if (!refusal) {
      refusal = collision(heard->identity, stream->peer().host);
      if (refusal) cause = Cause::nodeIdInUse;
    }
    bool isReplication = heard->channel == Channel::replication;
    if (!refusal && isReplication && heard->shard != kNoShard && handlers_.replication.empty())
      refusal = fmt::format("node {} is not a broker and does not serve replication", self_.node);
    if (refusal) {
      ++figures_.refused;
      tell(address, *refusal);
      co_return co_await shard_.within(options_.greetingTimeout, refuse(*stream, std::move(*refusal), cause));
    }
    if (isReplication && heard->shard != kNoShard) co_return handOver(*stream, std::move(*heard));
    co_await shard_.within(options_.greetingTimeout, peer::accept(*stream, self_, shard_.count()));
    if (isReplication) co_return;  // that was all it wanted
    if (collision(heard->identity, stream->peer().host))
      co_return;  // another one was quicker; the next attempt hears why
    co_await serve(kj::mv(stream), std::move(*heard));
  }

  void handOver(Stream& stream, Greeting greeting) {
    ++figures_.accepted;
    ++figures_.ended;  // here
    auto shard = static_cast<uint32_t>(greeting.shard) % static_cast<uint32_t>(handlers_.replication.size());
    shard_.post(shard,
                [&server = *handlers_.replication[shard], moved = releaseStream(stream), greeting = std::move(greeting),
                 self = self_]() mutable { server.serve(std::move(moved), std::move(greeting), std::move(self)); });
  }

  Co<void> serve(kj::Own<Stream> stream, Greeting greeting) {
    Key key{greeting.identity.node, greeting.channel};
    if (auto before = sessions_.find(key); before != sessions_.end()) before->second->replaced->fulfill();
    auto replaced = kj::newPromiseAndFulfiller<void>();
    Session session{std::move(greeting), stream->peer(), std::make_shared<Instant>(shard_.now()),
                    kj::mv(replaced.fulfiller)};
    Entry entry(*this, key, session);
    ++figures_.accepted;
    if (handlers_.greeted) handlers_.greeted(session.greeting.identity, session.from.host);
    Connection connection(shard_, kj::mv(stream), options_.messageBytesMax,
                          kj::heap<ServicesOf>(session.greeting.identity, handlers_, shard_, session.heard, tasks_),
                          options_.unansweredBytesMax);
    co_await connection.onEnd().exclusiveJoin(kj::mv(replaced.promise)).exclusiveJoin(silence(session, connection));
  }

  Co<void> silence(const Session& session, Connection& connection) {
    const auto heard = [&] {
      if (connection.isReceiving()) *session.heard = shard_.now();
      return *session.heard;
    };
    const Duration silence = co_await whenSilent(shard_, options_.idleTimeout, heard, options_.idleTimeout / 8);
    shard_.log().warning("peer-silent", "node {} at {} has sent nothing for {} s", session.greeting.identity.node,
                         session.from.toString(), silence / 1s);
  }

  // Somebody else with the same node id is connected: with other data, or with a copy of the same and at another place.
  // One that has moved, and whose former host closed nothing, gets in when that connection has fallen silent.
  std::optional<std::string> collision(const Identity& caller, const std::string& host) const {
    for (Channel channel : {Channel::control, Channel::bulk, Channel::inquiry}) {
      auto there = sessions_.find({caller.node, channel});
      if (there == sessions_.end()) continue;
      const Session& session = *there->second;
      const Identity& first = session.greeting.identity;
      if (handlers_.isKnown && handlers_.isKnown(caller) && !handlers_.isKnown(first)) continue;
      if (first.directory != caller.directory) {
        return fmt::format("node id {} is in use by the node at {} (directory {}, the caller's is {})", caller.node,
                           session.from.toString(), first.directory, caller.directory);
      }
      const bool isElsewhere = first.address != caller.address || session.from.host != host;
      if (first.incarnation != caller.incarnation && isElsewhere && shard_.now() - *session.heard < kAliveFor) {
        return fmt::format(
            "node id {} is in use by the node at {}, with the same directory {}: a copy of a node's data must "
            "not run at the same time as the original",
            caller.node, session.from.toString(), caller.directory);
      }
    }
    return std::nullopt;
  }

  Shard& shard_;
  kj::Own<Listener> listener_;
  const Identity& self_;
  Handlers handlers_;
  ServerOptions options_;
  Figures figures_;
  size_t connections_ = 0;
  std::string told_;  // the last refusal in the log, and until when it is not told again
  Instant tellAgainAt_;
  std::map<Key, Session*> sessions_;
  Tasks tasks_;  // last: uses what is above
};

Server::Server(Shard& shard, kj::Own<Listener> listener, const Identity& self, Handlers handlers, ServerOptions options)
    : impl_(std::make_unique<Impl>(shard, kj::mv(listener), self, std::move(handlers), options)) {}
Server::~Server() noexcept(false) {}

const Address& Server::local() const { return impl_->local(); }
size_t Server::connectionCount() const { return impl_->connectionCount(); }
const Server::Figures& Server::figures() const { return impl_->figures(); }

}  // namespace mq::peer
