// The module "storage": the partition logs of each shard.
#include "broker/disk_space.h"
#include "broker/kept_logs.h"
#include "broker/module.h"
#include "broker/options.h"
#include "broker/rollback_guard.h"
#include "planner/dynamic_config.h"
#include "replica/removal.h"

namespace mq::broker {
namespace {

void showLogs(storage::LogShard& logs, metrics::ShardMetrics& shown, MetricsByDirectory& directories) {
  using Figures = storage::LogShard::Figures;
  std::vector<Figures> disks;
  std::vector<uint64_t> usedBytes(logs.diskCount());
  for (const storage::Log* log : logs.logs()) usedBytes.at(log->disk()) += log->sizeBytes();
  for (DiskIndex disk = 0; disk < logs.diskCount(); ++disk) {
    const Figures& figures = disks.emplace_back(logs.figures(disk));
    metrics::DirectoryMetrics own;
    own.used.set(gaugeValue(usedBytes[disk]));
    own.syncRounds.value = figures.syncRounds;
    own.syncs.value = figures.syncedFiles;
    own.sync = figures.syncTime;
    own.journalBypassed.value = figures.bypassedBytes;
    metrics::merge(directories[logs.pathOf(disk)], own);
  }
  const auto sum = [&disks](uint64_t Figures::* figure) {
    uint64_t total = 0;
    for (const Figures& figures : disks) total += figures.*figure;
    return total;
  };
  shown.filesOpen.set(gaugeValue(sum(&Figures::openFiles)));
  shown.filesOpened.value = sum(&Figures::openedFiles);
  shown.recoveryPartitions.value = sum(&Figures::recoveredLogs);
  shown.recoveryScanned.value = sum(&Figures::scannedBytes);
  shown.recoveryCut.value = sum(&Figures::cutBytes);
  shown.scrubbed.value = sum(&Figures::scrubbedBytes);
  shown.scrubFailures.value = sum(&Figures::damagedBatches);
  shown.batchesMended.value = sum(&Figures::mendedBatches);
  shown.diskTrimmed.value = sum(&Figures::trimmedBytes);
  shown.compactions.value = sum(&Figures::cleans);
  shown.compactionRead.value = sum(&Figures::cleanReadBytes);
  shown.compactionWritten.value = sum(&Figures::cleanWrittenBytes);
  shown.compactionDropped.value = sum(&Figures::cleanRecordsDropped);
  shown.compactionKeyless.value = sum(&Figures::cleanKeyless);
  shown.uncleanable.set(gaugeValue(sum(&Figures::uncleanable)));
}

class StorageModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    node_.peerHandlers.on(peer::kInspectKept,
                          [this](peer::KeptInspection inspection) -> kj::Promise<Result<planner::KeptReport>> {
                            return inspectOwnKeptLogs(node_, inspection);
                          });
    co_await node_.buildOnShards(node_.logs, [this, &disks = *node_.disks](Shard& shard, ShardBase& base) {
      if (shard.index() == 0) {
        base.conditions.add([this](ConditionReport& report) {
          if (isCleanupPaused_) report.add(ConditionId::cleanupPaused, "broker {}", node_.id);
          if (node_.clientMemory->isFilling())
            report.add(ConditionId::clientStateFilling, "{}", node_.clientMemory->describeUse());
        });
      }
      auto logs = std::make_unique<storage::LogShard>(shard, disks);
      base.gauges.add([&logs = *logs](auto& shown, auto& ofDirectory) { showLogs(logs, shown, ofDirectory); });
      return logs;
    });
  }

  Co<void> join() override {
    guard_ = std::make_unique<RollbackGuard>(node_.first, *node_.controller, node_.id, node_.options.dataDirectory,
                                             node_.disks->registeredId());
    node_.isMetadataContinued = guard_->isContinued();
    applySettings(*node_.controller->image());
    node_.followMetadata([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
      guard_->metadataChanged();
      if (planner::changesConfigOf(node_.id, delta)) applySettings(*image);
    });
    const bool isEmpty = node_.directory().isNew() && node_.disks->partitionCount() == 0;
    if (guard_->isContinued() || isEmpty) co_await guard_->follow();
    co_await node_.disks->keepRenamed([this](const TopicId& id) {
      const metadata::TopicRef topic = node_.controller->image()->topic(id);
      return topic && topic->wasRestored() ? topic->name : std::string();
    });
  }

  Co<void> serve() override {
    co_await node_.disks->settleUnknown([this](const TopicIdPartition& id, bool isListed) {
      const metadata::Image& image = *node_.controller->image();
      const metadata::Partition* partition = image.partition(id);
      // A replica that was not opened from these files has them under another name. If its topic was restored under
      // that name since join(), the replica is copied again.
      if (partition != nullptr && std::ranges::count(partition->replicas, node_.id) > 0 &&
          (!isListed || partition->leader == node_.id || image.topic(id.topic)->formerNames.empty()))
        return storage::Removal::unproven;
      return replica::removalOf(image, node_.id, id, guard_->isContinued(), isListed);
    });
    co_await guard_->follow();
    tasks_.add(sweepKeptLogs(node_));
    if (node_.disks->isSeveral()) tasks_.add(relieveFullDisks(node_));
  }

  Co<void> close() override {
    tasks_.cancelAll();
    co_await node_.onShards(node_.logs, [](storage::LogShard& logs) { return logs.close(); });
    if (guard_) co_await guard_->close();
  }

 private:
  void applySettings(const metadata::Image& image) {
    const config::BrokerConfig config = planner::configOf(node_.id, node_.options.config, image);
    isCleanupPaused_ = config.settings().cleanupPaused;
    node_.clientMemory->configure(config.settings().clientStateBytes);
    // Compaction shares these threads, and leaves one for the other work.
    node_.first.limitThreads(Pool::background,
                             static_cast<uint32_t>(std::max<int64_t>(
                                 config.settings().recoveryThreads,
                                 config.settings().cleanerThreads > 1 ? config.settings().cleanerThreads + 1 : 1)));
    node_.disks->tune({storageTuning(config.settings(), node_.first.count()), config.settings().cordonedLogDirs.items,
                       static_cast<uint64_t>(config.settings().logDirMoveBytesPerSecond)});
  }

  std::unique_ptr<RollbackGuard> guard_;
  bool isCleanupPaused_ = false;
  Tasks tasks_{node_.first.log(), "disks-task-failed"};
};

}  // namespace

std::unique_ptr<Module> makeStorageModule(NodeParts& node) { return std::make_unique<StorageModule>(node); }

}  // namespace mq::broker
