// The compaction of a partition's objects in the store. The leader streams them through the two passes of
// storage/cleaner.h, one chunk at a time, and writes what stays as new objects.
#pragma once
#include "tier/upload.h"

namespace mq::tier {

struct CompactionRules {
  Offset end;  // of the last object that may be compacted
  WallMs now;
  int64_t deleteRetentionMs = 0;
  uint64_t keyMapBytes = 0;  // when the map is full, the remaining objects wait for the next compaction
  double loadFactor = 0.9;
  ObjectSizes sizes;
  // Retention deletes whole objects. So no new object takes the records of more than this many bytes of old ones.
  uint64_t mergedBytesMax = UINT64_MAX;
};

// Stores the new objects under the manifest's attempt, and returns the manifest with them in place of the old ones.
// One change of the head then commits all of them, so no tombstone disappears before the value that it deletes.
Co<Result<Manifest>> compactObjects(StoreClient& store, Manifest manifest, CompactionRules rules);

}  // namespace mq::tier
