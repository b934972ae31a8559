// A manifest that no head names is usually garbage. But if it is of another era (era.h), a rollback of the metadata may
// have lost its commit, and it may have the only copy of its records.
#pragma once
#include "metadata/image.h"
#include "tier/objects.h"

namespace mq::tier {

// Whether the head leaves open what became of the attempt. Turning tiering off raises the sequence without a look at
// the store, so a head without a manifest decides nothing.
inline bool isBeyond(const metadata::TierHead& head, const Attempt& attempt) {
  return attempt.sequence > head.sequence || head.manifest.empty();
}

// The manifests of other eras that have records beyond the head.
Co<Result<std::vector<ManifestRef>>> findLostCommits(StoreClient& store, metadata::ImageRef image, Folder folder,
                                                     metadata::TierHead head);
// The head's start does not count: it may have passed other records with the same offsets.
OffsetRange offsetsBeyond(const metadata::TierHead& head, const Manifest& manifest);
Failure lostCommitFailure(const StoreClient& store, const metadata::TierHead& head, const Manifest& manifest);

}  // namespace mq::tier
