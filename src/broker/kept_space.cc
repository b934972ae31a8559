#include "broker/kept_space.h"

#include <algorithm>

#include "controller/dynamic_config.h"
#include "replica/partitions.h"
#include "runtime/ticks.h"

namespace mq::broker {
namespace {

constexpr Duration kKeptSpaceCheckedEvery = 1s;
constexpr Duration kEvictionShowsWithin = 2s;  // in the free space

// A kept log of a deleted topic, or a hidden segment of a live one.
struct KeptBytes {
  bool isLongLived = true;
  WallMs deleted;
  TopicIdPartition id;
  std::optional<Offset> hiddenEnd;
  DiskIndex disk = 0;
  uint64_t bytes = 0;
  friend auto operator<=>(const KeptBytes&, const KeptBytes&) = default;  // the order of their eviction
};

// As df counts.
uint64_t onePercentOf(const storage::DirectoryUsage& usage) {
  return (usage.totalBytes - std::min(usage.totalBytes, usage.reservedBytes)) / 100;
}

// Also without a floor, kept bytes must go before a write fails.
bool isNearlyFull(const storage::DiskStatus& disk) {
  return disk.usage.availableBytes < (disk.floorBytes > 0 ? 2 * disk.floorBytes : onePercentOf(disk.usage)) ||
         disk.shortage != storage::DiskShortage::none;
}

uint64_t bytesToFree(const storage::DiskStatus& disk, int32_t percent, bool copyWaits) {
  if (isNearlyFull(disk)) return UINT64_MAX;
  const uint64_t wanted = onePercentOf(disk.usage) * static_cast<uint64_t>(100 - percent);
  return std::max(wanted - std::min(wanted, disk.usage.availableBytes), copyWaits ? onePercentOf(disk.usage) : 0);
}

Co<std::vector<KeptBytes>> gatherKeptBytes(NodeParts& node, DiskIndex disk) {
  const metadata::ImageRef image = node.controller->image();
  std::vector<KeptBytes> all;
  for (uint32_t i = 0; i < node.partitions.size() && !image->allHidden().empty(); ++i) {
    const std::vector<replica::HiddenSegment> segments =
        co_await node.first.call(i, [partitions = node.partitions[i]] { return partitions->hiddenSegments(); });
    for (const replica::HiddenSegment& segment : segments)
      all.push_back({true, segment.hiddenAt, segment.id, segment.end, segment.disk, segment.bytes});
  }
  for (const storage::KeptLogInfo& log : node.disks->keptLogs()) {
    const auto topic = image->keptTopic(log.id.topic);
    if (topic && !log.isLeaving && !log.isSpared && log.bytes > 0)
      all.push_back({!topic->isShortLived(), topic->deleted, log.id, std::nullopt, log.disk, log.bytes});
  }
  std::erase_if(all, [disk](const KeptBytes& kept) { return kept.disk != disk; });
  std::sort(all.begin(), all.end());
  co_return all;
}

// Returns whether it has evicted anything.
Co<bool> evictOldest(NodeParts& node, storage::DiskStatus disk, uint64_t wanted) {
  const std::vector<KeptBytes> candidates = co_await gatherKeptBytes(node, disk.index);
  const uint64_t spared = isNearlyFull(disk) ? 0 : onePercentOf(disk.usage);
  uint64_t left = 0, freed = 0;
  for (const KeptBytes& kept : candidates) left += kept.bytes;
  std::vector<kj::Promise<void>> discarded;
  for (const KeptBytes& kept : candidates) {
    if (freed >= wanted || left - freed <= spared) break;
    freed += kept.bytes;
    if (!kept.hiddenEnd) {
      discarded.push_back(node.disks->discardKept(kept.disk, kept.id).eagerlyEvaluate(nullptr));
      continue;
    }
    const uint32_t owner = node.partitions[0]->shardOf(kept.id);
    node.first.post(owner, [partitions = node.partitions[owner], id = kept.id, end = *kept.hiddenEnd] {
      partitions->evict(id, end);
    });
  }
  for (kj::Promise<void>& done : discarded) co_await kj::mv(done);
  co_return freed > 0;
}

}  // namespace

Co<void> limitKeptSpace(NodeParts& node) {
  std::set<DiskIndex> toldNearlyFull;
  for (Instant evictAt = node.first.now();;) {
    co_await nextTick(node.first, kKeptSpaceCheckedEvery);
    const std::vector<storage::DiskStatus> disks = node.disks->status();
    std::set<DiskIndex> nearlyFull;
    for (const storage::DiskStatus& disk : disks)
      if (isNearlyFull(disk)) nearlyFull.insert(disk.index);
    for (uint32_t i = 0; i < node.partitions.size() && nearlyFull != toldNearlyFull; ++i)
      node.first.post(i, [partitions = node.partitions[i], nearlyFull] { partitions->setNearlyFull(nearlyFull); });
    toldNearlyFull = nearlyFull;

    const metadata::ImageRef image = node.controller->image();
    if (image->allHidden().empty() && image->keptTopics().empty()) continue;
    if (nearlyFull.empty() && node.first.now() < evictAt) continue;
    const int32_t percent = controller::configOf(node.id, node.options.config, *image).settings().restoreDiskPercent;
    for (const storage::DiskStatus& disk : disks) {
      const uint64_t wanted = bytesToFree(disk, percent, !node.disks->pausedCopies().empty());
      if (wanted == 0) continue;
      const bool hasEvicted = co_await evictOldest(node, disk, wanted);
      if (hasEvicted) evictAt = node.first.now() + kEvictionShowsWithin;
    }
  }
}

}  // namespace mq::broker
