// The module "replication": the replicas of each shard, their fetchers, and the server for their followers.
#include "broker/disk_space.h"
#include "broker/kept_space.h"
#include "broker/module.h"
#include "replica/partitions.h"

namespace mq::broker {
namespace {

constexpr Duration kCopyWithin = 10s;
constexpr int32_t kHideWithinMs = 2000;

void reportReplicas(replica::Partitions& partitions, const storage::LogShard& logs, ConditionReport& report) {
  const replica::Partitions::Troubles troubles = partitions.troubles();
  for (DiskIndex disk = 0; disk < logs.diskCount(); ++disk)
    if (logs.refusesWrites(disk)) report.add(ConditionId::writesRefused, "log directory {}", logs.pathOf(disk));
  for (const std::string& line : troubles.stalled) report.add(ConditionId::stalled, admin::parseConditionItem(line));
  for (const std::string& line : troubles.setAside) report.add(ConditionId::setAside, admin::parseConditionItem(line));
  for (const std::string& line : troubles.offline)
    report.add(ConditionId::replicasOffline, admin::parseConditionItem(line));
  for (const std::string& line : troubles.damaged)
    report.add(ConditionId::recordsDamaged, admin::parseConditionItem(line));
  if (partitions.counts().underMinInSync == 0) return;
  for (const replica::Partitions::Usage& held : partitions.usage()) {
    const replica::Partition* partition = partitions.find(held.id);
    if (partition == nullptr || !partition->isLeader()) continue;
    if (size_t inSync = partition->followers().inSync().size(); inSync < partition->inSyncNeeded())
      report.add(ConditionId::underMinInSync, held.name,
                 fmt::format("{} in sync, {} needed", inSync, partition->inSyncNeeded()));
  }
}

// For a broker without the module "tiered-storage". It keeps all local records, and cannot read the others.
void reportTieredTopics(const metadata::Image& image, ConditionReport& report) {
  for (const auto& [resource, configs] : image.allConfigs()) {
    const auto enabled = configs->find("remote.storage.enable");
    if (resource.type == metadata::ResourceType::topic && enabled != configs->end() && enabled->second == "true")
      report.add(ConditionId::tierFailing,
                 ConditionItem{"it is tiered, but remote.log.storage.url is not set", resource.name});
  }
  for (const auto& [id, kept] : image.keptTopics())
    if (!kept->tierHeads.empty())
      report.add(ConditionId::tierFailing, "the deleted topic {} is tiered, but remote.log.storage.url is not set",
                 kept->topic->name);
  for (const auto& [id, purge] : image.tierPurges())
    report.add(ConditionId::tierFailing,
               "the deleted topic {} has objects to remove, but remote.log.storage.url is not set", purge.name);
}

void showReplicas(const replica::Partitions& partitions, metrics::ShardMetrics& shown) {
  const replica::Partitions::Counts counts = partitions.counts();
  shown.partitions.set(gaugeValue(counts.held));
  shown.partitionsLed.set(gaugeValue(counts.led));
  shown.underReplicated.set(gaugeValue(counts.underReplicated));
  shown.underMinInSync.set(gaugeValue(counts.underMinInSync));
  shown.replicasRefilled.value = counts.refills;
  shown.partitionsOffline.set(gaugeValue(counts.offline));
  shown.partitionsDamaged.set(gaugeValue(counts.damaged));
}

struct ShardReplication {
  ShardReplication(Shard& shard, ShardBase& base, const NodeParts& node,
                   std::shared_ptr<peer::ResponseMemory> responseMemory)
      : links(shard, {}, {.memory = std::move(responseMemory)}),
        partitions(shard, node.id, node.options.config, *node.logs[shard.index()], base.feed, base.metrics),
        server(shard, [this](replica::Follower who) { return partitions.serveFollower(who); }, {}) {
    base.conditions.add([this, &logs = *node.logs[shard.index()]](ConditionReport& report) {
      reportReplicas(partitions, logs, report);
    });
    if (shard.index() == 0 && node.settings.remoteUrl.empty())
      base.conditions.add([&base](ConditionReport& report) { reportTieredTopics(*base.feed.image(), report); });
    base.gauges.add([this, isFirst = shard.index() == 0](metrics::ShardMetrics& shown, auto&) {
      showReplicas(partitions, shown);
      if (!isFirst) return;  // the throttles belong to the whole node
      shown.throttledSent.value = partitions.throttles().leader.spent();
      shown.throttledFetched.value = partitions.throttles().follower.spent();
    });
    base.gauges.add([this, &logs = *node.logs[shard.index()]](auto&, MetricsByDirectory& directories) {
      for (const auto& [disk, bytes] : partitions.hiddenBytes())
        directories[logs.pathOf(disk)].kept.value += gaugeValue(bytes);
    });
  }

  peer::ReplicationLinks links;
  replica::Partitions partitions;
  peer::ReplicationServer server;
};

class ReplicationModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    const auto memory =
        std::make_shared<peer::ResponseMemory>(static_cast<uint64_t>(node_.settings.requestMemoryBytes) / 2);
    co_await node_.buildOnShards(shards_, [this, memory](Shard& shard, ShardBase& base) {
      return std::make_unique<ShardReplication>(shard, base, node_, memory);
    });
    for (ShardReplication* shard : shards_) {
      node_.partitions.push_back(&shard->partitions);
      node_.peerHandlers.replication.push_back(&shard->server);
      if (node_.neighbours) node_.neighbours->addShard(shard->links);
    }
    if (node_.neighbours)
      node_.neighbours->setOwnLeaders(
          [this](const auto& all) -> kj::Promise<HandOvers> { return prepareHandOvers(all); });
    if (node_.neighbours)
      node_.neighbours->setOwnMeasure(
          [this]() -> kj::Promise<Result<balance::SpaceReport>> { return measureSpace(node_); });
    node_.peerHandlers.on(peer::kCopy, [this](const replica::CopyRequest& request) {
      const uint32_t owner = shards_[0]->partitions.shardOf(request.id);
      return node_.first.call(owner, [shard = shards_[owner], request] { return shard->partitions.copy(request); });
    });
    node_.peerHandlers.on(
        peer::kLogSizes,
        [this](const std::vector<replica::CopyRequest>& logs) -> kj::Promise<Result<std::vector<int64_t>>> {
          return localLogSizes(node_, logs);
        });
  }

  Co<void> join() override {
    co_await node_.onShards(shards_, [this](ShardReplication& parts) {
      const controller::ControllerClient client(parts.partitions.shard(), *node_.controller);
      parts.partitions.keepDeleted([client = client.within(kHideWithinMs)](auto request) mutable {
        return client.alterHidden(std::move(request));
      });
    });
    if (node_.disks->isSeveral()) co_await watchDisks();
    if (!node_.neighbours) co_return co_await connectAlone();
    node_.disks->setAskLeaders([this](std::vector<TopicIdPartition> ids) {
      return askingLeaders_.wrap<storage::LeaderSizes>(askLeadersForSizes(node_, std::move(ids)));
    });
    auto throttles = std::make_shared<replica::Throttles>();
    for (uint32_t i = 0; i < shards_.size(); ++i) {
      co_await node_.first.call(i, [this, parts = shards_[i], throttles](Shard& shard) {
        controller::ControllerClient client(shard, *node_.controller);
        replica::Peers peers{
            .leaders = &parts->links, .throttles = throttles, .isMetadataContinued = node_.isMetadataContinued};
        peers.propose = proposer(shard);
        peers.withdraw = [client](auto request) mutable { return client.withdrawReplicas(std::move(request)); };
        peers.copy = [this, &shard](NodeId node, replica::CopyRequest request) {
          return shard.call(
              0, [this, node, request] { return node_.neighbours->call(peer::kCopy, node, request, kCopyWithin); });
        };
        parts->partitions.connect(std::move(peers));
      });
    }
  }

  Co<void> recover() override {
    bool done = false;
    auto all = node_.onShards(shards_, [](ShardReplication& shard) { return shard.partitions.whenOpened(); })
                   .then([&done] { done = true; })
                   .fork();
    bool isLong = false;
    while (!done) {
      RecoveryProgress sum;
      for (uint32_t i = 0; i < shards_.size(); ++i) {
        auto part = co_await node_.first.call(i, [shard = shards_[i]] { return shard->partitions.progress(); });
        sum.opened += part.opened;
        sum.total += part.total;
      }
      node_.recovered = sum;
      if (std::exchange(isLong, true)) node_.onProgress(sum);
      co_await all.addBranch().exclusiveJoin(node_.first.after(500ms));
    }
  }

  Co<void> serve() override {
    tasks_.add(limitKeptSpace(node_));
    co_return;
  }

  Co<void> describe(Serving& serving) override {
    for (uint32_t i = 0; i < shards_.size(); ++i) {
      auto counts = co_await node_.first.call(i, [shard = shards_[i]] { return shard->partitions.counts(); });
      serving.bytes += counts.bytes;
      serving.offlinePartitions += counts.offline;
    }
  }

  Co<void> interrupt() override {
    tasks_.cancelAll();
    co_await node_.onShards(shards_, [](ShardReplication& shard) { shard.partitions.stopServing(); });
  }

  Co<void> close() override {
    co_await node_.onShards(shards_, [](ShardReplication& shard) { shard.partitions.close(); });
  }

 private:
  using HandOvers = std::vector<elections::HandOver>;

  // The only voter may start without its former brokers. Its leaders must still end the eligibility of their replicas.
  Co<void> connectAlone() {
    const bool hadOthers = node_.controller->image()->brokers().size() > 1;
    for (uint32_t i = 0; i < shards_.size(); ++i) {
      co_await node_.first.call(i, [this, parts = shards_[i], hadOthers](Shard& shard) {
        parts->partitions.connect({.propose = hadOthers ? proposer(shard) : replica::ProposeInSync(),
                                   .isMetadataContinued = node_.isMetadataContinued});
      });
    }
  }

  replica::ProposeInSync proposer(Shard& shard) {
    return [client = controller::ControllerClient(shard, *node_.controller)](auto request) mutable {
      return client.alterPartitions(std::move(request));
    };
  }

  Co<HandOvers> prepareHandOvers(HandOvers handOvers) {
    std::map<uint32_t, HandOvers> byShard;
    for (const elections::HandOver& each : handOvers) byShard[shards_[0]->partitions.shardOf(each.id)].push_back(each);
    std::vector<kj::Promise<HandOvers>> asked;
    asked.reserve(byShard.size());
    for (auto& [index, own] : byShard) {
      auto prepare = [shard = shards_[index], own = std::move(own)]() -> kj::Promise<HandOvers> {
        return shard->partitions.prepareHandOvers(own);
      };
      auto hangs = node_.first.after(3 * elections::kPrepareWithin / 2).then([] { return HandOvers(); });
      asked.push_back(node_.first.call(index, std::move(prepare)).exclusiveJoin(kj::mv(hangs)));
    }
    HandOvers ready;
    for (kj::Promise<HandOvers>& shard : asked) {
      const HandOvers own = co_await shard;
      ready.insert(ready.end(), own.begin(), own.end());
    }
    co_return ready;
  }

  Co<void> watchDisks() {
    for (uint32_t i = 0; i < shards_.size(); ++i) {
      co_await node_.first.call(i, [this, parts = shards_[i]](Shard& shard) {
        controller::ControllerClient client(shard, *node_.controller);
        parts->partitions.watchDisks(
            [client](auto request) mutable { return client.withdrawReplicas(std::move(request)); },
            [this, &shard](const std::string& reason) {
              shard.post(0, [this, reason] { node_.fatal.fulfiller->fulfill(std::string(reason)); });
            });
      });
    }
  }

  std::vector<ShardReplication*> shards_;
  kj::Canceler askingLeaders_;  // the disks outlive the links to other nodes
  Tasks tasks_{node_.first.log(), "kept-space-failed"};
};

}  // namespace

std::unique_ptr<Module> makeReplicationModule(NodeParts& node) { return std::make_unique<ReplicationModule>(node); }

}  // namespace mq::broker
