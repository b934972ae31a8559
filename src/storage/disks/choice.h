// The one rule that chooses a disk for a replica: new, reassigned, refilled or moved. Pure.
#pragma once
#include <span>

#include "base/disk_shortage.h"
#include "storage/options.h"

namespace mq::storage {

inline constexpr double kCrowdedShare = 0.8;

// The sizes are bytes, and count copies in progress as complete.
struct DiskOffer {
  DiskShortage shortage = DiskShortage::none;
  bool isCordoned = false;
  bool isSlow = false;
  bool isIntended = false;  // it was reported or accepted for this replica
  double total = 1, used = 0;
  double room = 0;    // above the floor
  double growth = 0;  // that is expected of its young replicas
  size_t replicasOfTopic = 0;

  double shareWith(double bytes) const { return (used + bytes) / total; }
  bool takes(double bytes) const { return shortage == DiskShortage::none && !isCordoned && !isSlow && room >= bytes; }
};

// The index of the best offer, of which there is at least one. It is a last resort unless it takes() the bytes.
size_t chooseDisk(std::span<const DiskOffer> offers, double bytes);

}  // namespace mq::storage
