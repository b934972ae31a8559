// The kinds of work that share a disk, what one piece of it costs, and the figures of a disk's recent use.
#pragma once
#include <array>
#include <cstdint>

#include "base/types.h"

namespace mq {

enum class DiskWork : uint8_t {
  // An acknowledgement waits for these, so they go at once.
  journal,
  sync,
  // These go in steps.
  writeBack,  // also the syncs of a checkpoint
  coldRead,
  copy,  // moves between disks, replicas that catch up, recalls
  compaction,
  upload,
  scrub,
};
inline constexpr size_t kDiskWorkCount = static_cast<size_t>(DiskWork::scrub) + 1;
inline size_t indexOf(DiskWork work) { return static_cast<size_t>(work); }

struct DiskCost {
  uint64_t bytes = 0;
  uint32_t operations = 1;  // at least; a large one counts as several
  uint32_t roundTrips = 1;  // to the disk, one after the other
  bool syncs = false;       // so it cannot have been served from memory
};

// A sync writes the segment's last page again, and some of the file system's metadata.
inline constexpr uint64_t kSyncOverheadBytes = 4500;

// The simulation scales these down to its small records.
struct DiskSizes {
  uint64_t ownSyncBytesMin = 6_KiB;       // a log with smaller commits saves nothing by its own syncs
  uint64_t largeOperationBytes = 32_KiB;  // such operations meet a usual volume's cap of throughput first
  uint64_t snapshotBytes = 64_MiB;        // of a log between two producer snapshots; a recovery begins at the newest
};

enum class DiskLimit : uint8_t { none, bytes, operations };

// All of them are estimates from mq's own calls. Other programs and the file system's metadata are not in them.
struct DiskFigures {
  struct Use {
    uint64_t bytes = 0, operations = 0;                  // since the start
    double bytesPerSecond = 0, operationsPerSecond = 0;  // in about the last five seconds
  };
  std::array<Use, kDiskWorkCount> uses;
  DiskLimit limit = DiskLimit::none;  // that the disk was at for most of that time
  Duration roundTrip{0};              // on average in that time
  uint64_t bytesPerSecondMax = 0;     // 0: the disk has not reached it yet
  uint64_t backlogBytes = 0;          // that wait for write-back
  uint64_t bypassFromBytes = 0;       // logs with such commits have left the journal; 0: none
  Duration busy{0};                   // since the start
};

}  // namespace mq
