// Acceptor: the listening sockets, on shard 0. Spreads new connections over the shards in turn; refuses those over the
// limits, politely (closed at once, one rate-limited line, a metric) unless an idle one can be closed.
// The limits are max.connections and max.connections.per.ip as they are at that moment, and the reserved descriptors.
//
//   accept on shard 0 -> count -> adopt on shard n -> TLS handshake -> Server::serve -> (ends) -> count down on shard 0
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kafka/connection_rates.h"
#include "kafka/server.h"
#include "runtime/socket.h"
#include "runtime/tasks.h"
#include "runtime/tls_context.h"

namespace mq::kafka {

// Has the addresses, so that a port in use is found before anything else is done; clients are refused until
// Acceptor::start(). A port of 0 becomes the real one. Throws kj::Exception that names the address and the reason.
std::vector<kj::Own<Listener>> reserveListeners(Shard& shard, std::vector<ListenerOptions>& listeners);

class Acceptor {
 public:
  // `sockets` are those of reserveListeners(). Nobody is served before start(). `listeners` outlive the acceptor and
  // the servers' connections. `tls` has the port of each listener that uses TLS.
  Acceptor(Shard& shard, std::vector<kj::Own<Listener>> sockets, const std::vector<ListenerOptions>& listeners,
           std::vector<Server*> servers, const TlsPortsByName& tls = {});
  KJ_DISALLOW_COPY(Acceptor);

  void start();
  // The acceptor's own shard takes the new connections of each shard for which this is true.
  void avoidShards(std::function<bool(uint32_t)> isAvoided) { isAvoided_ = std::move(isAvoided); }
  // Takes no more connections and gives the ports back.
  void stop();

  size_t connectionCount() const { return count_; }
  // Shows the connections of each listener until the result is dropped, which must happen before the registry ends.
  std::vector<metrics::Registration> showMetrics(metrics::Registry& registry);

 private:
  // One accepted connection; counts down on shard 0 when it goes, wherever that is.
  class Ticket;
  struct Bound {
    kj::Own<Listener> listener;  // null after stop()
    const ListenerOptions* options;
    std::shared_ptr<TlsPort> tls;  // null: plaintext
    metrics::ListenerMetrics metrics = {};
  };
  Co<void> accept(Bound& bound);
  Co<void> admit(int descriptor, Bound& bound);
  Co<bool> makeRoom(std::string host);
  size_t countOf(const std::string& host) const { return perAddress_.contains(host) ? perAddress_.at(host) : 0; }
  void handOver(int descriptor, Bound& bound, const std::string& host);
  void greet(Server& server, int descriptor, Bound& bound, const std::string& host,
             ConnectionRates::Admission admission);  // on the server's shard
  const config::BrokerSettings& settings() const { return servers_[shard_.index()]->settings(); }
  size_t connectionsInMemory() const { return servers_[shard_.index()]->clientMemory().connectionsMax(); }
  std::optional<std::string> refusal(int descriptor, const std::string& host) const;
  void release(Bound& bound, const std::string& host);

  Shard& shard_;
  std::vector<Server*> servers_;
  ConnectionRates rates_;
  std::vector<Bound> bound_;
  size_t count_ = 0;
  std::map<std::string, size_t> perAddress_;  // always kept, since a limit may be set later
  uint32_t nextShard_ = 0;
  Instant nextSearchForIdle_, nextOwnClose_;
  std::set<std::string> searchedInVain_;  // addresses, until then; an empty one stands for all
  std::function<bool(uint32_t)> isAvoided_;
  Tasks tasks_;
};

}  // namespace mq::kafka
