#include "broker/kept_space.h"

#include <algorithm>

#include "elections/elections.h"
#include "planner/dynamic_config.h"
#include "replica/partitions.h"
#include "runtime/ticks.h"

namespace mq::broker {
namespace {

constexpr Duration kKeptSpaceCheckedEvery = 1s;
constexpr Duration kEvictionShowsWithin = 2s;  // in the free space

constexpr Duration kRefusalCountsFor = 10s;
constexpr uint64_t kFirstStepBytes = 4_MiB;  // of the evictions under a quota

// A kept log of a deleted topic, or a hidden segment of a live one.
struct KeptBytes {
  int64_t importance = 0;  // see importanceOf(). The eviction of a hidden segment takes all its copies
  bool isLongLived = true;
  WallMs deleted;
  TopicIdPartition id;
  std::optional<Offset> hiddenEnd;
  DiskIndex disk = 0;
  uint64_t bytes = 0;
  friend auto operator<=>(const KeptBytes&, const KeptBytes&) = default;  // the order of their eviction
};

// 0 for the copy that is given up last, and one less for each further one. All brokers rank the copies alike without
// asking each other, so they give up those of different partitions.
int64_t importanceOf(const metadata::Image& image, const metadata::Partition& deleted, NodeId self) {
  std::vector<NodeId> ranked = deleted.replicas;
  const std::vector<NodeId> complete = metadata::candidatesOf(deleted);
  std::erase_if(ranked, [&](NodeId node) {
    const bool mayHaveLeft = node != self && elections::mayLead(image, node) != elections::MayLead::yes;
    return mayHaveLeft || std::ranges::count(complete, node) == 0;
  });
  if (const auto leader = std::ranges::find(ranked, deleted.leader); leader != ranked.end())
    std::rotate(ranked.begin(), leader, leader + 1);
  const auto own = std::ranges::find(ranked, self);
  return own != ranked.end() ? ranked.begin() - own : INT64_MIN;
}

bool isNearlyFull(const storage::DiskStatus& disk) { return storage::isNearlyFull(disk.usage, disk.floorBytes); }

bool shareSpace(const storage::DiskStatus& one, const storage::DiskStatus& other) {
  return one.index == other.index || (one.fileSystem != 0 && one.fileSystem == other.fileSystem);
}

uint64_t totalOf(const std::vector<KeptBytes>& all) {
  uint64_t bytes = 0;
  for (const KeptBytes& kept : all) bytes += kept.bytes;
  return bytes;
}

class KeptSpace {
 public:
  explicit KeptSpace(NodeParts& node) : node_(node) {}

  // Storage is about to refuse something.
  Co<bool> makeRoom(storage::Eviction asked) {
    const std::vector<storage::DiskStatus> disks = node_.disks->status();
    const auto disk = std::ranges::find(disks, asked.disk, &storage::DiskStatus::index);
    if (disk == disks.end() || !isAnythingKept()) co_return isEvicting();
    if (asked.bytes == storage::kUnknownShortfall) {
      if (isEvicting()) co_return true;
      evictionShowsAt_ = node_.first.now() + kEvictionShowsWithin;
      const bool isRepeated = hasRefused(asked.disk);
      Refusal& refusal = refusals_[asked.disk];
      refusal = {node_.first.now(), isRepeated ? std::min(2 * refusal.step, disk->usage.totalBytes) : kFirstStepBytes};
      asked.bytes = refusal.step;
    }
    tellNearlyFull(disks);
    const std::vector<KeptBytes> candidates = co_await gather(*disk, asked.moved);
    // A move that fails anyway costs nothing that is kept.
    if (!asked.moved || totalOf(candidates) >= asked.bytes)
      co_await evictFirst(candidates, isNearlyFull(*disk) ? UINT64_MAX : asked.bytes, 0);
    co_return isEvicting();
  }

  Co<void> check() {
    const std::vector<storage::DiskStatus> disks = node_.disks->status();
    tellNearlyFull(disks);
    const std::vector<TopicIdPartition> copies = node_.disks->awaitingRoom();
    if (copies.empty() || !isAnythingKept()) percentForCopies_ = 1;
    if (!isAnythingKept() || (isEvicting() && std::ranges::none_of(disks, isNearlyFull))) co_return;
    const metadata::ImageRef image = node_.controller->image();
    const int32_t percent = planner::configOf(node_.id, node_.options.config, *image).settings().restoreDiskPercent;
    for (auto disk = disks.begin(); disk != disks.end(); ++disk) {
      if (std::any_of(disks.begin(), disk, [&](const auto& earlier) { return shareSpace(earlier, *disk); })) continue;
      const uint64_t onePercent = onePercentOf(disk->usage), free = onePercent * static_cast<uint64_t>(100 - percent);
      uint64_t wanted = free - std::min(free, disk->usage.availableBytes);
      if (!copies.empty()) wanted = std::max(wanted, onePercent * percentForCopies_);
      if (isNearlyFull(*disk)) wanted = UINT64_MAX;
      if (wanted == 0 && std::cmp_greater(disk->usage.inodePercent, percent)) {
        std::vector<KeptBytes> oldest = co_await gather(*disk, std::nullopt);
        // Other programs may be using the inodes, so a real accident stays until they are nearly used up.
        std::erase_if(oldest, [](const KeptBytes& kept) { return kept.isLongLived || kept.hiddenEnd; });
        oldest.resize((oldest.size() + 1) / 2);
        co_await evictFirst(std::move(oldest), UINT64_MAX, 0);
      }
      if (wanted == 0) continue;
      const std::vector<KeptBytes> candidates = co_await gather(*disk, std::nullopt);
      co_await evictFirst(candidates, wanted, isNearlyFull(*disk) || !copies.empty() ? 0 : onePercent);
    }
    if (copies.empty()) co_return;
    percentForCopies_ = std::min<uint64_t>(2 * percentForCopies_, 100);
    if (isEvicting()) co_return;
    // Nothing is left to evict here, but a copy shrinks by the hidden records that its leader has.
    for (const TopicIdPartition& id : copies)
      if (const metadata::HiddenRef hidden = image->hidden(id); hidden && hidden->isKept())
        evictHidden(id, hidden->start);
  }

 private:
  bool isAnythingKept() const {
    const metadata::ImageRef image = node_.controller->image();
    return !image->allHidden().empty() || !image->keptTopics().empty();
  }
  bool isEvicting() const { return node_.first.now() < evictionShowsAt_; }

  bool hasRefused(DiskIndex disk) const {
    return refusals_.contains(disk) && node_.first.now() < refusals_.at(disk).at + kRefusalCountsFor;
  }

  void tellNearlyFull(const std::vector<storage::DiskStatus>& disks) {
    std::set<DiskIndex> now;
    for (const storage::DiskStatus& disk : disks)
      if (isNearlyFull(disk) || hasRefused(disk.index)) now.insert(disk.index);
    if (std::exchange(nearlyFull_, now) == now) return;
    for (uint32_t i = 0; i < node_.partitions.size(); ++i)
      node_.first.post(i, [partitions = node_.partitions[i], now] { partitions->setNearlyFull(now); });
  }

  // What is kept on the disk's file system, and of the `moved` replica, in the order of eviction.
  Co<std::vector<KeptBytes>> gather(storage::DiskStatus disk, std::optional<TopicIdPartition> moved) {
    const metadata::ImageRef image = node_.controller->image();
    std::vector<KeptBytes> all;
    for (uint32_t i = 0; i < node_.partitions.size() && !image->allHidden().empty(); ++i) {
      const std::vector<replica::HiddenSegment> segments =
          co_await node_.first.call(i, [partitions = node_.partitions[i]] { return partitions->hiddenSegments(); });
      for (const replica::HiddenSegment& segment : segments) {
        metadata::KeptTopic asDeleted;
        asDeleted.topic = image->topic(segment.id.topic);
        asDeleted.deleted = segment.hiddenAt;
        if (asDeleted.topic)
          all.push_back(
              {0, !asDeleted.isShortLived(), segment.hiddenAt, segment.id, segment.end, segment.disk, segment.bytes});
      }
    }
    for (const storage::KeptLogInfo& log : node_.disks->keptLogs()) {
      const auto topic = image->keptTopic(log.id.topic);
      const metadata::Partition* deleted = topic ? topic->topic->partition(log.id.partition) : nullptr;
      if (deleted != nullptr && !log.isLeaving && !log.isSpared && log.bytes > 0)
        all.push_back({importanceOf(*image, *deleted, node_.id), !topic->isShortLived(), topic->deleted, log.id,
                       std::nullopt, log.disk, log.bytes});
    }
    std::set<DiskIndex> sharing;
    for (const storage::DiskStatus& other : node_.disks->status())
      if (shareSpace(disk, other)) sharing.insert(other.index);
    std::erase_if(all, [&](const KeptBytes& kept) { return !sharing.contains(kept.disk) && kept.id != moved; });
    std::sort(all.begin(), all.end());
    co_return all;
  }

  void evictHidden(const TopicIdPartition& id, Offset below) {
    const uint32_t owner = node_.partitions[0]->shardOf(id);
    node_.first.post(owner, [partitions = node_.partitions[owner], id, below] { partitions->evict(id, below); });
  }

  // The last `spared` bytes stay.
  Co<void> evictFirst(std::vector<KeptBytes> candidates, uint64_t wanted, uint64_t spared) {
    const uint64_t total = totalOf(candidates);
    uint64_t freed = 0;
    std::vector<kj::Promise<void>> discarded;
    for (const KeptBytes& kept : candidates) {
      if (freed >= wanted || total - freed <= spared) break;
      freed += kept.bytes;
      if (kept.hiddenEnd)
        evictHidden(kept.id, *kept.hiddenEnd);
      else
        discarded.push_back(node_.disks->discardKept(kept.disk, kept.id).eagerlyEvaluate(nullptr));
    }
    if (freed == 0) co_return;
    evictionShowsAt_ = node_.first.now() + kEvictionShowsWithin;
    for (kj::Promise<void>& done : discarded) co_await kj::mv(done);
    evictionShowsAt_ = node_.first.now() + kEvictionShowsWithin;
  }

  // A write has failed on a disk that shows room, as under a quota. Each further one evicts twice as much.
  struct Refusal {
    Instant at;
    uint64_t step = 0;
  };

  NodeParts& node_;
  std::map<DiskIndex, Refusal> refusals_;
  std::set<DiskIndex> nearlyFull_;  // as the shards know it
  Instant evictionShowsAt_;
  uint64_t percentForCopies_ = 1;  // of each disk, in the next step
};

}  // namespace

Co<void> limitKeptSpace(NodeParts& node) {
  KeptSpace space(node);
  kj::Canceler urgent;
  node.disks->setEvict([&](const storage::Eviction& asked) { return urgent.wrap<bool>(space.makeRoom(asked)); });
  KJ_DEFER(node.disks->setEvict(nullptr));
  for (;;) {
    co_await nextTick(node.first, kKeptSpaceCheckedEvery);
    co_await space.check();
  }
}

}  // namespace mq::broker
