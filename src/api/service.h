// Service: runs the routes of the API on shard 0 of a broker, for HTTP clients, `mq explain` and other brokers.
//
// Every broker has one, also without http.listen, because the others need its part of their answers.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "admin/conditions.h"
#include "api/route.h"
#include "metrics/registry.h"
#include "peer/api_call.h"
#include "runtime/tasks.h"

namespace mq::telemetry {
struct ShardState;
}

namespace mq::monitor {
struct Event;
}

namespace mq::link {
class CutoverJobs;
}

namespace mq::monitor {
struct ClientConnection;
class ClientHistory;
class EventStore;
class GroupWatch;
class ResourceWatch;
class Sampler;
}  // namespace mq::monitor

namespace mq::api {

using monitor::ClientConnection, monitor::ClientHistory, monitor::EventStore, monitor::GroupWatch, monitor::Sampler;

class ListCache;
class TimestampCache;

struct ServiceOptions {
  // Sends a call to another broker, and is never rejected. Null: the node has no cluster.
  std::function<kj::Promise<Result<std::string>>(NodeId, peer::ApiCall, Duration limit)> forward = nullptr;
  std::vector<metrics::Registry*> registries = {};         // by shard
  std::vector<telemetry::ShardState*> clientMetrics = {};  // by shard
  std::string version = {};
  EventStore* events = nullptr;  // these outlive the service
  Sampler* sampler = nullptr;
  monitor::ResourceWatch* resources = nullptr;
  ClientHistory* clients = nullptr;
  // The connections of a shard. Called on that shard.
  std::function<std::vector<ClientConnection>(uint32_t shard)> connections = nullptr;
  std::function<kj::Promise<admin::Conditions>()> conditions = nullptr;  // of this node
};

// What the clients of one broker share.
struct Budgets {
  static constexpr size_t kCallsMax = 256;

  Budget calls{kCallsMax, "requests in progress"};  // streams included
  Budget streams{128, "open streams"};
  Budget searches{8, "searches running"};
  Budget responseBytes{64_MiB, "bytes of unsent responses"};
};

class Service {
 public:
  Service(admin::Context& context, ServiceOptions options);
  ~Service() noexcept(false);
  KJ_DISALLOW_COPY(Service);

  // Checks the arguments, and runs the route at its place. Never rejected.
  Reply call(const Route& route, security::Principal principal, Json arguments, Receiver receiver = {});
  // Runs a route on one broker, which may be this one. Never rejected.
  Reply callBroker(NodeId broker, std::string_view route, security::Principal principal, Json arguments,
                   Duration limit);
  // Runs a call that another broker has forwarded, and returns the JSON text of its result.
  Co<Result<std::string>> answerPeer(peer::ApiCall call);
  // Renews the gauges mq_findings_* in the background, unless they are recent.
  void countFindings();
  // In the background, so that an event outlives this broker. A broker that is down or overloaded gets no copy.
  void copyToOtherBrokers(const monitor::Event& event);
  // Ends all calls with BROKER_NOT_AVAILABLE, and refuses new ones.
  void stop();

  admin::Context& context() { return context_; }
  EventStore& events() const { return *options_.events; }
  Sampler& sampler() const { return *options_.sampler; }
  monitor::ResourceWatch& resources() const { return *options_.resources; }
  Budgets& budgets() { return budgets_; }
  ListCache& lists() const { return *lists_; }
  TimestampCache& timestamps() const { return *timestamps_; }
  GroupWatch& groups() const { return *groups_; }
  link::CutoverJobs& cutoverJobs() const { return *cutoverJobs_; }
  const ServiceOptions& options() const { return options_; }

 private:
  Reply runAtPlace(const Route& route, security::Principal principal, Json arguments);
  Reply runOn(NodeId broker, const Route& route, security::Principal principal, Json arguments, Duration limit);
  Reply runHere(const Route& route, security::Principal principal, Json arguments, Receiver receiver, Duration limit);
  Reply handle(const Route& route, security::Principal principal, Json arguments, Receiver receiver);
  // The reply, or the failure that the limit or stop() causes.
  Reply guarded(kj::Promise<Result<Json>> reply, const Route& route, Duration limit);

  admin::Context& context_;
  const ServiceOptions options_;
  bool isStopped_ = false;
  std::map<NodeId, size_t> copiesInFlight_;
  Instant nextCountAt_ = Instant::min();
  Budgets budgets_;
  const std::unique_ptr<ListCache> lists_;
  const std::unique_ptr<TimestampCache> timestamps_;
  kj::Canceler calls_;
  std::unique_ptr<GroupWatch> groups_;
  std::unique_ptr<link::CutoverJobs> cutoverJobs_;
  Tasks changes_;  // they outlive their clients
};

}  // namespace mq::api
