#include "admin/plans/disk_moves.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "base/escape.h"
#include "base/wording.h"
#include "storage/disks/choice.h"

namespace mq::admin {
namespace {

constexpr double kShareGapMax = 0.05;
constexpr double kShareGainMin = 1e-6;    // a smaller replica is not worth a move
constexpr double kNearFloorShare = 0.1;   // of the disk, above its floor
constexpr double kReliefShareMin = 0.01;  // that moves must free to be worth their traffic

class DiskPlanner {
 public:
  explicit DiskPlanner(const DiskLayout& layout) {
    const auto groups = byFileSystem(layout.disks);
    spaces_.reserve(groups.size());
    for (const auto& group : groups) {
      const auto total = static_cast<double>(std::max<uint64_t>(group.front().usage.totalBytes, 1));
      const auto free = static_cast<double>(group.front().usage.availableBytes);
      spaces_.push_back({total, total - free, free - static_cast<double>(group.front().floorBytes)});
      for (const storage::DiskStatus& disk : group)
        disks_[disk.index] = {disk.index, &spaces_.back(),
                              !disk.isCordoned && !disk.isSlow && disk.shortage == DiskShortage::none};
    }
    std::map<TopicIdPartition, const storage::MoveStatus*> moving;
    for (const storage::MoveStatus& move : layout.moves)
      if (!move.failure && disks_.contains(move.to)) moving[move.id] = &move;
    for (const storage::ReplicaOnDisk& replica : layout.replicas)
      if (replica.isPlaced && disks_.contains(replica.disk)) add(replica, moving[replica.id]);
  }

  Result<std::vector<DiskMove>> drain(DiskIndex drained) {
    Disk& source = disks_.at(drained);
    source.takesReplicas = false;
    for (const storage::ReplicaOnDisk* replica : source.arriving) {
      if (disks_.at(replica->disk).takesReplicas)
        plan_.push_back({*replica, replica->disk});
      else
        source.staying.emplace(sizeOf(*replica), replica);
    }
    while (!source.staying.empty()) {
      const auto largest = std::prev(source.staying.end());
      Disk* target = targetFor(*largest->second);
      if (target == nullptr)
        return failure(Error::policyViolation,
                       "No other disk that takes replicas has room for {} ({}). Add or resume a disk, or reassign "
                       "partitions to other brokers.",
                       largest->second->name, humanBytes(largest->second->bytes));
      move(source, largest, *target);
    }
    return plan_;
  }

  std::vector<DiskMove> balance() {
    while (narrowWidestGap()) {
    }
    return plan_;
  }

 private:
  using BySize = std::multimap<double, const storage::ReplicaOnDisk*>;
  struct Space {
    double total = 1, used = 0;
    double room = 0;  // what leaves adds none, because the moves run in any order
    double shareWith(double bytes) const { return (used + bytes) / total; }
  };
  struct Disk {
    DiskIndex index = 0;
    Space* space = nullptr;
    bool takesReplicas = false;
    BySize staying = {};
    std::vector<const storage::ReplicaOnDisk*> arriving = {};  // by moves in progress
    std::map<TopicId, size_t> replicasOfTopic = {};
  };

  static double sizeOf(const storage::ReplicaOnDisk& replica) { return static_cast<double>(replica.bytes); }

  static void transfer(Space& from, Space& to, double bytes, double copied) {
    from.used -= bytes;
    to.used += bytes - copied;
    if (&from != &to) to.room -= bytes - copied;
  }

  void add(const storage::ReplicaOnDisk& replica, const storage::MoveStatus* pending) {
    Disk& disk = disks_.at(pending != nullptr ? pending->to : replica.disk);
    ++disk.replicasOfTopic[replica.id.topic];
    if (pending == nullptr) {
      disk.staying.emplace(sizeOf(replica), &replica);
      return;
    }
    disk.arriving.push_back(&replica);
    transfer(*disks_.at(replica.disk).space, *disk.space, sizeOf(replica), static_cast<double>(pending->copiedBytes));
  }

  void move(Disk& source, BySize::iterator replica, Disk& target) {
    plan_.push_back({*replica->second, target.index});
    transfer(*source.space, *target.space, replica->first, 0);
    ++target.replicasOfTopic[replica->second->id.topic];
    source.staying.erase(replica);
  }

  Disk* targetFor(const storage::ReplicaOnDisk& replica) {
    std::vector<Disk*> candidates;
    std::vector<storage::DiskOffer> offers;
    for (auto& [index, disk] : disks_) {
      candidates.push_back(&disk);
      offers.push_back({.isCordoned = !disk.takesReplicas,
                        .total = disk.space->total,
                        .used = disk.space->used,
                        .room = disk.space->room,
                        .replicasOfTopic = disk.replicasOfTopic[replica.id.topic]});
    }
    const size_t best = storage::chooseDisk(offers, sizeOf(replica));
    return offers[best].takes(sizeOf(replica)) ? candidates[best] : nullptr;
  }

  bool narrowWidestGap() {
    std::vector<Disk*> order;
    order.reserve(disks_.size());
    for (auto& [index, disk] : disks_) order.push_back(&disk);
    std::ranges::sort(order, {}, [](const Disk* disk) { return std::pair(disk->space->shareWith(0), disk->index); });
    for (size_t source = order.size(); source-- > 0;)
      for (size_t target = 0; target < source; ++target)
        if (order[target]->takesReplicas && narrowGap(*order[source], *order[target])) return true;
    return false;
  }

  // Moves the replica whose size is nearest to what makes the two shares equal.
  bool narrowGap(Disk& source, Disk& target) {
    const Space &from = *source.space, &to = *target.space;
    const double gap = from.shareWith(0) - to.shareWith(0);
    if (gap <= kShareGapMax) return false;
    const double wanted = std::min(gap / (1 / from.total + 1 / to.total), to.room);
    const auto above = source.staying.upper_bound(wanted);
    const double below = above == source.staying.begin() ? 0 : std::prev(above)->first;
    if (above != source.staying.end() && above->first <= to.room && above->first - wanted < wanted - below &&
        to.shareWith(above->first) < from.shareWith(0) - kShareGapMax / 2) {
      move(source, above, target);
      return true;
    }
    if (below < from.total * kShareGainMin) return false;
    move(source, std::prev(above), target);
    return true;
  }

  std::vector<Space> spaces_;
  std::map<DiskIndex, Disk> disks_;
  std::vector<DiskMove> plan_;
};

bool hasCopyElsewhere(const metadata::Image& image, const metadata::Partition& partition, NodeId broker) {
  if (std::ranges::count(partition.diverged, broker) > 0) return false;  // an unclean election has passed it over
  return std::ranges::any_of(partition.replicas, [&](NodeId other) {
    const auto isIn = [other](const std::vector<NodeId>& nodes) { return std::ranges::count(nodes, other) > 0; };
    const metadata::Broker* holder = image.broker(other);
    if (other == broker || holder == nullptr || holder->fenced || partition.isAway(other)) return false;
    return other == partition.leader ||
           ((isIn(partition.isr) || isIn(partition.eligibleLeaders)) && !partition.unverified.contains(other));
  });
}

}  // namespace

Result<storage::DiskStatus> DiskLayout::find(std::string_view path) const {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  // A missing disk keeps its last path, where another disk may be mounted now. The missing one needs the operator.
  const storage::DiskStatus* found = nullptr;
  std::vector<std::string> paths;
  for (const storage::DiskStatus& disk : disks) {
    if (disk.path == path && (found == nullptr || found->state == storage::DiskState::forgotten ||
                              disk.state == storage::DiskState::missing))
      found = &disk;
    paths.push_back(disk.path);
  }
  if (found != nullptr) return *found;
  return failure(Error::logDirNotFound, "The broker has no disk {}. It has {}.", quoteShort(path, 200),
                 fmt::join(paths, ", "));
}

bool DiskLayout::isOnline(DiskIndex disk) const {
  const auto found = std::ranges::find(disks, disk, &storage::DiskStatus::index);
  return found != disks.end() && found->state == storage::DiskState::online;
}

std::string DiskLayout::pathOf(DiskIndex disk) const {
  const auto found = std::ranges::find(disks, disk, &storage::DiskStatus::index);
  return found == disks.end() ? std::string() : found->path;
}

std::string_view diskStateName(storage::DiskState state) {
  constexpr std::array<std::string_view, 5> kNames = {"online", "failed", "hung", "missing", "forgotten"};
  return kNames.at(static_cast<size_t>(state));
}

std::vector<std::vector<storage::DiskStatus>> byFileSystem(const std::vector<storage::DiskStatus>& disks) {
  std::vector<std::vector<storage::DiskStatus>> groups;
  for (const storage::DiskStatus& disk : disks) {
    if (disk.state != storage::DiskState::online) continue;
    const auto shared = std::ranges::find_if(
        groups, [&](const auto& group) { return disk.fileSystem != 0 && group.front().fileSystem == disk.fileSystem; });
    (shared == groups.end() ? groups.emplace_back() : *shared).push_back(disk);
  }
  return groups;
}

Result<std::vector<DiskMove>> planDiskDrain(const DiskLayout& layout, const storage::DiskStatus& drained) {
  if (drained.state != storage::DiskState::online)
    return failure(Error::policyViolation, "The disk {} is not online, so its replicas cannot be read.", drained.path);
  const auto isAlternative = [&](const storage::DiskStatus& disk) {
    return disk.index != drained.index && disk.state == storage::DiskState::online && !disk.isCordoned;
  };
  if (std::ranges::none_of(layout.disks, isAlternative))
    return failure(Error::policyViolation, "The broker has no disk besides {} that takes replicas.", drained.path);
  return DiskPlanner(layout).drain(drained.index);
}

std::vector<DiskMove> planDiskBalance(const DiskLayout& layout) { return DiskPlanner(layout).balance(); }

uint64_t bytesTooNearFloor(const storage::DiskStatus& disk) {
  const uint64_t wanted =
      disk.floorBytes + static_cast<uint64_t>(kNearFloorShare * static_cast<double>(disk.usage.totalBytes));
  return wanted - std::min(wanted, disk.usage.availableBytes);
}

std::vector<DiskMove> planDiskRelief(DiskLayout layout) {
  std::set<TopicIdPartition> failed;
  std::set<DiskIndex> relieved;
  for (const storage::MoveStatus& move : layout.moves) {
    if (move.failure)
      failed.insert(move.id);
    else
      relieved.insert(move.from);
  }
  std::erase_if(layout.replicas, [&](const storage::ReplicaOnDisk& replica) { return failed.contains(replica.id); });
  const std::vector<DiskMove> balance = planDiskBalance(layout);
  std::vector<DiskMove> plan;
  for (const auto& group : byFileSystem(layout.disks)) {
    if (std::ranges::any_of(group, [&](const auto& disk) { return relieved.contains(disk.index); })) continue;
    const uint64_t excess = bytesTooNearFloor(group.front());
    const auto least = static_cast<uint64_t>(kReliefShareMin * static_cast<double>(group.front().usage.totalBytes));
    std::vector<DiskMove> own;
    uint64_t freed = 0;
    for (const DiskMove& move : balance) {
      if (excess == 0 || freed >= excess + least) break;
      if (std::ranges::count(group, move.replica.disk, &storage::DiskStatus::index) == 0) continue;
      own.push_back(move);
      freed += move.replica.bytes;
    }
    if (freed >= least) plan.insert(plan.end(), own.begin(), own.end());
  }
  return plan;
}

std::vector<TopicPartition> lastCopiesOn(const DiskLayout& layout, const std::string& path,
                                         const metadata::Image& image, NodeId broker) {
  std::vector<TopicPartition> names;
  for (const storage::ReplicaOnDisk& replica : layout.replicas) {
    if (layout.isOnline(replica.disk) || layout.pathOf(replica.disk) != path) continue;
    const metadata::Partition* partition = image.partition(replica.id);
    if (replica.isPlaced && partition != nullptr && !hasCopyElsewhere(image, *partition, broker))
      names.push_back(replica.name);
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace mq::admin
