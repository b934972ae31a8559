// The module "storage": the partition logs of each shard.
#include "broker/module.h"
#include "broker/options.h"
#include "broker/rollback_guard.h"
#include "controller/dynamic_config.h"
#include "replica/removal.h"

namespace mq::broker {
namespace {

void showLogs(const storage::LogShard& logs, metrics::ShardMetrics& shown, metrics::DirectoryMetrics& directory) {
  const storage::LogShard::Figures figures = logs.figures();
  shown.filesOpen.set(gaugeValue(figures.openFiles));
  shown.filesOpened.value = figures.openedFiles;
  shown.recoveryPartitions.value = figures.recoveredLogs;
  shown.recoveryScanned.value = figures.scannedBytes;
  shown.recoveryCut.value = figures.cutBytes;
  shown.scrubbed.value = figures.scrubbedBytes;
  shown.scrubFailures.value = figures.damagedBatches;
  shown.batchesMended.value = figures.mendedBatches;
  shown.diskTrimmed.value = figures.trimmedBytes;
  shown.compactions.value = figures.cleans;
  shown.compactionRead.value = figures.cleanReadBytes;
  shown.compactionWritten.value = figures.cleanWrittenBytes;
  shown.compactionDropped.value = figures.cleanRecordsDropped;
  shown.compactionKeyless.value = figures.cleanKeyless;
  shown.uncleanable.set(gaugeValue(figures.uncleanable));
  directory.syncRounds.value = figures.syncRounds;
  directory.syncs.value = figures.syncedFiles;
  directory.sync = figures.syncTime;
  directory.journalBypassed.value = figures.bypassedBytes;
}

class StorageModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    co_await node_.buildOnShards(node_.logs, [this, &disks = *node_.disks](Shard& shard, ShardBase& base) {
      if (shard.index() == 0) {
        base.conditions.add([this](ConditionReport& report) {
          if (isCleanupPaused_) report.add(ConditionId::cleanupPaused, "broker {}", node_.id);
        });
      }
      auto logs = std::make_unique<storage::LogShard>(shard, disks);
      base.gauges.add([&logs = *logs](auto& shown, auto& ofDirectory) { showLogs(logs, shown, ofDirectory); });
      return logs;
    });
  }

  Co<void> join() override {
    guard_ = std::make_unique<RollbackGuard>(node_.first, *node_.controller, node_.id, node_.options.dataDirectory,
                                             node_.directory().directoryId());
    node_.isMetadataContinued = guard_->isContinued();
    applySettings(*node_.controller->image());
    node_.followMetadata([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
      guard_->metadataChanged();
      if (controller::changesConfigOf(node_.id, delta)) applySettings(*image);
    });
    const bool isEmpty = node_.directory().isNew() && node_.disks->partitionCount() == 0;
    if (guard_->isContinued() || isEmpty) co_await guard_->follow();
  }

  Co<void> serve() override {
    co_await node_.disks->settleUnknown([this](const TopicIdPartition& id, bool isListed) {
      const metadata::Image& image = *node_.controller->image();
      const metadata::Partition* partition = image.partition(id);
      // A replica that was not opened from these files has them under another name.
      if (partition != nullptr && std::ranges::count(partition->replicas, node_.id) > 0)
        return storage::Removal::unproven;
      return replica::removalOf(image, node_.id, id, guard_->isContinued(), isListed);
    });
    co_await guard_->follow();
  }

  Co<void> close() override {
    co_await node_.onShards(node_.logs, [](storage::LogShard& logs) { return logs.close(); });
    if (guard_) co_await guard_->close();
  }

 private:
  void applySettings(const metadata::Image& image) {
    const config::BrokerConfig config = controller::configOf(node_.id, node_.options.config, image);
    isCleanupPaused_ = config.settings().cleanupPaused;
    node_.disks->tune({storageTuning(config.settings(), node_.first.count()), config.settings().cordonedLogDirs.items,
                       static_cast<uint64_t>(config.settings().logDirMoveBytesPerSecond)});
  }

  std::unique_ptr<RollbackGuard> guard_;
  bool isCleanupPaused_ = false;
};

}  // namespace

std::unique_ptr<Module> makeStorageModule(NodeParts& node) { return std::make_unique<StorageModule>(node); }

}  // namespace mq::broker
