#include "kafka/listener.h"

#include <algorithm>

#include <kj/debug.h>

#include "base/check.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "runtime/tls_session.h"
#include "runtime/tls_stream.h"
#include "security/refusal.h"

namespace mq::kafka {
namespace {

// The time of a handshake counts from its turn, and a client that has given up by then costs no signature.
Co<kj::Own<Stream>> shakeHandsInTurn(Server& server, kj::Own<Stream> stream, std::shared_ptr<TlsPort> tls,
                                     Duration limit) {
  Buffer hello(1_KiB);
  hello.resize(co_await server.shard().within(limit, stream->tryRead(hello.data(), 1, hello.size())));
  auto gone = stream->whenPeerClosed().then([] {
    kj::throwFatalException(KJ_EXCEPTION(DISCONNECTED, "the client closed the connection before its TLS handshake"));
  });
  if (!hello.empty() && hello.front() == kTlsFirstByte)
    co_await server.admission().nextLogin().exclusiveJoin(kj::mv(gone));
  kj::Promise<kj::Own<Stream>> secured =
      acceptTls(server.shard(), Pool::login, kj::mv(stream), std::move(tls), std::move(hello));
  co_return co_await server.shard().within(limit, kj::mv(secured));
}

Co<void> serveWithSasl(Server& server, kj::Own<Stream> stream, const ListenerOptions& options, kj::Own<void> ticket) {
  co_await server.admission().nextLogin();
  server.serve(kj::mv(stream), options, kj::mv(ticket));
}

Co<void> serveWithTls(Server& server, kj::Own<Stream> stream, const ListenerOptions& options,
                      std::shared_ptr<TlsPort> tls, kj::Own<void> ticket) {
  const security::Principal stranger{.host = plainHost(stream->peer().host)};
  const int32_t timeoutMs = server.settings().security.loginTimeoutMs;
  try {
    stream = co_await shakeHandsInTurn(server, kj::mv(stream), std::move(tls), durationOfMs(timeoutMs));
  } catch (const kj::Exception& reason) {
    if (reason.getType() == kj::Exception::Type::DISCONNECTED) {  // port probes do that all day
      server.shard().log().debug("connection-failed", "{}: {}", stranger.host, describe(reason));
    } else {
      server.audit().loginFailed(stranger, options.name, "TLS",
                                 reason.getType() == kj::Exception::Type::OVERLOADED
                                     ? fmt::format("the TLS handshake took more than {} ms", timeoutMs)
                                     : describe(reason));
    }
    co_return;
  }
  server.serve(kj::mv(stream), options, kj::mv(ticket));
}

}  // namespace

class Acceptor::Ticket {
 public:
  Ticket(Shard& here, Acceptor& acceptor, Bound& bound, std::string host)
      : here_(here), acceptor_(acceptor), bound_(bound), host_(std::move(host)) {}
  ~Ticket() {
    here_.post(acceptor_.shard_.index(),
               [&acceptor = acceptor_, &bound = bound_, host = std::move(host_)] { acceptor.release(bound, host); });
  }
  KJ_DISALLOW_COPY(Ticket);

 private:
  Shard& here_;
  Acceptor& acceptor_;
  Bound& bound_;
  std::string host_;
};

std::vector<kj::Own<Listener>> reserveListeners(Shard& shard, std::vector<ListenerOptions>& listeners) {
  std::vector<kj::Own<Listener>> sockets;
  for (ListenerOptions& listener : listeners) {
    sockets.push_back(shard.network().reserve(listener.listen));
    listener.listen.port = sockets.back()->local().port;
  }
  return sockets;
}

Acceptor::Acceptor(Shard& shard, std::vector<kj::Own<Listener>> sockets, const std::vector<ListenerOptions>& listeners,
                   std::vector<Server*> servers, const TlsPortsByName& tls)
    : shard_(shard),
      servers_(std::move(servers)),
      rates_(*servers_[shard.index()]),
      tasks_(shard.log(), "accept-failed") {
  for (size_t i = 0; i < listeners.size(); ++i) {
    const auto port = tls.find(listeners[i].name);
    MQ_CHECK(port != tls.end() || !listeners[i].security.usesTls(), listeners[i].name);
    bound_.push_back({kj::mv(sockets[i]), &listeners[i], port == tls.end() ? nullptr : port->second});
  }
}

std::vector<metrics::Registration> Acceptor::showMetrics(metrics::Registry& registry) {
  std::vector<metrics::Registration> shown;
  shown.reserve(bound_.size());
  for (Bound& bound : bound_) shown.push_back(registry.add(bound.metrics, {.value = bound.options->name}));
  return shown;
}

void Acceptor::start() {
  for (Bound& bound : bound_) tasks_.add(accept(bound));
}

void Acceptor::stop() {
  tasks_.cancelAll();
  for (Bound& bound : bound_) bound.listener = nullptr;
}

Co<void> Acceptor::accept(Bound& bound) {
  for (;;) {
    const int descriptor = co_await bound.listener->acceptDescriptor();
    try {
      co_await admit(descriptor, bound);
    } catch (const kj::Exception& reason) {
      shard_.log().debug("connection-failed", "on accept: {}", describe(reason));
    }
    if (const Duration pause = rates_.accepted(); pause > 0s) co_await shard_.after(pause);
    if (!servers_[shard_.index()]->admission().hasTime()) co_await servers_[shard_.index()]->admission().nextTurn(0);
  }
}

std::optional<std::string> Acceptor::refusal(int descriptor, const std::string& host) const {
  if (count_ >= static_cast<size_t>(settings().connectionsMax))
    return fmt::format("{} open, which is the limit of max.connections",
                       counted(count_, "connection is", "connections are"));
  if (count_ >= connectionsInMemory())
    return fmt::format("{} connections are open, which is all that client.state.max.bytes allows", count_);
  const size_t fromHost = countOf(host);
  if (fromHost >= static_cast<size_t>(settings().connectionsPerAddressMax))
    return fmt::format("{} open, which is the limit of max.connections.per.ip",
                       counted(fromHost, "connection from this address is", "connections from this address are"));
  if (shard_.network().isReserved(descriptor, Port::kafka)) {
    return fmt::format(
        "{} open, and the remaining file descriptors are reserved for logs and peers; raise the hard limit of open "
        "files (ulimit -Hn, LimitNOFILE)",
        counted(count_, "connection is", "connections are"));
  }
  return std::nullopt;
}

// At a limit, the connection that has been idle for longest gives way: of the broker, or of the address whose limit it
// is.
Co<bool> Acceptor::makeRoom(std::string host) {
  constexpr Duration kShardAnswersWithin = 100ms, kSearchesEvery = 100ms;
  constexpr Duration kIdleFrom = 5500ms;
  const auto ownLimit = static_cast<size_t>(settings().connectionsPerAddressMax);
  if (count_ > std::min<size_t>(settings().connectionsMax, connectionsInMemory()) || countOf(host) > ownLimit)
    co_return false;
  // An address with most of the connections replaces only a few at a time. A leak would otherwise never be refused.
  const bool hasMost = 2 * countOf(host) > count_;
  if (hasMost && shard_.now() < nextOwnClose_) co_return false;
  if (countOf(host) < ownLimit) host.clear();
  if (shard_.now() >= nextSearchForIdle_) searchedInVain_.clear();
  if (searchedInVain_.contains(host)) co_return false;
  const auto ask = [&](uint32_t index, auto question) {
    return shard_.within(kShardAnswersWithin, shard_.call(index, std::move(question))).catch_([](kj::Exception&&) {
      return std::invoke_result_t<decltype(question)>();
    });
  };
  Server::Idlest idlest;
  uint32_t owner = 0;
  for (uint32_t index = 0; index < servers_.size(); ++index) {
    if (isAvoided_ && isAvoided_(index)) continue;
    auto search = [server = servers_[index], host] { return server->idlest(host); };
    const Server::Idlest found = co_await ask(index, std::move(search));
    if (found.idleFor > idlest.idleFor) std::tie(idlest, owner) = std::pair(found, index);
  }
  if (idlest.idleFor < kIdleFrom) {
    if (searchedInVain_.empty()) nextSearchForIdle_ = shard_.now() + kSearchesEvery;
    searchedInVain_.insert(host);
    co_return false;
  }
  if (hasMost) nextOwnClose_ = std::max(nextOwnClose_, shard_.now() - kIdleFrom) + kSearchesEvery;
  const size_t before = count_;
  auto close = [server = servers_[owner], idlest] { return server->closeIfStillIdle(idlest); };
  const bool isClosed = co_await ask(owner, std::move(close));
  for (const Instant end = shard_.now() + kShardAnswersWithin; isClosed && count_ >= before && shard_.now() < end;)
    co_await shard_.after(1ms);
  co_return isClosed;
}

Co<void> Acceptor::admit(int descriptor, Bound& bound) {
  kj::Own<Stream> stream = shard_.network().adopt(descriptor);
  const std::string host = plainHost(stream->peer().host);
  if (refusal(descriptor, host)) {
    if (co_await makeRoom(host)) {
      descriptor = shard_.network().renumber(stream->release());
      stream = shard_.network().adopt(descriptor);
    }
  }
  const std::optional<std::string> why = refusal(descriptor, host);
  if (!why) co_return handOver(stream->release(), bound, host);
  servers_[shard_.index()]->metrics().connectionsRefused.add();
  shard_.log().warning("connection-refused", "{}: {}", stream->peer().toString(), *why);
  security::recordRefusal(servers_[shard_.index()]->audit().incidents(), {.host = host}, security::kConnectionRequest,
                          "Listener:" + bound.options->name, {Error::policyViolation, *why}, shard_.wallNow());
}

void Acceptor::handOver(int descriptor, Bound& bound, const std::string& host) {
  ++count_;
  bound.metrics.connections.add();
  ++perAddress_[host];
  const uint32_t target = isAvoided_ && isAvoided_(nextShard_) ? shard_.index() : nextShard_;
  nextShard_ = (nextShard_ + 1) % static_cast<uint32_t>(servers_.size());
  const ConnectionRates::Admission admission = rates_.admit(host);
  auto adopt = [this, &server = *servers_[target], &bound, descriptor, host, admission] {
    greet(server, descriptor, bound, host, admission);
  };
  if (target == shard_.index()) {
    adopt();
  } else {
    shard_.post(target, std::move(adopt));
  }
}

void Acceptor::greet(Server& server, int descriptor, Bound& bound, const std::string& host,
                     ConnectionRates::Admission admission) {
  Shard& here = server.shard();
  auto ticket = kj::heap<Ticket>(here, *this, bound, host);
  auto failed = kj::runCatchingExceptions([&] {
    auto serve = [&server, &options = *bound.options, tls = bound.tls, isRefused = admission.isRefused,
                  stream = here.network().adopt(descriptor), ticket = kj::mv(ticket)]() mutable {
      if (isRefused) return;
      if (tls == nullptr && options.security.usesSasl())
        return server.tasks().add(serveWithSasl(server, kj::mv(stream), options, kj::mv(ticket)));
      if (tls == nullptr) return server.serve(kj::mv(stream), options, kj::mv(ticket));
      server.tasks().add(serveWithTls(server, kj::mv(stream), options, tls, kj::mv(ticket)));
    };
    if (admission.hold == 0s) return serve();
    server.tasks().add(here.after(admission.hold).then(kj::mv(serve)));
  });
  KJ_IF_MAYBE (e, failed) here.log().debug("connection-failed", "on accept: {}", describe(*e));
}

void Acceptor::release(Bound& bound, const std::string& host) {
  --count_;
  bound.metrics.connections.subtract();
  auto found = perAddress_.find(host);
  if (--found->second == 0) perAddress_.erase(found);
}

}  // namespace mq::kafka
