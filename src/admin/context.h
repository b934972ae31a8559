// Context: the node as one shard sees it. It has the metadata, the effective settings, the way to the controller, to
// partitions and to coordinators, and the access checks. Every operation of this folder takes one.
//
// One per shard, built and used on that shard.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/broker_settings.h"
#include "controller/controller.h"
#include "controller/metadata_feed.h"
#include "coordinator/coordinator_shard.h"
#include "metrics/condition.h"
#include "plugin/plugin_set.h"
#include "replica/partitions.h"
#include "runtime/shard.h"
#include "security/acl/authorizer.h"

namespace mq::link {
class Copier;
class Sync;
}  // namespace mq::link

namespace mq::metrics {
class Registry;
}

namespace mq::security {
class CredentialChecker;
class QuotaLedger;
class TlsPorts;
class UsageTable;
}  // namespace mq::security

namespace mq::share {
class Service;
}

namespace mq::tier {
class Tiering;
}

namespace mq::admin {

using security::Operation;
using security::Principal;

// A principal may have a name of 32 KiB.
inline planner::Author authorOf(const Principal& principal) { return {principal.name.substr(0, 500), principal.host}; }

enum class GroupUse : bool { join, commit };  // a commit without membership

struct ContextOptions {
  NodeId node{1};
  config::BrokerConfig config;  // as the node was started
  std::string logDirectory;
  // What is wrong with the node or its cluster. Called on the given shard. May be null.
  std::function<kj::Promise<std::vector<metrics::Condition>>(Shard&)> conditions = nullptr;
  std::shared_ptr<plugin::PluginSet> plugins = std::make_shared<plugin::PluginSet>();
  // Both belong to the node, and all shards share them.
  security::CredentialChecker* credentials = nullptr;  // null: no client can log in
  security::QuotaLedger* quotas = nullptr;             // null: quotas are not enforced
  std::vector<tier::Tiering*> tiering = {};            // by shard; empty: the node has no tiered storage
  const security::TlsPorts* tlsPorts = nullptr;        // for shard 0; null: the node has no TLS
  // Has the brokers of a resource try the key files that these settings name. Called on the given shard. May be null.
  std::function<kj::Promise<Result<void>>(Shard&, const Principal&, const metadata::ConfigResource&,
                                          const metadata::Configs&)>
      tryKeyStores = nullptr;
  std::vector<share::Service*> shares = {};  // by shard
  // These two ask other brokers (api/group_survey.h). Called on the given shard. May be null.
  std::function<kj::Promise<std::vector<int64_t>>(Shard&, const std::vector<TopicPartition>&)> highWatermarks = nullptr;
  std::function<kj::Promise<Result<void>>(Shard&, const Principal&, const std::string& type)> checkNoGroups = nullptr;
  std::vector<link::Copier*> copiers = {};  // by shard
  link::Sync* const* linkSync = nullptr;    // for shard 0; it is built after the contexts
  // link::Sync::admit(). Called on the given shard. May be null.
  std::function<kj::Promise<Result<void>>(Shard&, const std::string& group, GroupUse)> admitGroup = nullptr;
  storage::Disks* disks = nullptr;
  // broker::inspectKeptLogs(). Called on the given shard.
  std::function<kj::Promise<std::vector<planner::KeptReport>>(Shard&, const TopicId&, bool spares)> inspectKept =
      nullptr;
  // The reports of the brokers that respond. Called on the given shard.
  std::function<kj::Promise<std::vector<balance::SpaceReport>>(Shard&)> measureBrokers = nullptr;
  // Keeps the event of a change that the metadata does not show (changes.h). Called on the given shard. May be null.
  std::function<void(Shard&, planner::Event)> record = nullptr;
};

class Context {
 public:
  // `shards`: all shards of the node, by index.
  Context(Shard& shard, ContextOptions options, controller::MetadataFeed& feed, controller::ControllerClient controller,
          std::vector<coordinator::CoordinatorShard> shards, metrics::Registry& registry);
  ~Context() noexcept(false);
  KJ_DISALLOW_COPY(Context);

  Shard& shard() { return shard_; }
  NodeId node() const { return options_.node; }
  const std::string& logDirectory() const { return options_.logDirectory; }
  storage::Disks& disks() { return *options_.disks; }  // only tasks on shard 0 may use it
  const metadata::Image& image() const { return *feed_.image(); }
  controller::MetadataFeed& feed() { return feed_; }
  controller::ControllerClient& controller() { return controller_; }
  controller::ControllerClient controllerFor(const Principal& principal) { return controller_.by(authorOf(principal)); }
  const config::BrokerConfig& config() const { return config_; }  // with the dynamic values of the present image
  const config::BrokerConfig& startConfig() const { return options_.config; }
  const config::BrokerSettings& settings() const { return config_.settings(); }
  plugin::PluginSet& plugins() { return *options_.plugins; }
  security::CredentialChecker* credentials() { return options_.credentials; }
  security::QuotaLedger* quotas() { return options_.quotas; }
  const security::TlsPorts* tlsPorts() const { return options_.tlsPorts; }
  const auto& keyStoreTrial() const { return options_.tryKeyStores; }
  const auto& highWatermarks() const { return options_.highWatermarks; }
  const auto& checkNoGroups() const { return options_.checkNoGroups; }
  auto inspectKept(const TopicId& topic, bool spares) { return options_.inspectKept(shard_, topic, spares); }
  auto measureBrokers() { return options_.measureBrokers(shard_); }
  security::AuditTrail& audit() { return audit_; }
  security::UsageTable& usage() { return *usage_; }
  void record(planner::Event event) {
    if (options_.record) options_.record(shard_, std::move(event));
  }
  kj::Promise<std::vector<metrics::Condition>> conditions();

  security::Authorizer& authorizer() { return authorizer_; }
  Result<void> authorize(const Principal& principal, const security::Access& access) {
    return authorizer_.authorize(principal, access);
  }
  bool allows(const Principal& principal, const security::Access& access) {
    return authorizer_.allows(principal, access);
  }

  uint32_t shardOf(const TopicIdPartition& id) const { return shards_[shard_.index()].partitions->shardOf(id); }
  replica::Partitions& partitions() { return partitionsOf(shard_.index()); }
  uint64_t nextUniqueId() { return (nextId_++ << 10) | shard_.index(); }  // in the node
  // Only tasks that run on the given shard may use what these return.
  replica::Partitions& partitionsOf(uint32_t shard) { return *shards_[shard].partitions; }
  coordinator::GroupCoordinator& coordinatorOf(uint32_t shard) { return *shards_[shard].groups; }
  coordinator::TransactionCoordinator& transactionsOf(uint32_t shard) { return *shards_[shard].transactions; }
  coordinator::TransactionGate& gateOf(uint32_t shard) { return *shards_[shard].gate; }
  share::Service& sharesOf(uint32_t shard) { return *options_.shares[shard]; }
  link::Copier& copierOf(uint32_t shard) { return *options_.copiers[shard]; }
  tier::Tiering* tieringOf(uint32_t shard) { return options_.tiering.empty() ? nullptr : options_.tiering[shard]; }
  const std::vector<coordinator::CoordinatorShard>& coordinators() const { return shards_; }  // by shard

  // On shard 0. Null while the broker starts or stops.
  link::Sync* linkSync() { return options_.linkSync != nullptr ? *options_.linkSync : nullptr; }
  // Whether the group may still run at the source of a link. If so, admitGroup() must succeed before it runs here.
  bool mayBeLinked(const std::string& group) const;
  kj::Promise<Result<void>> admitGroup(const std::string& group, GroupUse use) {
    return options_.admitGroup(shard_, group, use);
  }

  // Whether group.version is at 1 or above, so that members may use the consumer protocol (KIP-848).
  bool hasConsumerProtocol() const { return image().level("group.version") >= 1; }
  // __consumer_offsets and __transaction_state, which the first call creates. COORDINATOR_NOT_AVAILABLE while there
  // are too few brokers for the replicas.
  Co<Result<metadata::TopicRef>> offsetsTopic();
  Co<Result<metadata::TopicRef>> transactionsTopic();

  // Resolves when all shards have opened the partitions of the present image, or after a second. A client that is told
  // of a new topic afterwards does not meet NOT_LEADER_OR_FOLLOWER.
  Co<void> whenOpened();

 private:
  Co<Result<metadata::TopicRef>> internalTopic(std::string_view name, int32_t partitions,
                                               std::string_view factorSetting, int32_t replicationFactor,
                                               int32_t segmentBytes, std::string_view compression);
  // The number of brokers, including those that are down or have not registered yet. An internal topic lives for years,
  // so a short outage must not lower its replication factor.
  int32_t brokersToBe() const;

  Shard& shard_;
  const ContextOptions options_;
  controller::MetadataFeed& feed_;
  controller::ControllerClient controller_;
  const std::vector<coordinator::CoordinatorShard> shards_;
  config::BrokerConfig config_;
  security::AuditTrail audit_;
  security::Authorizer authorizer_;
  const std::unique_ptr<security::UsageTable> usage_;
  uint64_t nextId_ = 1;
  kj::Own<void> subscription_;
};

}  // namespace mq::admin
