#include "tier/lost_commit.h"

#include <algorithm>

#include "raft/types.h"

namespace mq::tier {

OffsetRange offsetsBeyond(const metadata::TierHead& head, const Manifest& manifest) {
  return {std::max({head.start, head.end, head.discardedEnd, manifest.start, manifest.objects.front().offsets.first}),
          manifest.end()};
}

Co<Result<std::vector<ManifestRef>>> findLostCommits(StoreClient& store, metadata::ImageRef image, Folder folder,
                                                     metadata::TierHead head) {
  // A recovery skips at least twice as many. Leader epochs cannot tell, because a deleted topic has none.
  constexpr int64_t kRecoveryProducerIds = 50'000'000;
  std::vector<ManifestRef> lost;
  if (raft::generationOf(image->epoch()) == 0) co_return lost;
  const Result<ListedKeys> keys = co_await listPartitionKeys(store, manifestPrefix(folder));
  if (!keys) co_return keys.failure();
  for (const ListedKey& key : *keys) {
    // When tiering is turned off, the controller raises the sequence without a look at the store.
    const int64_t ahead = key.parsed.attempt.sequence - head.sequence;
    if (ahead > 1 || (ahead < 1 && !head.manifest.empty())) continue;
    const Result<ManifestRef> manifest = co_await loadManifest(store, key.key);
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (!manifest || (*manifest)->objects.empty()) continue;
    if ((*manifest)->nextProducerId.value() > image->nextProducerId() - kRecoveryProducerIds) continue;
    const OffsetRange offsets = offsetsBeyond(head, **manifest);
    if (offsets.first < offsets.end) lost.push_back(*manifest);
  }
  co_return lost;
}

Failure lostCommitFailure(const StoreClient& store, const metadata::TierHead& head, const Manifest& manifest) {
  const OffsetRange offsets = offsetsBeyond(head, manifest);
  return failure(Error::kafkaStorageError,
                 "{} in {} may have the only copy of offsets {} to {}, whose upload the rebuilt metadata lacks. "
                 "Nothing is uploaded or deleted; see: mq help tiering",
                 folderPrefix(manifest.folder), store.url(), offsets.first, offsets.end - 1);
}

}  // namespace mq::tier
