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

// The disks of one file system, which is short of space.
struct TightSpace {
  std::set<DiskIndex> disks;
  uint64_t wanted = 0;  // bytes to free
  uint64_t spared = 0;  // kept bytes that stay in any case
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

std::vector<TightSpace> tightSpacesOf(const std::vector<storage::DiskStatus>& disks, int32_t percent, bool copyWaits) {
  std::map<std::pair<uint64_t, DiskIndex>, TightSpace> byFileSystem;
  for (const storage::DiskStatus& disk : disks) {
    const uint64_t onePercent = onePercentOf(disk.usage);
    const uint64_t reserved = onePercent * static_cast<uint64_t>(100 - percent);
    uint64_t wanted = std::max(reserved - std::min(reserved, disk.usage.availableBytes), copyWaits ? onePercent : 0);
    if (isNearlyFull(disk)) wanted = UINT64_MAX;
    if (disk.state != storage::DiskState::online || wanted == 0) continue;
    TightSpace& space = byFileSystem[{disk.fileSystem, disk.fileSystem == 0 ? disk.index : 0}];
    space.disks.insert(disk.index);
    space.wanted = wanted;
    space.spared = isNearlyFull(disk) ? 0 : onePercent;
  }
  std::vector<TightSpace> spaces;
  spaces.reserve(byFileSystem.size());
  for (auto& [key, space] : byFileSystem) spaces.push_back(std::move(space));
  return spaces;
}

Co<std::vector<KeptBytes>> gatherKeptBytes(NodeParts& node, metadata::ImageRef image) {
  std::vector<KeptBytes> all;
  for (uint32_t i = 0; i < node.partitions.size() && !image->allHidden().empty(); ++i) {
    const std::vector<replica::HiddenSegment> segments =
        co_await node.first.call(i, [partitions = node.partitions[i]] { return partitions->hiddenSegments(); });
    for (const replica::HiddenSegment& segment : segments)
      all.push_back({true, segment.hiddenAt, segment.id, segment.end, segment.disk, segment.bytes});
  }
  for (const storage::KeptLog& log : node.disks->keptLogs()) {
    const auto topic = image->keptTopic(log.id.topic);
    if (topic && !log.isLeaving && !log.isSpared && log.bytes > 0)
      all.push_back({!topic->isShortLived(), topic->deleted, log.id, std::nullopt, log.disk, log.bytes});
  }
  std::sort(all.begin(), all.end());
  co_return all;
}

// Returns whether it has evicted anything.
Co<bool> evictOldest(NodeParts& node, TightSpace space, std::vector<KeptBytes> candidates) {
  std::erase_if(candidates, [&](const KeptBytes& kept) { return !space.disks.contains(kept.disk); });
  uint64_t left = 0, freed = 0;
  for (const KeptBytes& kept : candidates) left += kept.bytes;
  std::vector<kj::Promise<void>> discarded;
  for (const KeptBytes& kept : candidates) {
    if (freed >= space.wanted || left - freed <= space.spared) break;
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
    const std::vector<TightSpace> spaces = tightSpacesOf(disks, percent, !node.disks->pausedCopies().empty());
    if (spaces.empty()) continue;
    const std::vector<KeptBytes> candidates = co_await gatherKeptBytes(node, image);
    for (const TightSpace& space : spaces)
      if (co_await evictOldest(node, space, candidates)) evictAt = node.first.now() + kEvictionShowsWithin;
  }
}

}  // namespace mq::broker
