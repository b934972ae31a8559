// How a write to a segment becomes durable. Pure. README.md shows this as a table.
#pragma once
#include "base/types.h"

namespace mq::storage {

enum class DurableBy : uint8_t {
  pageCache,  // it is acknowledged at once, and synced later
  pacedSync,  // a sync of its segment that waits for a turn of the disk
  sync,       // a sync of its segment at the end of this turn
  journal,    // the journal's next frame; a sync if the journal has no room
};

// A log with large commits uses any disk well by itself, and the journal would only write its bytes twice.
// The two sizes keep a log near one of them from changing back and forth, which writes most bytes twice too.
constexpr bool areCommitsLarge(uint64_t averageBytes, bool wereLarge) {
  return averageBytes >= (wereLarge ? 64_KiB : 256_KiB);
}

struct WriteFacts {
  bool mustSync = true;              // durability=fsync
  bool isCatchUp = false;            // a replica copies records that are committed already
  bool isReplayable = true;          // there is a journal, and its entries can restore all that the log has not synced
  bool hasLargeCommits = false;      // areCommitsLarge() for its log
  uint64_t roundBytes = 0;           // that its log would put into one sync round of a scarce disk
  uint64_t bypassFrom = UINT64_MAX;  // the disk's JournalThreshold
};

constexpr DurableBy durableBy(const WriteFacts& write) {
  if (!write.mustSync) return DurableBy::pageCache;
  if (write.isCatchUp) return DurableBy::pacedSync;
  if (!write.isReplayable) return DurableBy::sync;
  if (write.hasLargeCommits) return DurableBy::sync;
  return write.roundBytes >= write.bypassFrom ? DurableBy::sync : DurableBy::journal;
}

}  // namespace mq::storage
