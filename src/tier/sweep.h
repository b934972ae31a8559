// The deletion of objects that no head names. It needs no clock, and is safe with an outdated head: a later manifest
// can name only the objects of that head's manifest and those of later sequences.
#pragma once
#include "tier/objects.h"

namespace mq::tier {

// Deletes what `before` needed and its successor `after` does not. It needs no listing.
Co<Result<void>> removeReplaced(StoreClient& store, ManifestRef before, ManifestRef after);

struct Swept {
  int64_t highestSequence = 0;  // in the partition's folder
  Result<void> removed;
};
// Lists the partition's folder and those that it has adopted, and deletes every object up to the head's sequence that
// the head's manifest (null: it has none) does not name. It fails only if it cannot list the folder.
//
// A sequence beyond the head's and the next means that another writer uses the folder. Then it deletes nothing.
Co<Result<Swept>> sweepFolder(StoreClient& store, Folder folder, int64_t sequence, ManifestRef manifest);

// Marks a topic as deleted in the store, and deletes all its other objects. Returns whether it has found any.
Co<Result<bool>> purgeTopic(StoreClient& store, Uuid cluster, TopicId topic);

}  // namespace mq::tier
