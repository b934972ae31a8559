#include "http/server.h"

#include <optional>
#include <utility>

#include "http/api_front.h"
#include "http/connection.h"
#include "http/metrics_guard.h"
#include "http/probes.h"
#include "runtime/tasks.h"
#include "runtime/tls_stream.h"

namespace mq::http {

class Server::Impl {
 public:
  Impl(Shard& shard, Options options, Providers providers)
      : shard_(shard),
        options_(std::move(options)),
        providers_(std::move(providers)),
        connections_(options_.connectionsMax + (options_.api != nullptr ? api::Budgets::kCallsMax : 0)),
        listener_(shard.network().listen(options_.listen)),
        tasks_(shard.log(), "http") {
    if (options_.api != nullptr) api_.emplace(shard, options_, providers_);
    if (options_.metricsLogin != nullptr) metricsGuard_.emplace(*options_.metricsLogin, providers_);
    tasks_.add(acceptAll());
  }

  const Address& local() const { return listener_->local(); }

 private:
  Co<void> acceptAll() {
    for (size_t count = 1;; ++count) {
      const int descriptor = co_await listener_->acceptDescriptor();
      const bool isReserved = shard_.network().isReserved(descriptor, Port::http);
      tasks_.add(admit(shard_.network().adopt(descriptor), isReserved ? spareConnections_ : connections_));
      // Displaced connections close meanwhile, and new ones get to send their requests.
      if (count % kSpareConnections == 0) co_await shard_.after(0ms);
      if (displaced_ < kDisplacedPerPause) continue;
      // A displaced connection may leave a handshake or a page in the pool's queue. This wait bounds that queue.
      displaced_ = 0;
      kj::Promise<void> drained = shard_.run(Pool::compute, [] {});
      co_await drained.exclusiveJoin(shard_.after(1s));
    }
  }

  Co<void> admit(kj::Own<Stream> stream, ConnectionTable& table) {
    const Address peer = stream->peer();
    ConnectionTable::Entry entry(table, peer.host);
    kj::Promise<void> displaced = entry.whenDisplaced().then([&] {
      ++displaced_;
      shard_.log().warning("http-connections",
                           "closed the HTTP connection from {}, because other clients need its descriptor or memory",
                           peer.toString());
    });
    kj::Promise<void> serving = serve(kj::mv(stream), entry);
    co_await serving.exclusiveJoin(kj::mv(displaced));
  }

  Co<void> serve(kj::Own<Stream> stream, ConnectionTable::Entry& entry) {
    std::string peer = stream->peer().toString();
    try {
      if (options_.tls != nullptr) {
        kj::Promise<kj::Own<Stream>> secured = acceptTls(shard_, Pool::compute, kj::mv(stream), options_.tls);
        stream = co_await shard_.within(options_.headTimeout, kj::mv(secured));
      }
    } catch (const kj::Exception& exception) {
      if (exception.getType() != kj::Exception::Type::DISCONNECTED)
        shard_.log().warning("http-tls-failed", "TLS handshake with {}: {}", peer, describe(exception));
      co_return;
    }
    try {
      const RequestHandler handler = [this](Exchange& exchange) { return answer(exchange); };
      co_await serveConnection(shard_, options_, kj::mv(stream), entry, handler);
    } catch (const kj::Exception& exception) {
      // A peer that left, sent noise or fell asleep is its own trouble.
      shard_.log().debug("http-closed", "connection from {}: {}", peer, describe(exception));
    }
  }

  kj::Promise<void> answer(Exchange& exchange) {
    if (isProbe(exchange.request())) return serveProbe(exchange);
    if (api_) return api_->answer(exchange);
    return exchange.send({404, kPlainType,
                          "not found; try /livez, /readyz?verbose, /metrics\n"
                          "The JSON API and the console are off on this node. To turn them on, start a node that has "
                          "the broker role with --set http.api.enable=true\n"});
  }

  Co<void> serveProbe(Exchange& exchange) {
    const Request& request = exchange.request();
    std::optional<Answer> page;
    if (metricsGuard_ && showsDetails(request)) page = co_await metricsGuard_->refusal(exchange);
    if (!page && request.path == "/metrics") {
      const security::Principal scraper{.host = exchange.socket().peer().host};
      co_await exchange.countMemory(metricsBytes_, scraper).reserve(kMetricsPageBytes);
    }
    if (!page) page = co_await answerProbe(shard_, options_, providers_, request);
    co_await exchange.send(std::move(*page));
  }

  static constexpr size_t kSpareConnections = 4;
  static constexpr size_t kDisplacedPerPause = 64;
  static constexpr size_t kMetricsPageBytes = 16_MiB;  // reserved until the size of the page is known

  Shard& shard_;
  const Options options_;
  const Providers providers_;
  std::optional<ApiFront> api_;
  std::optional<MetricsGuard> metricsGuard_;
  api::Budget metricsBytes_{4 * kMetricsPageBytes, "bytes of unsent metrics"};
  ConnectionTable connections_;
  // These use descriptors that are reserved for logs and peers, so that probes get an answer when no other is left.
  ConnectionTable spareConnections_{kSpareConnections};
  size_t displaced_ = 0;  // since the last pause
  kj::Own<Listener> listener_;
  Tasks tasks_;
};

Server::Server(Shard& shard, Options options, Providers providers)
    : impl_(std::make_unique<Impl>(shard, std::move(options), std::move(providers))) {}
Server::~Server() noexcept(false) = default;

const Address& Server::local() const { return impl_->local(); }

}  // namespace mq::http
