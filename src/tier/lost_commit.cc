#include "tier/lost_commit.h"

#include <algorithm>

#include "tier/era.h"

namespace mq::tier {

OffsetRange offsetsBeyond(const metadata::TierHead& head, const Manifest& manifest) {
  const Offset known = head.manifest.empty() ? head.discardedEnd : head.end;
  return {std::max({known, manifest.start, manifest.objects.front().offsets.first}), manifest.end()};
}

Co<Result<std::vector<ManifestRef>>> findLostCommits(StoreClient& store, metadata::ImageRef image, Folder folder,
                                                     metadata::TierHead head) {
  const Era era = Era::of(*image);
  std::vector<ManifestRef> lost;
  if (era.isFirst()) co_return lost;
  const Result<ListedKeys> keys = co_await listPartitionKeys(store, manifestPrefix(folder));
  if (!keys) co_return keys.failure();
  for (const ListedKey& key : *keys) {
    if (!isBeyond(head, key.parsed.attempt) || !era.mayHaveLost(key.parsed.attempt)) continue;
    const Result<ManifestRef> manifest = co_await loadManifest(store, key.key);
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (!manifest || (*manifest)->objects.empty()) continue;
    const OffsetRange offsets = offsetsBeyond(head, **manifest);
    if (offsets.first < offsets.end) lost.push_back(*manifest);
  }
  co_return lost;
}

Failure lostCommitFailure(const StoreClient& store, const metadata::TierHead& head, const Manifest& manifest) {
  const OffsetRange offsets = offsetsBeyond(head, manifest);
  return failure(
      Error::kafkaStorageError,
      "{} in {} may have the only copy of offsets {} to {}, whose upload a rollback of the metadata has lost. "
      "Nothing is uploaded or deleted; see: mq help tiering",
      folderPrefix(manifest.folder), store.url(), offsets.first, offsets.end - 1);
}

}  // namespace mq::tier
