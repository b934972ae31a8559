// Recall: copies tiered records back into a replica's local log, one object at a time and the newest first.
#pragma once
#include "replica/partition.h"
#include "tier/objects.h"

namespace mq::tier {

// Puts the object that precedes the local log in front of it. A crash loses at most the work of one call.
Co<Result<void>> recallObject(StoreClient& store, replica::Partition& partition, ManifestRef manifest);

}  // namespace mq::tier
