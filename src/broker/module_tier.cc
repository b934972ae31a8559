// The module "tiered-storage": opens the store, and attaches tier/ to the replicas of each shard.
#include "base/saturating.h"
#include "broker/module.h"
#include "broker/tier_copies.h"
#include "planner/dynamic_config.h"
#include "tier/tiering.h"

namespace mq::broker {
namespace {

void reportTiering(tier::Tiering& tiering, ConditionReport& report) {
  const std::string ofStore = tiering.store().access().problem;
  if (!ofStore.empty() && tiering.store().shard().index() == 0) report.add(ConditionId::tierFailing, "{}", ofStore);
  for (const tier::PartitionStatus& status : tiering.status())
    if (status.isFailing) report.add(ConditionId::tierFailing, status.name, status.problem);
  if (tiering.purgeProblem()) report.add(ConditionId::tierFailing, "{}", *tiering.purgeProblem());
  for (const auto& [name, problem] : tiering.reader().problems())
    report.add(ConditionId::tierUnreadable, name, problem);
}

void showTiering(const tier::Tiering& tiering, metrics::ShardMetrics& shown) {
  uint64_t lag = 0, tiered = 0, failing = 0;
  for (const tier::PartitionStatus& status : tiering.status()) {
    lag += status.lagBytes;
    tiered += status.isLeader ? status.tieredBytes : 0;
    failing += status.isFailing ? 1 : 0;
  }
  shown.tierLagBytes.set(gaugeValue(lag));
  shown.tierRemoteBytes.set(gaugeValue(tiered));
  shown.tierFailingPartitions.set(gaugeValue(failing));
}

class TierModule final : public Module {
 public:
  using Module::Module;

  // Opening needs no network, so a node starts while its store is away.
  Co<void> build() override {
    const plugin::Call call{durationOfMs(node_.settings.remoteRequestTimeoutMs), nullptr};
    auto open = [plugins = node_.options.plugins, url = node_.settings.remoteUrl, call] {
      return plugins->openStore(call, url);
    };
    const plugin::OpenedStore opened = co_await node_.first.run(Pool::plugin, std::move(open));
    if (!opened.ok()) {
      const std::string line = fmt::format("cannot open remote.log.storage.url: {}", opened.message);
      throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(line.c_str()));
    }
    store_ = opened.store;
  }

  Co<void> join() override {
    budgets_->compactions.setLimit(static_cast<uint64_t>(std::max<int64_t>(node_.settings.cleanerThreads, 1)));
    applySettings(*node_.controller->image());
    node_.followMetadata([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
      if (planner::changesConfigOf(node_.id, delta)) applySettings(*image);
    });
    auto make = [this, rates = std::make_shared<tier::StoreRates>()](Shard& shard, ShardBase& base) {
      tier::TieringOptions options{node_.id, node_.options.config, node_.options.dataDirectory, store_, rates, {}};
      options.gate = gate_;
      options.budgets = budgets_;
      options.alter = [client = controller::ControllerClient(shard, *node_.controller)](auto request) mutable {
        return client.alterTier(std::move(request));
      };
      auto tiering = std::make_unique<tier::Tiering>(shard, std::move(options), *node_.partitions[shard.index()],
                                                     base.feed, base.metrics.shard);
      base.conditions.add([&it = *tiering](ConditionReport& report) { reportTiering(it, report); });
      base.gauges.add([&it = *tiering](metrics::ShardMetrics& shown, auto&) { showTiering(it, shown); });
      return tiering;
    };
    co_await node_.buildOnShards(node_.tiering, std::move(make));
  }

  Co<void> serve() override {
    auto make = [this](Shard& shard, ShardBase& base) {
      node_.tiering[shard.index()]->startGuard();
      auto copies =
          std::make_unique<TierCopies>(node_.tiering[shard.index()]->store(), base.feed,
                                       node_.coordinators[shard.index()], node_.tiering[shard.index()]->settings());
      base.conditions.add([&copier = copies->copier()](ConditionReport& report) {
        if (copier.problem()) report.add(ConditionId::tierFailing, "the copy of the cluster: {}", *copier.problem());
      });
      return copies;
    };
    co_await node_.buildOnShards(copies_, std::move(make));
  }

  // Before the node gives up its leaderships, because only the coordinator can copy a group's offsets.
  Co<void> leave() override {
    co_await node_.onShards(copies_, [](TierCopies& copies) { return copies.copier().finish(); });
  }

  Co<void> interrupt() override {
    co_await node_.onShards(node_.tiering, [](tier::Tiering& tiering) { tiering.stop(); });
  }

 private:
  void applySettings(const metadata::Image& image) {
    constexpr uint64_t kMemoryPerUpload = 256_MiB, kUploadsMin = 8;
    const config::BrokerConfig config = planner::configOf(node_.id, node_.options.config, image);
    const uint64_t usual =
        std::max(kUploadsMin, std::min<uint64_t>(node_.first.count(), node_.options.memoryBytesMax / kMemoryPerUpload));
    const auto size = [&](Pool pool, Budget& waiting, int32_t setting, uint64_t otherwise) {
      const uint64_t threads = setting > 0 ? static_cast<uint64_t>(setting) : otherwise;
      node_.first.limitThreads(pool, static_cast<uint32_t>(threads));
      waiting.setLimit(2 * threads);
    };
    size(Pool::upload, budgets_->transfers, config.settings().remoteUploadThreads, usual);
    size(Pool::download, budgets_->downloads, config.settings().remoteDownloadThreads, 2 * usual);
  }

  std::shared_ptr<plugin::SegmentStore> store_;
  std::shared_ptr<tier::StoreGate> gate_ = std::make_shared<tier::StoreGate>();
  std::shared_ptr<tier::NodeBudgets> budgets_ = std::make_shared<tier::NodeBudgets>(node_.first.count());
  std::vector<TierCopies*> copies_;
};

}  // namespace

std::unique_ptr<Module> makeTierModule(NodeParts& node) { return std::make_unique<TierModule>(node); }

}  // namespace mq::broker
