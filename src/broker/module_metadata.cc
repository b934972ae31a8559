// The modules "controller" and "metadata": this node's replica of the metadata log, and its connections to peers.
#include "broker/module.h"
#include "broker/options.h"
#include "elections/elections.h"
#include "elections/leaderless.h"
#include "elections/outage.h"
#include "security/tls_ports.h"

namespace mq::broker {
namespace {

// An extra listener on the loopback address serves only tools on its own machine, so only that machine counts.
void reportSharedAddresses(const metadata::Image& image, ConditionReport& report) {
  std::map<std::pair<std::string, std::string>, std::set<NodeId>> brokersByAddress;  // and by machine
  for (const auto& [id, broker] : image.brokers()) {
    for (const metadata::Listener& listener : broker->listeners) {
      if (broker->fenced || listener.host.empty() || listener.port == 0) continue;
      const bool isLocal = broker->listeners.size() > 1 && (listener.host == "localhost" || listener.host == "::1" ||
                                                            listener.host.starts_with("127."));
      brokersByAddress[{Address{listener.host, listener.port}.toString(), isLocal ? broker->peer.host : ""}].insert(id);
    }
  }
  for (const auto& [address, brokers] : brokersByAddress)
    if (brokers.size() > 1)
      report.add(ConditionId::addressShared, "{}: brokers {}", address.first, fmt::join(brokers, ", "));
}

void reportFewVoters(const metadata::Image& image, const config::BrokerSettings& settings, ConditionReport& report) {
  if (image.voters().size() == 1 && settings.controllers.size() > 1)
    report.add(ConditionId::voterAlone, "node {} is the only voter", image.voters().front().id);
  const auto isOther = [&](const metadata::Voter& voter) { return voter.id != NodeId(settings.nodeId); };
  if (settings.controllers.size() == 1 && settings.roles.controller && std::ranges::any_of(image.voters(), isOther))
    report.add(ConditionId::controllersIncomplete, "node {} lists none of the other voters", settings.nodeId);
  if (image.voters().size() != 2) return;
  const NodeId first = image.voters().front().id, second = image.voters().back().id;
  const auto isThird = [&](const auto& broker) { return broker.first != first && broker.first != second; };
  if (std::ranges::any_of(image.brokers(), isThird))
    report.add(ConditionId::votersEven, "nodes {} and {} are the only voters", first, second);
}

void reportCluster(const controller::Controller& replica, NodeId self, ConditionReport& report) {
  const controller::ControllerHealth health = replica.health();
  if (health.noQuorum) report.add(ConditionId::noQuorum, "{}", *health.noQuorum);
  if (health.isOutOfSpace) report.add(ConditionId::writesRefused, "metadata log");
  for (const std::string& line : health.settingsDisagree) report.add(ConditionId::settingsDisagree, "{}", line);
  const metadata::Image& image = *replica.image();
  reportSharedAddresses(image, report);
  for (const std::string& line : health.voterProblems) report.add(ConditionId::voterUnavailable, "{}", line);
  for (const std::string& line : health.blockedMoves) report.add(ConditionId::balanceBlocked, "{}", line);
  if (replica.vitals().pace >= elections::Pace::slow)
    report.add(ConditionId::nodeStalled, "node {}: {}", self, replica.vitals().cause);
  for (const auto& [id, broker] : image.brokers()) {
    if (broker->fenced) report.add(ConditionId::brokerFenced, "broker {}", id);
    if (broker->stopping) continue;
    if (!broker->whyStalled.empty())
      report.add(ConditionId::nodeStalled, "node {}: {}", id, broker->whyStalled);
    else if (elections::outageOf(*broker) == elections::Outage::silent)
      report.add(ConditionId::nodeStalled, "node {}: it sends no heartbeats", id);
  }
  if (image.leaderlessCount() == 0) return;
  elections::WhyLeaderless whyLeaderless(image);
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      if (topic->partition(index)->leader == kNoNode)
        report.add(ConditionId::partitionsOffline, TopicPartition{name, index},
                   whyLeaderless(*topic, *topic->partition(index)));
    }
  }
}

void showCluster(const controller::Controller& replica, metrics::ShardMetrics& shown) {
  const metadata::Image& image = *replica.image();
  int64_t leaderless = 0;
  for (const auto& [name, topic] : image.topics())
    for (const auto& partition : topic->partitions) leaderless += partition->leader == kNoNode;
  shown.leaderless.set(leaderless);
  shown.brokersFenced.set(std::ranges::count_if(image.brokers(), [](const auto& row) { return row.second->fenced; }));
  shown.controllerActive.set(replica.isActive());
  shown.uncleanElections.value = replica.eventCount(planner::kUncleanElection);
  shown.leaderElections.value = replica.eventCount("leader-moved") + shown.uncleanElections.value;
  shown.controllerElections.value = replica.eventCount("controller-elected");
  shown.inSyncShrinks.value = replica.eventCount("isr-shrunk");
  shown.inSyncExpands.value = replica.eventCount("isr-expanded");
}

class MetadataModule final : public Module {
 public:
  explicit MetadataModule(NodeParts& node) : Module(node) {
    if (node.isClustered()) socket_ = node.first.network().reserve(node.settings.peerListen.front().address);
  }

  Co<void> build() override {
    if (!node_.isClustered()) co_return;
    node_.neighbours = std::make_unique<Neighbours>(node_.first, identity(node_.directory().clusterId()));
  }

  Co<void> join() override {
    std::vector<controller::MetadataFeed*> feeds;
    feeds.reserve(node_.shards.size());
    for (ShardBase* base : node_.shards) feeds.push_back(&base->feed);
    // Partitions without the metadata that names them mean an incomplete restore. The directory's age does not tell,
    // because the very first start may have been killed before it created the metadata log.
    const bool hasPartitions = node_.disks->partitionCount() > 0;
    const bool hasJoined = node_.isClustered() && !node_.directory().clusterId().isZero();
    node_.controller =
        kj::heap<controller::Controller>(node_.first,
                                         controllerOptions(node_.options.config, node_.options.dataDirectory,
                                                           node_.directory().clusterId(), hasPartitions || hasJoined),
                                         std::move(feeds), node_.neighbours.get());
    controller::Controller& replica = *node_.controller;
    node_.shards[0]->conditions.add([&replica, &node = node_](ConditionReport& report) {
      reportCluster(replica, node.id, report);
      reportFewVoters(*replica.image(), node.settings, report);
    });
    node_.shards[0]->gauges.add([&replica](metrics::ShardMetrics& shown, auto&) { showCluster(replica, shown); });
    if (node_.neighbours) node_.neighbours->serve(kj::mv(socket_), replica, std::move(node_.peerHandlers));
    co_await replica.start();
  }

  // The shards see the metadata only now, because a broker must register before it takes up any partition.
  Co<void> recover() override {
    if (Neighbours* neighbours = node_.neighbours.get()) {
      neighbours->setCluster(node_.controller->image()->clusterId());
      node_.followMetadata(
          [neighbours](const auto& image, const auto& delta) { neighbours->greetNewBrokers(*image, delta); });
    }
    co_await node_.controller->publish();
  }

  Co<void> describe(Serving& serving) override {
    serving.topics = node_.controller->image()->topics().size();
    if (node_.isClustered()) serving.peers = node_.settings.peerListen.front().address.toString();
    co_return;
  }

  Co<void> drain() override {
    if (node_.controller.get() != nullptr) co_await node_.controller->stop();
    if (node_.neighbours) node_.neighbours->stop();
  }

 private:
  peer::Identity identity(const Uuid& cluster) {
    peer::Identity self{.node = node_.id,
                        .incarnation = node_.incarnation,
                        .version = node_.options.version,
                        .address = node_.settings.peerAddress()};
    if (!cluster.isZero()) self.cluster = cluster;
    if (const config::PeerTls step = node_.settings.security.peerTls; step != config::PeerTls::off) {
      self.transport = {.tls = node_.tlsPorts.at(std::string(security::kPeerPort)),
                        .callsWithTls = step != config::PeerTls::accept,
                        .requiresTls = step == config::PeerTls::require};
    }
    return self;
  }

  kj::Own<Listener> socket_;  // reserved until the neighbours take it
};

}  // namespace

std::unique_ptr<Module> makeMetadataModule(NodeParts& node) { return std::make_unique<MetadataModule>(node); }

}  // namespace mq::broker
