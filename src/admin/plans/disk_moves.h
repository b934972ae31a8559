// Plans for the disks of one broker: which replicas move where, and what is lost with a disk. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "storage/disks.h"

namespace mq::admin {

struct DiskLayout {
  std::vector<storage::DiskStatus> disks = {};
  std::vector<storage::ReplicaOnDisk> replicas = {};
  std::vector<storage::MoveStatus> moves = {};

  Result<storage::DiskStatus> find(std::string_view path) const;  // or LOG_DIR_NOT_FOUND
  bool isOnline(DiskIndex disk) const;
  std::string pathOf(DiskIndex disk) const;  // empty if the disk is gone
};

std::string_view diskStateName(storage::DiskState state);
// The disks that are online, grouped by the file system whose space they share.
std::vector<std::vector<storage::DiskStatus>> byFileSystem(const std::vector<storage::DiskStatus>& disks);

struct DiskMove {
  storage::ReplicaOnDisk replica;
  DiskIndex to = 0;  // the replica's present disk cancels a move
};

// Both plans count the moves in progress as done, so planning again adds nothing.
// A drain is refused unless all replicas fit on the other disks.
Result<std::vector<DiskMove>> planDiskDrain(const DiskLayout& layout, const storage::DiskStatus& drained);
// Brings the used shares of the disks within 5 percentage points, as far as the sizes of the replicas allow.
std::vector<DiskMove> planDiskBalance(const DiskLayout& layout);
// What a disk lacks of having a tenth of its size free above its floor.
uint64_t bytesTooNearFloor(const storage::DiskStatus& disk);
// The first moves of a balance that give such disks this room again. A disk that a move is leaving gets none yet, and
// a move that has failed is not repeated.
std::vector<DiskMove> planDiskRelief(DiskLayout layout);

// The partitions on the offline disks at `path` of which no other running broker is known to have all committed
// records. Sorted.
std::vector<TopicPartition> lastCopiesOn(const DiskLayout& layout, const std::string& path,
                                         const metadata::Image& image, NodeId broker);

}  // namespace mq::admin
