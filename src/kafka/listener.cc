#include "kafka/listener.h"

#include <algorithm>

namespace mq::kafka {

class Acceptor::Ticket {
 public:
  Ticket(Shard& here, Acceptor& acceptor, std::string host)
      : here_(here), acceptor_(acceptor), host_(std::move(host)) {}
  ~Ticket() {
    here_.post(acceptor_.shard_.index(), [&acceptor = acceptor_, host = std::move(host_)] { acceptor.release(host); });
  }
  KJ_DISALLOW_COPY(Ticket);

 private:
  Shard& here_;
  Acceptor& acceptor_;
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
                   std::vector<Server*> servers)
    : shard_(shard),
      servers_(std::move(servers)),
      largeRequests_(
          static_cast<size_t>(std::max<int64_t>(settings().requestBytesMax, settings().requestMemoryBytes / 2))),
      tasks_(shard.log(), "accept-failed") {
  for (size_t i = 0; i < listeners.size(); ++i) bound_.push_back({kj::mv(sockets[i]), &listeners[i]});
}

void Acceptor::start() {
  for (Server* server : servers_) {
    auto connectBudget = [server, &budget = largeRequests_] {
      server->pool().borrowWith([server, &budget](size_t bytes) { return budget.borrow(server->shard(), bytes); });
    };
    if (server == servers_[shard_.index()]) {
      connectBudget();
    } else {
      shard_.post(server->shard().index(), connectBudget);  // arrives before the shard's first connection
    }
  }
  for (Bound& bound : bound_) tasks_.add(accept(*bound.listener, *bound.options));
}

void Acceptor::stop() {
  tasks_.cancelAll();
  bound_.clear();
}

Co<void> Acceptor::accept(Listener& listener, const ListenerOptions& options) {
  for (;;) handOver(co_await listener.acceptDescriptor(), options);
}

std::optional<std::string> Acceptor::refusal(int descriptor, const std::string& host) const {
  if (count_ >= static_cast<size_t>(settings().connectionsMax))
    return fmt::format("{} connections are open, which is the limit of max.connections", count_);
  auto found = perAddress_.find(host);
  const size_t fromHost = found == perAddress_.end() ? 0 : found->second;
  if (fromHost >= static_cast<size_t>(settings().connectionsPerAddressMax))
    return fmt::format("{} connections from this address are open, which is the limit of max.connections.per.ip",
                       fromHost);
  if (shard_.network().isReserved(descriptor, Port::kafka)) {
    return fmt::format(
        "{} connections are open, and the remaining file descriptors are reserved for logs and peers; raise the hard "
        "limit of open files (ulimit -Hn, LimitNOFILE)",
        count_);
  }
  return std::nullopt;
}

void Acceptor::handOver(int descriptor, const ListenerOptions& options) {
  std::string host;
  auto failed = kj::runCatchingExceptions([&] {
    kj::Own<Stream> stream = shard_.network().adopt(descriptor);
    host = plainHost(stream->peer().host);
    if (auto why = refusal(descriptor, host)) {
      servers_[shard_.index()]->metrics().connectionsRefused.add();
      shard_.log().warning("connection-refused", "{}: {}", stream->peer().toString(), *why);
      descriptor = -1;
    } else {
      descriptor = stream->release();
    }
  });
  KJ_IF_MAYBE (e, failed) return shard_.log().debug("connection-failed", "on accept: {}", describe(*e));
  if (descriptor < 0) return;
  ++count_;
  ++perAddress_[host];
  const uint32_t target = nextShard_;
  nextShard_ = (nextShard_ + 1) % static_cast<uint32_t>(servers_.size());
  auto adopt = [this, &server = *servers_[target], &options, descriptor, host] {
    greet(server, descriptor, options, host);
  };
  if (target == shard_.index()) {
    adopt();
  } else {
    shard_.post(target, std::move(adopt));
  }
}

void Acceptor::greet(Server& server, int descriptor, const ListenerOptions& options, const std::string& host) {
  Shard& here = server.shard();
  auto ticket = kj::heap<Ticket>(here, *this, host);
  auto failed =
      kj::runCatchingExceptions([&] { server.serve(here.network().adopt(descriptor), options, kj::mv(ticket)); });
  KJ_IF_MAYBE (e, failed) here.log().debug("connection-failed", "on accept: {}", describe(*e));
}

void Acceptor::release(const std::string& host) {
  --count_;
  auto found = perAddress_.find(host);
  if (--found->second == 0) perAddress_.erase(found);
}

}  // namespace mq::kafka
