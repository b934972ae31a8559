// Server: the HTTP port. It serves the probes and metrics (probes.h) and, if Options::api is set, the JSON API and the
// console (api_front.h).
//
// Lives on one shard and is bounded there: in connections, in the size and time of a request's head (KJ reads at most
// some 64 KiB of it), and in the time of a connection, so that a reader that has fallen asleep holds nothing for long.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "metrics/condition.h"
#include "metrics/registry.h"
#include "runtime/shard.h"
#include "runtime/tls_context.h"

namespace mq::api {
class Service;
}

namespace mq::config {
struct BrokerSettings;
}

namespace mq::http {

struct Options {
  Address listen;
  std::string version;                          // shown in mq_build_info
  size_t connectionsMax = 64;                   // besides those with a call of the API; see connection_table.h
  size_t seriesMax = 50000;                     // metrics.series.max
  Duration headTimeout = 10s;                   // for the head of a request, from the connection or its first byte
  Duration idleTimeout = 5s;                    // between requests
  Duration connectionTimeout = 60s;             // then it is cut; from half of it on, answers end it
  std::shared_ptr<TlsPort> tls = nullptr;       // null: plaintext
  const config::BrokerSettings* api = nullptr;  // the settings of the API, which outlive the server; null: it is off
  const config::BrokerSettings* metricsLogin = nullptr;  // as `api`; null: /metrics needs no login
};

// Something that must be so before clients should come.
struct Check {
  std::string name;
  bool ready = false;
  std::string reason;  // why not
};

struct Providers {
  // Both are called on the server's shard, for each request that asks.
  std::function<std::vector<Check>()> readiness;
  std::function<std::vector<metrics::Registry*>()> registries;  // by shard, as far as they exist; they stay
  // What is wrong with the node or its cluster, for /readyz?verbose. Does not change the status. May be null.
  std::function<kj::Promise<std::vector<metrics::Condition>>()> conditions = nullptr;
  // Called for each request of the API. Returns null while the node starts or stops. The service outlives the server.
  std::function<api::Service*()> api = nullptr;
  // Why /livez must fail; empty while every event loop responds. May be null.
  std::function<std::string()> stuck = nullptr;
  // The further checks of /readyz?in-sync. May be null.
  std::function<std::vector<Check>()> inSync = nullptr;
};

class Server {
 public:
  // Listens from here on. Throws (kj::Exception) naming the address if it cannot.
  Server(Shard& shard, Options options, Providers providers);
  ~Server() noexcept(false);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  const Address& local() const;  // with the real port when 0 was asked

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace mq::http
