// TierHead: the committed state of one partition in tiered storage. The records in [start, end) are in the objects that
// the manifest lists, and no election changes them.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/types.h"

namespace mq::metadata {

struct TierHead {
  int64_t sequence = 0;  // grows by one with each change of the manifest; a move of the start alone leaves it as it is
  std::string manifest;  // its key, below the prefix of the store's URL; empty: none
  Offset start{0};       // only a link lowers it; records below it are deleted, also those on local disks
  Offset end{0};
  LeaderEpoch lastEpoch = kNoLeaderEpoch;  // of the record at end - 1
  int64_t bytes = 0;                       // of the manifest's objects
  WallMs maxTimestamp = kNoTimestamp;      // of the manifest's objects
  Offset compactedEnd{0};                  // the objects below it have been compacted
  // Tiering was turned off while the store had the records below this offset, so a replica may lack them.
  Offset discardedEnd{0};

  bool isEmpty() const { return start >= end; }  // the store holds no record that may be read
  friend bool operator==(const TierHead&, const TierHead&) = default;
};
using TierHeadRef = std::shared_ptr<const TierHead>;

// A deleted topic whose objects have yet to be removed.
struct TierPurge {
  std::string name;
  std::vector<int64_t> sequences;  // of its last heads, by partition; empty: not recorded
};

}  // namespace mq::metadata
