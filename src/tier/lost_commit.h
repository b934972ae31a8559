// A manifest that no head names is usually garbage. But a rebuilt quorum may have lost its commit, after the replicas
// deleted their copies of its records.
#pragma once
#include "metadata/image.h"
#include "tier/objects.h"

namespace mq::tier {

// The manifests from before a quorum recovery that have records beyond the head. checkSequence() finds those that are
// more than one sequence ahead.
Co<Result<std::vector<ManifestRef>>> findLostCommits(StoreClient& store, metadata::ImageRef image, Folder folder,
                                                     metadata::TierHead head);
OffsetRange offsetsBeyond(const metadata::TierHead& head, const Manifest& manifest);
Failure lostCommitFailure(const StoreClient& store, const metadata::TierHead& head, const Manifest& manifest);

}  // namespace mq::tier
