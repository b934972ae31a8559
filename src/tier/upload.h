// The upload of sealed segments: validates their batches, cuts them into objects, and writes those to the store.
#pragma once
#include "replica/partition.h"
#include "storage/batch_reader.h"
#include "tier/objects.h"
#include "tier/plans.h"

namespace mq::tier {

struct ObjectSizes {
  uint64_t object = kObjectBytesMax;
  uint32_t chunk = kChunkBytesMax;
};

// What an upload needs of the local log. The slices pin their files, so the log may change in the meantime.
struct PinnedSegments {
  struct Segment {
    OffsetRange offsets;  // the part to upload
    WallMs ageFrom;
    storage::LogSlice slice;  // not checked yet
    storage::BatchRules rules;
    Offset hiddenEnd{0};  // an object ends here, so that the removal of the hidden records frees it
  };
  std::vector<Segment> segments;
  std::vector<storage::AbortedTransaction> aborted;
  std::vector<storage::EpochStart> epochs;
  kj::Promise<Result<Buffer>> producers = nullptr;  // at the end of the last segment
};

// Pins the first few of the segments, from the offset `from` on. None: the log is checking an index, so try later.
Result<PinnedSegments> pinSegments(storage::Log& log, Segments segments, Offset from);

// Stores the objects under the manifest's attempt, and returns the manifest with them. It does not store the manifest.
Co<Result<Manifest>> uploadSegments(StoreClient& store, replica::Partition& partition, PinnedSegments pinned,
                                    Manifest manifest, ObjectSizes sizes);

// Loads what pinSegments() reads into the page cache.
kj::Promise<void> prepareToPin(storage::Log& log, Segments segments, Offset from);

}  // namespace mq::tier
