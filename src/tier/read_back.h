// Read-back: a broker relies on an object only after it has read from that object itself.
#pragma once
#include "tier/objects.h"

namespace mq::tier {

// Reads each object's .meta and the last byte of its .log. That finds a missing, short, archived or forbidden object.
Co<Result<void>> readBack(StoreClient& store, std::vector<ObjectEntry> objects);

// Whether the head's manifest, or an object shortly before `end`, is missing or damaged.
Co<Result<bool>> isLostBefore(StoreClient& store, metadata::TierHead head, Offset end);

}  // namespace mq::tier
