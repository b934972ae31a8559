#include "broker/options.h"

#include <algorithm>

#include "base/saturating.h"
#include "storage/tail_file.h"

namespace mq::broker {
namespace {
constexpr uint32_t kOpenFilesMin = 16;  // of a shard
}  // namespace

storage::Tuning storageTuning(const config::BrokerSettings& settings, uint32_t shards) {
  storage::Tuning tuning;
  tuning.freeBytesMin = static_cast<uint64_t>(settings.diskFloorBytes);
  tuning.freePercentMin = static_cast<uint32_t>(settings.diskFloorPercent);
  tuning.trim = settings.retentionDiskTrim && !settings.cleanupPaused;
  tuning.scrubBytesPerSecond = static_cast<uint64_t>(settings.scrubBytesPerSecond);
  const auto threads = static_cast<uint32_t>(settings.cleanerThreads);
  const uint32_t share = std::max<uint32_t>(threads, 1);
  tuning.cleansMax = settings.cleanerEnable ? threads : 0;
  tuning.cleanBackoff = durationOfMs(std::max<int64_t>(settings.cleanerBackoffMs, 1));
  tuning.cleanBytesPerSecond = settings.cleanerBytesPerSecond / std::min(share, shards);
  tuning.cleanMapBytes = static_cast<uint64_t>(settings.cleanerDedupeBytes) / share;
  tuning.cleanLoadFactor = settings.cleanerLoadFactor;
  tuning.cleanIoBytes = static_cast<size_t>(settings.cleanerIoBytes) / share / 2;
  tuning.producerExpiration = durationOfMs(settings.producerIdExpirationMs);
  return tuning;
}

storage::Options storageOptions(const config::BrokerSettings& settings, const std::string& dataDirectory,
                                uint32_t shards, uint64_t descriptorLimit) {
  storage::Options options;
  options.path = dataDirectory;
  options.otherNames = {"metadata"};
  options.tuning = storageTuning(settings, shards);
  options.reserveBytes = static_cast<uint64_t>(settings.diskReserveBytes);
  options.markInterval = durationOfMs(settings.durableMarkMs);
  options.syncParallel = static_cast<uint32_t>(settings.syncThreads);
  options.retentionInterval = durationOfMs(settings.retentionCheckMs);
  options.producerCheckInterval = durationOfMs(settings.producerIdExpirationCheckMs);
  options.openFilesMax = std::max(static_cast<uint32_t>(settings.openFilesMax) / shards, kOpenFilesMin);
  options.tailBytes = static_cast<uint64_t>(settings.tailBytes);
  options.journalBytes = static_cast<uint64_t>(settings.journalBytes);
  // Logs with journal entries keep a file open. They get as many descriptors as the cache of open files may.
  if (descriptorLimit > 0) {
    options.journaledLogsMax = std::max<uint64_t>(descriptorLimit / 4 / shards, 1);
    constexpr uint64_t kTail = storage::TailFile::kBytesMin;  // each keeps its file open
    if (options.tailBytes / kTail > descriptorLimit / 8) options.tailBytes = descriptorLimit / 8 * kTail;
  }
  return options;
}

coordinator::GroupCoordinator::Options coordinatorOptions(const config::BrokerSettings& settings,
                                                          std::shared_ptr<ClientMemory> memory) {
  coordinator::GroupCoordinator::Options options;
  options.node = NodeId(settings.nodeId);
  options.commitWithin = durationOfMs(settings.offsetsCommitTimeoutMs);
  options.settings.sessionMin = durationOfMs(settings.groupSessionMinMs);
  options.settings.sessionMax = durationOfMs(settings.groupSessionMaxMs);
  options.settings.initialDelay = durationOfMs(settings.groupInitialDelayMs);
  options.settings.consumer = config::GroupLimits::of(settings);
  using Policy = config::MigrationPolicy;
  const Policy policy = settings.consumerMigration;
  options.settings.upgrades = policy == Policy::upgrade || policy == Policy::bidirectional;
  options.settings.downgrades = policy == Policy::downgrade || policy == Policy::bidirectional;
  options.settings.consumerSizeMax = settings.consumerSizeMax;
  options.settings.shareSizeMax = settings.shareSizeMax;
  options.settings.streamsSizeMax = settings.streamsSizeMax;
  options.settings.access = security::AccessPolicy::of(settings.security);
  options.settings.memory = std::move(memory);
  options.settings.sizeMax = settings.groupSizeMax;
  options.settings.offsetsRetention = durationOf(settings.offsetsRetentionMinutes, 1min);
  options.settings.offsetsCheckEvery = durationOfMs(settings.offsetsRetentionCheckMs);
  options.settings.metadataBytesMax = settings.offsetMetadataBytesMax;
  return options;
}

coordinator::TransactionCoordinator::Options transactionOptions(const config::BrokerSettings& settings,
                                                                std::shared_ptr<ClientMemory> memory) {
  coordinator::TransactionCoordinator::Options options;
  options.node = NodeId(settings.nodeId);
  options.settings.memory = std::move(memory);
  options.settings.timeoutMax = durationOfMs(settings.transactionTimeoutMaxMs);
  options.settings.abortEvery = durationOfMs(settings.transactionAbortCheckMs);
  options.settings.idExpiration = durationOfMs(settings.transactionalIdExpirationMs);
  options.settings.idExpirationEvery = durationOfMs(settings.transactionalIdExpirationCheckMs);
  return options;
}

controller::ControllerOptions controllerOptions(const config::BrokerConfig& config, const std::string& dataDirectory,
                                                const Uuid& clusterId, bool mustExist) {
  controller::ControllerOptions options;
  options.node = NodeId(config.settings().nodeId);
  options.directory = dataDirectory + "/metadata";
  options.clusterId = clusterId;
  options.mustExist = mustExist;
  options.config = config;
  options.address = config.settings().peerAddress();
  return options;
}

}  // namespace mq::broker
