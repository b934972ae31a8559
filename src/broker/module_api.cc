// The module "api": the routes of the JSON API, for this node's HTTP port, `mq explain` and the other brokers.
#include "api/replaced_copies.h"
#include "api/service.h"
#include "broker/module.h"
#include "config/http_api.h"
#include "kafka/server.h"
#include "monitor/history/client_history.h"
#include "monitor/history/event_store.h"
#include "monitor/history/sampler.h"
#include "monitor/resources/resource_watch.h"

namespace mq::broker {
namespace {

std::vector<monitor::ClientConnection> connectionsOf(const kafka::Server& server) {
  std::vector<monitor::ClientConnection> connections;
  for (const kafka::Session* session : server.sessions()) {
    const std::string software = fmt::format("{:.100} {:.100}", session->softwareName, session->softwareVersion);
    const kafka::SessionActivity& activity = session->activity;
    connections.push_back({.principal = session->principal,
                           .listener = session->listener.name,
                           .software = session->softwareName.empty() ? "" : software,
                           .since = session->connected,
                           .fetchedTopics = {activity.fetchedTopics.begin(), activity.fetchedTopics.end()},
                           .fetchingUntil = activity.fetchingUntil,
                           .transactionalId = activity.transactionalId,
                           .producedAt = activity.producedAt});
  }
  return connections;
}

monitor::PortUse portUseOf(kafka::Server& server) {
  monitor::PortUse use{.connections = server.connectionCount(),
                       .requestBytes = server.pool().used(),
                       .fetchSessions = server.fetchSessionCount()};
  const auto add = [](monitor::HolderTally& tally, const std::string& id, const std::string& host, uint64_t amount) {
    tally.add(id.empty() ? host : id, amount, id.empty() ? "" : host);
  };
  const Instant now = server.shard().now();
  const std::vector<const kafka::Session*> sessions = server.sessions();
  for (const kafka::Session* session : sessions) {
    const security::Principal& client = session->principal;
    add(use.clients, client.clientId, client.host, 1);
    const auto time = static_cast<uint64_t>(1e6 * session->activity.requestTime.share(now));
    if (time > 0) add(use.busyClients, client.clientId, client.host, time);
    use.requestTime += time;
    ++use.byAddress[client.host];
  }
  for (const auto& [client, count] : std::exchange(server.newProducers(), {}))
    add(use.newProducers, client.first, client.second, count);
  return use;
}

DiskSpace leastFreeSpace(const storage::Disks& disks) {
  std::optional<storage::DirectoryUsage> least;
  for (const storage::DiskStatus& disk : disks.status())
    if (disk.state == storage::DiskState::online && (!least || disk.usage.availableBytes < least->availableBytes))
      least = disk.usage;
  const storage::DirectoryUsage usage = least.value_or(disks.home().usage());
  return {.total = usage.totalBytes, .available = usage.availableBytes};
}

class ApiModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    node_.peerHandlers.on(peer::kCallApi, [this](peer::ApiCall call) -> kj::Promise<Result<std::string>> {
      if (lacksLogin(call)) {
        return Result<std::string>(failure(
            Error::clusterAuthorizationFailed,
            "Broker {} needs a login on every listener, and the broker that forwarded this request asked for none.",
            node_.id));
      }
      if (node_.api != nullptr) return node_.api->answerPeer(std::move(call));
      return Result<std::string>(failure(Error::brokerNotAvailable, "Broker {} is starting or stopping.", node_.id));
    });
    co_return;
  }

  Co<void> join() override {
    events_ = std::make_unique<monitor::EventStore>(node_.first, node_.id, node_.options.dataDirectory,
                                                    [this] { return !node_.directory().offlineReason(); });
    co_await events_->load();
    node_.controller->setEventLog(events_.get());
    node_.recordEvent = [this](const planner::Event& change) {
      const monitor::Event event = events_->record(change);
      if (node_.api != nullptr) node_.api->copyToOtherBrokers(event);
    };
  }

  Co<void> serve() override {
    api::ServiceOptions options{.version = node_.options.version, .events = events_.get()};
    for (kafka::Server* server : node_.servers) options.clientMetrics.push_back(&server->clientMetrics());
    if (node_.neighbours) {
      options.forward = [this](NodeId broker, const peer::ApiCall& call, Duration limit) {
        return node_.neighbours->call(peer::kCallApi, broker, call, limit);
      };
    }
    for (ShardBase* base : node_.shards) options.registries.push_back(&base->metrics);
    co_await startClientHistory();
    options.clients = clients_;
    options.conditions = [this] { return node_.conditions(node_.first); };
    options.connections = [servers = node_.servers](uint32_t shard) { return connectionsOf(*servers[shard]); };
    auto sampler = std::make_unique<monitor::Sampler>(*node_.servers[0], options.registries,
                                                      [this] { return leastFreeSpace(*node_.disks); });
    options.sampler = sampler.get();
    node_.first.atEnd([sampler = std::move(sampler)] {});
    monitor::ResourceProbes probes{
        .port = [servers = node_.servers](uint32_t shard) { return portUseOf(*servers[shard]); },
        .process = node_.options.process,
        .memoryBytesMax = node_.options.memoryBytesMax,
        .inodes = node_.options.inodeUse,
        .clientMemory = node_.clientMemory};
    auto resources = std::make_unique<monitor::ResourceWatch>(*node_.servers[0], *options.sampler, std::move(probes));
    options.resources = resources_ = resources.get();
    node_.first.atEnd([resources = std::move(resources)] {});
    auto service = std::make_unique<api::Service>(*node_.servers[0], std::move(options));
    node_.api = service.get();
    node_.first.atEnd([service = std::move(service)] {});
    if (node_.neighbours)
      tasks_.add(api::deleteReplacedCopies(*node_.api, [this] { return node_.logs[0]->setAside(); }));
    co_return;
  }

  Co<void> interrupt() override {
    tasks_.cancelAll();
    if (api::Service* service = std::exchange(node_.api, nullptr)) service->stop();
    if (resources_ != nullptr) resources_->stop();
    co_return;
  }

  Co<void> close() override {
    if (!events_) co_return;
    if (clients_ != nullptr) co_await clients_->close();
    node_.controller->setEventLog(nullptr);
    node_.recordEvent = nullptr;
    co_await events_->close();
  }

 private:
  // A broker without logins must not open the data of one that has them. A broker's own calls have no client host.
  bool lacksLogin(const peer::ApiCall& call) const {
    if (call.principal != security::kAnonymous || call.host.empty()) return false;
    return std::ranges::all_of(node_.settings.listeners, [this](const config::Endpoint& endpoint) {
      return config::needsLogin(node_.settings.security.listener(endpoint.listenerName()));
    });
  }

  Co<void> startClientHistory() {
    std::vector<security::IncidentLog*> logs;
    logs.reserve(node_.servers.size());
    for (kafka::Server* server : node_.servers) logs.push_back(&server->audit().incidents());
    auto history = std::make_unique<monitor::ClientHistory>(node_.first, std::move(logs), *events_);
    clients_ = history.get();
    node_.first.atEnd([history = std::move(history)] {});
    return clients_->start();
  }

  monitor::ClientHistory* clients_ = nullptr;
  monitor::ResourceWatch* resources_ = nullptr;
  std::unique_ptr<monitor::EventStore> events_;
  Tasks tasks_{node_.first.log(), "api"};
};

}  // namespace

std::unique_ptr<Module> makeApiModule(NodeParts& node) { return std::make_unique<ApiModule>(node); }

}  // namespace mq::broker
