// Link: a connection to one other node, on one channel. While it is wanted (see Upkeep), it reconnects after a pause
// that grows.
//
//   dormant --wanted--> away --connect, greet--> up --closed, no answer to a ping--> away
//   away, up --no longer wanted--> dormant
//
// Belongs to its shard. What is sent while it is away, or when too much is on its way, is dropped and counted: nothing
// queues for a node that is not there. Every wait ends: connecting and pings have deadlines, and a connection that ends
// rejects whatever waits for it.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "controller/requests.h"
#include "peer/identity.h"
#include "peer/methods.h"
#include "peer/server_options.h"
#include "planner/author.h"
#include "quorum/requests.h"
#include "raft/messages.h"
#include "runtime/shard.h"

namespace mq::peer {

// A link that receives responses needs no pings. One that waits in vain for a response pings at once.
enum class Upkeep : uint8_t {
  watched,   // always connected; an idle link pings every pingInterval
  kept,      // always connected; an idle link pings every quietPingInterval
  onDemand,  // as `kept`, but only from open() or post() until it has been unused for `linger`
};

struct LinkOptions {
  Duration connectTimeout = 3s;  // for connecting and greeting, of each address
  Duration pingInterval = 1s;
  Duration pingTimeout = 3s;  // without an answer for so long, the other side counts as gone
  Duration retryMin = 50ms;   // between two attempts: doubles from the one to the other
  Duration retryMax = 2s;
  Duration refusedRetryMax = 200ms;           // where the host is there and nobody listens: a process is about to start
  size_t messageBytesMax = kMessageBytesMax;  // of what is asked, and of what the other side answers
  size_t postedBytesMax = 32_MiB;             // posted and not answered yet
  Duration quietPingInterval = 10s;           // below ServerOptions::idleTimeout
  Duration linger = 60s;
  Upkeep upkeep = Upkeep::watched;
};

class Link {
 public:
  struct Target {
    NodeId node{kNoNode};  // kNoNode: whoever answers there
    Address address;
    Channel channel = Channel::control;
  };
  struct Figures {
    uint64_t connected = 0;
    uint64_t failed = 0;   // attempts to connect, and connections that ended
    uint64_t dropped = 0;  // messages
  };

  // `self` is read at each greeting and outlives the link.
  Link(Shard& shard, const Identity& self, Target target, LinkOptions options);
  ~Link() noexcept(false);
  KJ_DISALLOW_COPY(Link);

  const Target& target() const;
  void setUpkeep(Upkeep upkeep);
  // Precedes a call that may take `limit`. If the link was dormant, waits for its first attempt to connect, or for its
  // destruction, but no longer than `limit`.
  kj::Promise<void> open(Duration limit);
  bool isDormant() const;
  bool isUp() const;
  const std::optional<Identity>& reached() const;  // who answered last
  const std::string& problem() const;              // why it is away; empty while it is up, or before the first attempt
  size_t postedBytes() const;                      // that the other side has not received yet
  const Figures& figures() const;
  // It was up, the connection ended, and now the host refuses another one: that process is dead. A machine or a network
  // that is gone refuses nothing, so a process may be dead without this.
  bool wasRefused() const;
  bool isIdInUse() const;  // the last attempt failed because another process is connected there under this node's id
  // Called when it comes up, goes away, or becomes refused. Must not destroy the link.
  void onChange(std::function<void()> call);

  // One way. Delivered at most once; in order, while the link stays up.
  void post(const raft::Message& message);
  // How long the other side took to answer. Rejected when it is away (DISCONNECTED) or too slow (OVERLOADED).
  kj::Promise<Duration> ping(Duration limit);
  // What the other side knows of its cluster; wants it to let this node in. Rejected as ping().
  kj::Promise<quorum::NodeStatus> status(Duration limit);
  kj::Promise<quorum::NodeStatus> join(const quorum::JoinRequest& request, Duration limit);
  // Asks the controller there. Never rejected: notController when it is away or does not know such a request (nothing
  // was done), invalidRequest when it is larger than a message may be, requestTimedOut when the connection or the
  // patience ended before the answer (what was asked may still come to be).
  kj::Promise<Result<controller::Answered>> ask(const controller::Request& request, Duration limit,
                                                controller::SignedTicket ticket = {});
  // Never rejected: see Method::lost.
  template <class Request, class Response>
  kj::Promise<Result<Response>> call(const Method<Request, Response>& method, Request request, Duration limit) {
    auto result = std::make_shared<Result<Response>>();
    auto parameters = [&](Fields& fields) { method.parameters(fields, request); };
    auto results = [&method, result](Fields& fields) { method.results(fields, *result); };
    return send(method.name, parameters, results, limit).then([&method, result](Result<void>&& sent) {
      if (!sent) *result = Failure(method.lost.value_or(sent.errorCode()), sent.failure().message);
      return std::move(*result);
    });
  }

 private:
  // Calls `parameters` before it returns.
  kj::Promise<Result<void>> send(const char* method, const CopyFields& parameters, CopyFields results, Duration limit);

  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace mq::peer
