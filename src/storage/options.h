// Options of storage/ for one node: what is not a topic's setting. The broker fills it from its own settings.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/types.h"
#include "runtime/budget.h"
#include "runtime/client_memory.h"

namespace mq::storage {

// Periodic work never repeats faster than this, so that an interval of 0 or 1 ms does not keep a CPU busy.
inline constexpr Duration kIntervalMin = 20ms;

// After a read error, the scrubber and compaction try again. The pause doubles from the first to the second.
inline constexpr Duration kRetryPauseMin = 10s, kRetryPauseMax = 600s;

// What can be changed while logs are open: LogDirectory::tune().
struct Tuning {
  uint64_t freeBytesMin = 1_GiB;         // the floor: with less free disk, appends are refused; 0: no floor
  uint32_t freePercentMin = 5;           // the smaller of the two floors counts
  bool trim = false;                     // below the floor the oldest sealed segments are deleted before their time
  uint64_t scrubBytesPerSecond = 4_MiB;  // of a disk; 0: no scrubbing
  uint32_t cleansMax = 1;                // compactions of the node at a time; 0: none
  Duration cleanBackoff = 15s;           // after looking for what to compact in vain
  double cleanBytesPerSecond = 1e18;     // read and written, of one compaction
  uint64_t cleanMapBytes = 128_MiB;      // memory for the keys of one
  double cleanLoadFactor = 0.9;          // how full it may get
  size_t cleanIoBytes = 256_KiB;         // of each buffer of one
  Duration producerExpiration = 86400s;  // Kafka's producer.id.expiration.ms
};

struct Options {
  std::string path;                     // the data directory
  std::vector<std::string> otherNames;  // entries of the data directory that belong to other modules ("metadata")

  Tuning tuning;                   // at the start
  uint64_t reserveBytes = 16_MiB;  // a file that is given up when the disk is full at start; 0: none
  Duration spaceCheckInterval = 1s;
  std::shared_ptr<Budget> cleans = std::make_shared<Budget>(1);  // of the node: all disks and shards share it

  Duration markInterval = 3s;            // the durable marks of what changed are written this often
  Duration pageCacheSyncInterval = 30s;  // under page-cache: how often the unsynced is synced behind the appends' back
  uint32_t syncParallel = 4;             // syncs of one shard in flight at a time

  Duration retentionInterval = 300s;  // Kafka's log.retention.check.interval.ms
  Duration producerCheckInterval = 600s;
  std::shared_ptr<ClientMemory> producerMemory = std::make_shared<ClientMemory>();  // of the node
  uint32_t openFilesMax = 512;                                                      // of one shard's logs

  // The journal (journal/journal.h).
  uint64_t journalBytes = 0;                               // at most; 0: there is none
  Duration checkpointAge = 30s;                            // of its oldest entry
  Duration journalEraseInterval = std::chrono::hours(12);  // of the frames that are no longer needed
  size_t journaledLogsMax = 16'384;                        // of one shard; each keeps a file open until its checkpoint

  uint64_t tailBytes = 0;  // of memory for the tails of segments (log_tail.h); 0: appends are written at once
  uint32_t tailFromWritesPerSecond = 8;

  size_t journalFromPartitions = 256;  // see catalog.h

  Duration scrubPassMin = 10s;       // from the beginning of one pass over all sealed segments to that of the next
  Duration scrubActiveEvery = 600s;  // rarely: every partition has an active segment, also an idle one
};

}  // namespace mq::storage
