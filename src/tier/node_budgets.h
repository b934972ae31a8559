// NodeBudgets: the limits of tiered storage that all shards of a node share.
#pragma once
#include <atomic>
#include <vector>

#include "base/types.h"
#include "runtime/budget.h"

namespace mq::tier {

class ChunkCache;

struct NodeBudgets {
  explicit NodeBudgets(uint32_t shards) : caches(shards) {}

  Budget transfers{16};   // uploads and recalls
  Budget compactions{1};  // log.cleaner.threads
  Budget sweeps{6};
  Budget proofs{8};
  Budget downloads{32};     // of chunks; each holds its chunk in memory
  Budget verifications{8};  // the same for `mq tier verify`, which leaves download threads to the consumers
  Budget cacheBytes{0};
  Budget readAheadBytes{0};  // a part of those

  struct Cache {
    ChunkCache* cache = nullptr;                      // only its own shard uses this
    std::atomic<Instant> oldestUse = Instant::max();  // of its chunks
  };
  std::vector<Cache> caches;  // by shard
};

}  // namespace mq::tier
