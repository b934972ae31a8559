#include "broker/node.h"
#include "base/saturating.h"

#include <kj/debug.h>

#include <algorithm>

#include "broker/incarnation_file.h"
#include "broker/neighbours.h"
#include "broker/options.h"
#include "broker/registration.h"
#include "broker/replica_logs.h"
#include "controller/controller.h"
#include "controller/dynamic_config.h"
#include "controller/metadata_feed.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/transaction_coordinator.h"
#include "coordinator/transaction_gate.h"
#include "http/server.h"
#include "kafka/server.h"
#include "metrics/registry.h"
#include "replica/partitions.h"
#include "runtime/coro.h"
#include "runtime/tasks.h"
#include "storage/log_directory.h"

namespace mq::broker {
namespace {

// What one shard holds, in the order of its construction. Built in two steps, since the controller, which lies between,
// publishes to every shard's feed.
struct ShardParts {
  ShardParts(Shard& shard, storage::LogDirectory& directory, NodeId node, const NodeOptions& options)
      : links(shard, {}, {}),
        logs(shard, directory),
        partitions(shard, node, options.config, logs, feed, metrics),
        groups(shard, partitions, feed, coordinatorOptions(options.config.settings())),
        transactions(shard, partitions, feed, transactionOptions(options.config.settings())),
        gate(shard, partitions, feed),
        gauges(shard, metrics, directory, logs, partitions, groups, transactions, options.process),
        replication(shard, [this](replica::Follower who) { return partitions.serveFollower(who); }, {}) {}

  metrics::Registry metrics;
  controller::MetadataFeed feed;
  peer::ReplicationLinks links;
  storage::LogShard logs;
  replica::Partitions partitions;
  coordinator::GroupCoordinator groups;
  coordinator::TransactionCoordinator transactions;
  coordinator::TransactionGate gate;
  ShardGauges gauges;
  peer::ReplicationServer replication;
  kj::Own<void> tuned;  // shard 0: the subscription to changes of settings
  std::unique_ptr<kafka::Server> server;
};

}  // namespace

class Node::Impl {
 public:
  Impl(Shard& first, NodeOptions options)
      : first_(first),
        options_(std::move(options)),
        settings_(options_.config.settings()),
        node_(settings_.nodeId),
        incarnation_(first.random().uuid()),
        listeners_(listenersOf(settings_)),
        sockets_(kafka::reserveListeners(first, listeners_)),
        peerSocket_(isClustered() ? first.network().reserve(settings_.peerListen.front().address)
                                  : kj::Own<Listener>()),
        http_(startHttp()),
        directory_(first, storageOptions(settings_, options_.dataDirectory, first.count()),
                   {std::nullopt, node_, isClustered()}) {}

  Co<Serving> start(std::function<void(RecoveryProgress)> progress) {
    Serving serving;
    serving.node = node_;
    serving.clusterId = directory_.clusterId();
    serving.wasClean = directory_.wasClean();
    serving.newDirectory = directory_.isNew();
    checkHoldsNothing();

    for (uint32_t i = 0; i < first_.count(); ++i) {
      ShardParts* built = co_await first_.call(i, [this](Shard& shard) {
        auto parts = std::make_unique<ShardParts>(shard, directory_, node_, options_);
        ShardParts* pointer = parts.get();
        shard.atEnd([parts = std::move(parts)] {});  // destroyed on its own thread
        return pointer;
      });
      parts_.push_back(built);
    }
    std::vector<controller::MetadataFeed*> feeds;
    std::vector<Neighbours::OnShard> neighbours;
    for (ShardParts* parts : parts_) {
      feeds.push_back(&parts->feed);
      neighbours.push_back({&parts->links, &parts->replication});
    }
    if (isClustered()) neighbours_ = std::make_unique<Neighbours>(first_, identity(), std::move(neighbours));
    for (uint32_t i = 0; i < first_.count(); ++i) {
      co_await first_.call(i, [parts = parts_[i],
                               node = coordinator::CoordinatorNode{node_, coordinatorsOfShards(), neighbours_.get()}] {
        parts->transactions.connect(node);
        parts->gate.connect(node);
      });
    }
    parts_[0]->tuned = feeds[0]->subscribe([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
      if (registration_) registration_->metadataChanged();
      if (!controller::changesConfigOf(node_, delta)) return;
      config::BrokerConfig config = controller::configOf(node_, options_.config, *image);
      directory_.tune(storageTuning(config.settings(), first_.count()));
    });
    // Partitions without the metadata that names them: restored halfway. Not decided by the directory's age, since the
    // first start of all may have been killed before it came to the metadata log.
    bool hasPartitions = !directory_.partitions().empty();
    controller_ = kj::heap<controller::Controller>(
        first_, controllerOptions(options_.config, options_.dataDirectory, directory_.clusterId(), hasPartitions),
        std::move(feeds), neighbours_.get());
    parts_[0]->gauges.watch(*controller_);
    if (neighbours_) neighbours_->serve(kj::mv(peerSocket_), *controller_, coordinatorsOfShards());
    phase_ = Phase::joining;
    co_await controller_->start();
    if (isBroker()) {
      registration_ = std::make_unique<Registration>(first_, *controller_, brokerRegistration(), heartbeatEvery());
      co_await registration_->begin();
      if (isClustered()) writeIncarnation(first_.files(), options_.dataDirectory, incarnation_, false);
    }
    const Uuid cluster = controller_->image()->clusterId();
    directory_.adopt(cluster);
    serving.clusterId = cluster;
    if (neighbours_) {
      neighbours_->setCluster(cluster);
      co_await connectReplication();
    }
    co_await controller_->publish();
    phase_ = Phase::recovering;
    co_await recover(progress);
    // What nobody has opened goes only for a committed reason, else it is moved aside.
    co_await directory_.settleUnknown([this](const TopicIdPartition& id) {
      const metadata::Image& image = *controller_->image();
      const metadata::Partition* partition = image.partition(id);
      if (partition == nullptr) return image.wasDeleted(id.topic);
      return std::ranges::count(partition->replicas, node_) == 0;
    });

    if (isBroker()) {
      co_await startServers();
      acceptor_->start();
      co_await registration_->serve(
          [this]() -> kj::Promise<controller::BrokerLoad> { return load(); },
          [this]() -> kj::Promise<std::vector<controller::ReplicaLog>> { return logsToCompare(); });
    }
    phase_ = Phase::serving;

    serving.topics = controller_->image()->topics().size();
    for (uint32_t i = 0; i < first_.count(); ++i) {
      auto counts = co_await first_.call(i, [parts = parts_[i]] { return parts->partitions.counts(); });
      serving.bytes += counts.bytes;
      serving.offlinePartitions += counts.offline;
    }
    for (const kafka::ListenerOptions& listener : listeners_) {
      serving.listening.push_back(describe(listener.name, listener.listen));
      serving.advertised.push_back(advertisedOf(listener.name));
    }
    if (http_) serving.http = http_->local().toString();
    if (isClustered()) serving.peers = settings_.peerListen.front().address.toString();
    co_return serving;
  }

  Co<bool> stop() {
    const bool wasServing = phase_ == Phase::serving;
    const bool recovered = wasServing || directory_.wasClean();
    // With a disk that fails nothing is worth a wait: its connections end, and others lead.
    if (phase_ == Phase::serving && registration_ && !directory_.offlineReason())
      co_await registration_->leave(stopWithin() / 3);
    phase_ = Phase::stopping;
    sockets_.clear();
    if (acceptor_) acceptor_->stop();
    co_await onAllShards([](ShardParts& parts) -> kj::Promise<void> {
      parts.partitions.stopWaiting();
      parts.gate.stop();
      parts.transactions.stop();
      parts.groups.stop();
      if (!parts.server) return kj::READY_NOW;
      return parts.server->drain();
    });
    if (registration_) registration_->stop();
    if (controller_.get() != nullptr) co_await controller_->stop();
    if (neighbours_) neighbours_->stop();
    co_await onAllShards([](ShardParts& parts) {
      parts.partitions.close();
      return parts.logs.close();
    });
    // It counts only together with the clean-shutdown file, which close() writes.
    if (wasServing && isBroker() && isClustered() && !directory_.offlineReason())
      writeIncarnation(first_.files(), options_.dataDirectory, incarnation_, true);
    co_await directory_.close();
    http_ = nullptr;
    co_return recovered && !directory_.offlineReason();
  }

  kj::Promise<std::string> failed() {
    auto metadata = controller_->failed().then(
        [](kj::Exception&& exception) { return std::string(exception.getDescription().cStr()); });
    if (!isClustered()) return metadata;
    // Others hold what is here: they get its leaderships, and a restart gets what it missed from them.
    auto disk = kj::newPromiseAndFulfiller<std::string>();
    diskFailed_ = kj::mv(disk.fulfiller);
    if (directory_.offlineReason()) diskFailed_->fulfill(std::string(*directory_.offlineReason()));
    parts_[0]->logs.onOffline([this](const std::string& reason) { diskFailed_->fulfill(std::string(reason)); });
    return metadata.exclusiveJoin(kj::mv(disk.promise));
  }

  Duration stopWithin() const { return durationOfMs(settings_.shutdownTimeoutMs); }
  Shard& shard() { return first_; }
  controller::MetadataFeed& feed() { return parts_[0]->feed; }

 private:
  enum class Phase : uint8_t { starting, joining, recovering, serving, stopping };

  // Alone, it has no need of a port for others.
  bool isClustered() const { return !settings_.controllers.empty(); }
  bool isBroker() const { return settings_.roles.broker; }

  // What lies here would be served by nobody, and its replicas would be missing without a word.
  void checkHoldsNothing() const {
    if (size_t count = directory_.partitions().size(); !isBroker() && count > 0)
      kj::throwFatalException(KJ_EXCEPTION(
          FAILED,
          fmt::format("{} holds {} partitions, which a node without the role broker does not serve: start it as "
                      "a broker, move them to others (mq help reassign) and unregister it, or give this node "
                      "another directory",
                      options_.dataDirectory, count)
              .c_str()));
  }

  peer::Identity identity() {
    peer::Identity self{
        .node = node_, .incarnation = incarnation_, .version = options_.version, .address = peerAddress(settings_)};
    if (!directory_.clusterId().isZero()) self.cluster = directory_.clusterId();
    return self;
  }

  std::optional<Duration> heartbeatEvery() const {
    if (!isClustered()) return std::nullopt;
    return std::chrono::milliseconds(settings_.brokerHeartbeatMs);
  }

  Co<void> connectReplication() {
    auto throttles = std::make_shared<replica::Throttles>();
    for (uint32_t i = 0; i < first_.count(); ++i) {
      co_await first_.call(i, [this, parts = parts_[i], throttles](Shard& shard) {
        controller::ControllerClient client(shard, *controller_);
        replica::Peers peers{.leaders = &parts->links, .throttles = throttles};
        peers.propose = [client](auto request) mutable { return client.alterPartitions(std::move(request)); };
        peers.withdraw = [client](auto request) mutable { return client.withdrawReplicas(std::move(request)); };
        peers.copy = [this, &shard](NodeId node, replica::CopyRequest request) {
          return shard.call(0, [this, node, request] { return neighbours_->copy(node, request); });
        };
        parts->partitions.connect(std::move(peers));
      });
    }
  }

  Co<controller::BrokerLoad> load() {
    controller::BrokerLoad sum;
    for (uint32_t i = 0; i < first_.count(); ++i) {
      auto part = co_await first_.call(i, [parts = parts_[i]] { return parts->partitions.load(); });
      sum.bytesPerSecond += part.bytesPerSecond;
      std::ranges::move(part.hottest, std::back_inserter(sum.hottest));
    }
    co_return sum;
  }

  Co<std::vector<controller::ReplicaLog>> logsToCompare() {
    const metadata::ImageRef image = controller_->image();
    std::map<uint32_t, std::vector<TopicIdPartition>> byShard;
    for (const TopicIdPartition& id : awaitingComparison(*image, node_))
      byShard[replica::shardOf(id, first_.count())].push_back(id);
    std::vector<controller::ReplicaLog> logs;
    for (auto& entry : byShard) {
      auto part =
          co_await first_.call(entry.first, [parts = parts_[entry.first], image, ids = std::move(entry.second)] {
            return describeLogs(parts->partitions, *image, ids);
          });
      logs.insert(logs.end(), part.begin(), part.end());
    }
    co_return logs;
  }

  std::vector<coordinator::CoordinatorShard> coordinatorsOfShards() {
    std::vector<coordinator::CoordinatorShard> shards;
    for (ShardParts* parts : parts_)
      shards.push_back({&parts->partitions, &parts->groups, &parts->transactions, &parts->gate});
    return shards;
  }

  // At the same time; one that fails is heard of when all have ended.
  Co<void> onAllShards(kj::Promise<void> (*work)(ShardParts&)) {
    std::vector<kj::Promise<void>> working;
    for (uint32_t i = 0; i < parts_.size(); ++i) {
      working.push_back(first_.call(i, [parts = parts_[i], work] { return work(*parts); }));
    }
    co_await kj::joinPromises(toArray(working));
  }

  static std::vector<kafka::ListenerOptions> listenersOf(const config::BrokerSettings& settings) {
    std::vector<kafka::ListenerOptions> listeners;
    if (!settings.roles.broker) return listeners;
    for (const config::Endpoint& endpoint : settings.listeners) {
      listeners.push_back({.name = endpoint.listenerName(), .listen = endpoint.address});
    }
    return listeners;
  }

  std::unique_ptr<http::Server> startHttp() {
    if (settings_.httpListen.empty()) return nullptr;
    http::Options options{.listen = settings_.httpListen.front().address,
                          .version = options_.version,
                          .seriesMax = static_cast<size_t>(settings_.metricsSeriesMax)};
    http::Providers providers;
    providers.readiness = [this] { return readiness(); };
    providers.conditions = [this] { return conditions(first_); };
    providers.registries = [this] {
      std::vector<metrics::Registry*> registries;
      for (ShardParts* parts : parts_) registries.push_back(&parts->metrics);
      return registries;
    };
    return std::make_unique<http::Server>(first_, std::move(options), std::move(providers));
  }

  // Other shards call it only once the servers run, when parts_ no longer changes.
  kj::Promise<std::vector<metrics::Condition>> conditions(Shard& from) const {
    std::vector<const ShardConditions*> shards;
    shards.reserve(parts_.size());
    for (const ShardParts* parts : parts_) shards.push_back(&parts->gauges.conditions());
    return gatherConditions(from, node_, std::move(shards));
  }

  std::vector<http::Check> readiness() const {
    std::string reason;
    switch (phase_) {
      case Phase::starting: reason = "opening the metadata"; break;
      case Phase::joining: reason = "waiting for a controller of the cluster"; break;
      case Phase::recovering:
        reason = fmt::format("recovering: {} of {} partitions are open", recovered_.opened, recovered_.total);
        break;
      case Phase::serving: break;
      case Phase::stopping: reason = "stopping"; break;
    }
    const std::optional<std::string>& offline = directory_.offlineReason();
    return {{.name = "serving", .ready = phase_ == Phase::serving, .reason = std::move(reason)},
            {.name = "log directory", .ready = !offline, .reason = offline.value_or("")}};
  }

  static std::string describe(const std::string& name, const Address& address) {
    return name == config::kDefaultListenerName ? address.toString() : fmt::format("{}={}", name, address.toString());
  }

  std::string advertisedOf(const std::string& listener) const {
    for (const config::Endpoint& endpoint : settings_.advertised) {
      if (endpoint.listenerName() == listener) return endpoint.address.toString();
    }
    return "";
  }

  Co<void> recover(std::function<void(RecoveryProgress)>& progress) {
    std::vector<kj::Promise<void>> opening;
    for (uint32_t i = 0; i < first_.count(); ++i) {
      opening.push_back(first_.call(i, [parts = parts_[i]] { return parts->partitions.whenOpened(); }));
    }
    bool done = false;
    auto all = kj::joinPromises(toArray(opening)).then([&done] { done = true; }).fork();
    bool isLong = false;
    while (!done) {
      RecoveryProgress sum;  // of all shards
      for (uint32_t i = 0; i < first_.count(); ++i) {
        auto part = co_await first_.call(i, [parts = parts_[i]] { return parts->partitions.progress(); });
        sum.opened += part.opened;
        sum.total += part.total;
      }
      recovered_ = sum;
      if (std::exchange(isLong, true)) progress(sum);
      co_await all.addBranch().exclusiveJoin(first_.after(500ms));
    }
  }

  static kj::Array<kj::Promise<void>> toArray(std::vector<kj::Promise<void>>& promises) {
    auto builder = kj::heapArrayBuilder<kj::Promise<void>>(promises.size());
    for (auto& promise : promises) builder.add(kj::mv(promise));
    return builder.finish();
  }

  controller::BrokerRegistration brokerRegistration() {
    controller::BrokerRegistration registration;
    registration.id = node_;
    registration.clusterId = directory_.clusterId();
    registration.incarnation = incarnation_;
    if (!settings_.rack.empty()) registration.rack = settings_.rack;
    registration.directories = {directory_.directoryId()};
    registration.mayLack = !directory_.isNew() && !directory_.wasClean();
    if (isClustered() && directory_.wasClean() && controller_->image()->level(metadata::kClusterVersion) >= 1)
      registration.stoppedIncarnation = readStoppedIncarnation(first_.files(), options_.dataDirectory);
    for (const kafka::ListenerOptions& listener : listeners_) {
      metadata::Listener row;
      row.name = listener.name;
      row.port = listener.listen.port;
      // Alone, it is where the client has found it; another node of a cluster can only tell what is registered.
      if (isClustered()) row.host = listener.listen.host;
      for (const config::Endpoint& endpoint : settings_.advertised) {
        if (endpoint.listenerName() != listener.name) continue;
        row.host = endpoint.address.host;
        row.port = endpoint.address.port;
      }
      registration.listeners.push_back(std::move(row));
    }
    registration.isAlone = !isClustered();
    if (isClustered()) registration.peer = peerAddress(settings_);
    return registration;
  }

  Co<void> startServers() {
    const std::vector<coordinator::CoordinatorShard> shards = coordinatorsOfShards();
    for (uint32_t i = 0; i < first_.count(); ++i) {
      kafka::ServerOptions options{node_, options_.config, options_.dataDirectory};
      options.conditions = [this](Shard& from) { return conditions(from); };
      servers_.push_back(co_await first_.call(i, [this, i, options = std::move(options), shards](Shard& shard) mutable {
        ShardParts& parts = *parts_[i];
        parts.server = std::make_unique<kafka::Server>(shard, std::move(options), parts.feed,
                                                       controller::ControllerClient(shard, *controller_),
                                                       std::move(shards), parts.metrics);
        return parts.server.get();
      }));
    }
    acceptor_ = std::make_unique<kafka::Acceptor>(first_, std::exchange(sockets_, {}), listeners_, servers_);
  }

  Shard& first_;
  NodeOptions options_;
  const config::BrokerSettings& settings_;
  const NodeId node_;
  const Uuid incarnation_;
  Phase phase_ = Phase::starting;
  RecoveryProgress recovered_;
  std::vector<ShardParts*> parts_;  // by shard; each is owned by its shard
  std::vector<kafka::ListenerOptions> listeners_;
  std::vector<kj::Own<Listener>> sockets_;  // reserved, until the acceptor has them
  kj::Own<Listener> peerSocket_;            // likewise, until the neighbours have it
  std::unique_ptr<http::Server> http_;      // null: off. Asks nothing before the constructor has ended
  storage::LogDirectory directory_;
  std::unique_ptr<Neighbours> neighbours_;  // null: alone
  kj::Own<controller::Controller> controller_;
  std::unique_ptr<Registration> registration_;
  kj::Own<kj::PromiseFulfiller<std::string>> diskFailed_;
  std::vector<kafka::Server*> servers_;
  std::unique_ptr<kafka::Acceptor> acceptor_;
};

// The parts of the other shards live until all loops have stopped, and use what is here: so it goes last.
Node::Node(Shard& first, NodeOptions options) {
  auto impl = std::make_unique<Impl>(first, std::move(options));
  impl_ = impl.get();
  first.atEnd([impl = std::move(impl)] {});
}

kj::Promise<Serving> Node::start(std::function<void(RecoveryProgress)> progress) {
  return impl_->start(std::move(progress));
}
kj::Promise<bool> Node::stop() { return impl_->shard().within(impl_->stopWithin(), kj::Promise<bool>(impl_->stop())); }
kj::Own<void> Node::watchMetadata(controller::MetadataFeed::Subscriber subscriber) {
  return impl_->feed().subscribe(std::move(subscriber));
}
kj::Promise<std::string> Node::failed() { return impl_->failed(); }

}  // namespace mq::broker
