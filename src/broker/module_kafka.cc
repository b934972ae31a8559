// The module "kafka": the listeners and request handlers, and the registration that makes the node a broker.
#include "api/explain/question.h"
#include "api/group_survey.h"
#include "api/key_store_trial.h"
#include "broker/advertised_host.h"
#include "broker/cluster_contact.h"
#include "broker/hand_over.h"
#include "broker/incarnation_file.h"
#include "broker/kept_logs.h"
#include "broker/module.h"
#include "broker/options.h"
#include "broker/registration.h"
#include "broker/replica_logs.h"
#include "controller/balancer.h"
#include "coordinator/group_coordinator.h"
#include "kafka/listener.h"
#include "kafka/plain_batches.h"
#include "kafka/server.h"
#include "link/sync.h"
#include "planner/keeping.h"
#include "security/usage.h"

namespace mq::broker {
namespace {

class KafkaModule final : public Module {
 public:
  explicit KafkaModule(NodeParts& node) : Module(node) {
    for (const config::Endpoint& endpoint : node.settings.listeners)
      listeners_.push_back({.name = endpoint.listenerName(),
                            .listen = endpoint.address,
                            .security = node.settings.security.listener(endpoint.listenerName())});
    sockets_ = kafka::reserveListeners(node.first, listeners_);
  }

  Co<void> join() override {
    std::optional<Duration> heartbeat;
    if (node_.isClustered()) heartbeat = std::chrono::milliseconds(node_.settings.brokerHeartbeatMs);
    for (const kafka::ListenerOptions& listener : listeners_) {
      if (!advertisedOf(listener.name).empty()) continue;
      std::string host = co_await defaultHostOf(listener);
      defaultHosts_[listener.name] = std::move(host);
    }
    registration_ = std::make_unique<Registration>(node_.first, *node_.controller, brokerRegistration(), heartbeat);
    node_.followMetadata(
        [this](const metadata::ImageRef&, const metadata::Delta&) { registration_->metadataChanged(); });
    co_await registration_->begin();
    if (node_.isClustered()) storeIncarnation(false);
  }

  Co<void> serve() override {
    co_await node_.buildOnShards(node_.servers, [this](Shard& shard, ShardBase& base) {
      kafka::ServerOptions options{{node_.id, node_.options.config, node_.options.dataDirectory}};
      options.conditions = [this](Shard& from) { return node_.conditionTexts(from); };
      options.plugins = node_.options.plugins;
      options.plainBatches = plainBatches_;
      options.budgets = budgets_;
      options.credentials = node_.credentials;
      options.quotas = node_.quotas;
      options.shares = node_.shares;
      options.tiering = node_.tiering;
      options.copiers = node_.copiers;
      options.disks = node_.disks.get();
      options.inspectKept = [this](Shard& from, const TopicId& topic, bool spares) {
        return from.call(0, [this, topic, spares]() -> kj::Promise<std::vector<planner::KeptReport>> {
          return inspectKeptLogs(node_, {topic, spares});
        });
      };
      options.measureBrokers = [this](Shard& from) {
        return from.call(0, [this]() -> kj::Promise<std::vector<balance::SpaceReport>> {
          if (!node_.neighbours) return std::vector<balance::SpaceReport>();
          return controller::measureBrokers(*node_.neighbours, node_.controller->image());
        });
      };
      options.tlsPorts = node_.tls;
      options.tryKeyStores = [this](Shard& from, const auto& principal, const auto& resource, const auto& next) {
        return from.call(0, [this, principal, resource, next]() -> kj::Promise<Result<void>> {
          if (node_.api != nullptr) return api::tryKeyStores(*node_.api, principal, resource, next);
          return Result<void>(failure(Error::brokerNotAvailable, "Broker {} is starting or stopping.", node_.id));
        });
      };
      options.highWatermarks = [this](Shard& from, const std::vector<TopicPartition>& partitions) {
        return from.call(0, [this, partitions]() -> kj::Promise<std::vector<int64_t>> {
          if (node_.api != nullptr) return api::highWatermarksOf(*node_.api, partitions);
          return std::vector<int64_t>(partitions.size(), -1);
        });
      };
      options.checkNoGroups = [this](Shard& from, const auto& principal, const std::string& type) {
        return from.call(0, [this, principal, type]() -> kj::Promise<Result<void>> {
          if (node_.api != nullptr) return api::checkNoGroups(*node_.api, principal, type);
          return Result<void>(failure(Error::brokerNotAvailable, "Broker {} is starting or stopping.", node_.id));
        });
      };
      options.record = [this](Shard& from, planner::Event event) {
        from.post(0, [this, event = std::move(event)] {
          if (node_.recordEvent) node_.recordEvent(event);
        });
      };
      options.linkSync = &node_.linkSync;
      options.admitGroup = [this](Shard& from, const std::string& group, admin::GroupUse use) {
        return from.call(0, [this, group, use]() -> kj::Promise<Result<void>> {
          if (node_.linkSync != nullptr) return node_.linkSync->admit(group, use);
          return Result<void>(Error::coordinatorLoadInProgress);
        });
      };
      options.explain = [this](Shard& from, const security::Principal& principal,
                               const wire::ExplainRequest& question) {
        return from.call(0, [this, principal, question] { return explain(principal, question); });
      };
      return std::make_unique<kafka::Server>(shard, std::move(options), base.feed,
                                             controller::ControllerClient(shard, *node_.controller), node_.coordinators,
                                             base.metrics);
    });
    acceptor_ = std::make_unique<kafka::Acceptor>(node_.first, std::exchange(sockets_, {}), listeners_, node_.servers,
                                                  node_.tlsPorts);
    node_.first.atEnd([shown = acceptor_->showMetrics(node_.shards[0]->metrics)] {});
    acceptor_->avoidShards([this](uint32_t shard) { return node_.watchdog.isLate(shard); });
    acceptor_->start();
    registration_->onState(
        [this](const elections::BrokerState& state) { contact_.follow(state, registration_->quorumSilence()); });
    co_await registration_->serve(
        [this]() -> kj::Promise<elections::BrokerLoad> { return load(); },
        [this]() -> kj::Promise<std::vector<elections::ReplicaLog>> { return logsToCompare(); });
  }

  Co<void> describe(Serving& serving) override {
    for (const kafka::ListenerOptions& listener : listeners_) {
      const std::string address = listener.listen.toString();
      serving.listening.push_back(listener.name == config::kDefaultListenerName ? address
                                                                                : listener.name + "=" + address);
      serving.advertised.push_back(advertisedOf(listener.name));
    }
    co_return;
  }

  Co<void> leave() override {
    // After a disk failure the node does not wait: its connections close, and other brokers take over.
    if (node_.hasServed && node_.isClustered() && !node_.disks->offlineReason())
      co_await handOverAtStop(node_, *registration_, *acceptor_);
    sockets_.clear();
    if (acceptor_) acceptor_->stop();
  }

  Co<void> drain() override {
    co_await node_.onShards(node_.servers, [](kafka::Server& server) { return server.drain(); });
    if (registration_) registration_->stop();
    contact_.stop();
  }

  Co<void> close() override {
    // It counts only together with the clean-shutdown file, which the directory writes last.
    if (node_.hasServed && node_.isClustered() && !node_.disks->offlineReason()) storeIncarnation(true);
    co_await node_.onShards(node_.servers, [](kafka::Server& server) { return server.usage().flush(); });
  }

 private:
  kj::Promise<Result<std::string>> explain(const security::Principal& principal, const wire::ExplainRequest& question) {
    if (node_.api != nullptr) return api::answerQuestion(*node_.api, principal, question);
    return Result<std::string>(failure(Error::brokerNotAvailable, "Broker {} is starting or stopping.", node_.id));
  }

  void storeIncarnation(bool isStopped) {
    writeIncarnation(node_.first.files(), node_.options.dataDirectory, node_.incarnation, isStopped);
  }

  Co<elections::BrokerLoad> load() {
    elections::BrokerLoad sum;
    for (uint32_t i = 0; i < node_.first.count(); ++i) {
      auto part = co_await node_.first.call(i, [partitions = node_.partitions[i]] { return partitions->load(); });
      sum.bytesPerSecond += part.bytesPerSecond;
      std::ranges::move(part.hottest, std::back_inserter(sum.hottest));
    }
    co_return sum;
  }

  Co<std::vector<elections::ReplicaLog>> logsToCompare() {
    const metadata::ImageRef image = node_.controller->image();
    std::map<uint32_t, std::vector<TopicIdPartition>> byShard;
    for (const TopicIdPartition& id : awaitingComparison(*image, node_.id))
      byShard[node_.partitions[0]->shardOf(id)].push_back(id);
    std::vector<elections::ReplicaLog> logs;
    for (auto& entry : byShard) {
      auto part = co_await node_.first.call(
          entry.first, [partitions = node_.partitions[entry.first], image, ids = std::move(entry.second)] {
            return describeLogs(*partitions, *image, ids);
          });
      logs.insert(logs.end(), part.begin(), part.end());
    }
    co_return logs;
  }

  std::string advertisedOf(const std::string& listener) const {
    for (const config::Endpoint& endpoint : node_.settings.advertised) {
      if (endpoint.listenerName() == listener) return endpoint.address.toString();
    }
    return "";
  }

  // Another node of a cluster can only tell what is registered.
  kj::Promise<std::string> defaultHostOf(const kafka::ListenerOptions& listener) {
    if (node_.isClustered()) return listener.listen.host;
    if (node_.options.hostNames == nullptr || (!listener.security.usesTls() && !listener.security.usesSasl()))
      return std::string();
    const auto tls = listener.security.usesTls() ? node_.tlsPorts.at(listener.name)->context() : nullptr;
    return node_.first.run(Pool::login, [listener, tls, names = node_.options.hostNames] {
      return hostToAdvertise(listener.listen.host, listener.security, tls.get(), names);
    });
  }

  // The controller takes any change of `directories` for a wiped node, so it gets only the home's id.
  void describeDisks(elections::BrokerRegistration& registration) {
    const storage::Disks& disks = *node_.disks;
    registration.directories = {disks.registeredId()};
    const bool isUsed = !disks.home().isNew() || (disks.isSeveral() && disks.partitionCount() > 0);
    registration.mayLack = isUsed && !disks.wasClean();
    if (node_.isClustered() && disks.wasClean())
      registration.stoppedIncarnation =
          readStoppedIncarnation(node_.first.files(), node_.first.log(), node_.options.dataDirectory);
    if (disks.wasAltered()) registration.stoppedIncarnation = elections::kAlteredDirectory;
    registration.away = disks.away();
    registration.hasSeveralDisks = !std::ranges::all_of(disks.status(), &storage::DiskStatus::isHome);
    registration.isCordoned = std::ranges::count(node_.settings.cordonedLogDirs.items, "*") > 0;
  }

  elections::BrokerRegistration brokerRegistration() {
    elections::BrokerRegistration registration;
    registration.id = node_.id;
    registration.clusterId = node_.directory().clusterId();
    registration.incarnation = node_.incarnation;
    registration.retention = planner::fileRetentionOf(node_.settings.topicDefaults);
    if (!node_.settings.rack.empty()) registration.rack = node_.settings.rack;
    describeDisks(registration);
    for (const kafka::ListenerOptions& listener : listeners_) {
      metadata::Listener row;
      row.name = listener.name;
      row.port = listener.listen.port;
      row.host = defaultHosts_[listener.name];
      for (const config::Endpoint& endpoint : node_.settings.advertised) {
        if (endpoint.listenerName() != listener.name) continue;
        row.host = endpoint.address.host;
        row.port = endpoint.address.port;
      }
      registration.listeners.push_back(std::move(row));
    }
    registration.isAlone = !node_.isClustered();
    if (node_.isClustered()) registration.peer = node_.settings.peerAddress();
    return registration;
  }

  std::vector<kafka::ListenerOptions> listeners_;
  std::map<std::string, std::string> defaultHosts_;  // by listener
  std::vector<kj::Own<Listener>> sockets_;           // reserved until the acceptor takes them
  std::unique_ptr<Registration> registration_;
  const std::shared_ptr<kafka::PlainBatches> plainBatches_ = std::make_shared<kafka::PlainBatches>();
  std::shared_ptr<kafka::ServerBudgets> budgets_ =
      std::make_shared<kafka::ServerBudgets>(node_.settings, node_.clientMemory);
  std::unique_ptr<kafka::Acceptor> acceptor_;
  ClusterContact contact_{node_};
};

}  // namespace

std::unique_ptr<Module> makeKafkaModule(NodeParts& node) { return std::make_unique<KafkaModule>(node); }

}  // namespace mq::broker
