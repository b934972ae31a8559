// Reads and writes the objects of formats.h through a StoreClient. Whatever a load returns has passed its checksum and
// is the object that was asked for. Failures are those of StoreClient.
#pragma once
#include <memory>

#include "metadata/tier_head.h"
#include "tier/formats.h"
#include "tier/store_client.h"

namespace mq::tier {

using ManifestRef = std::shared_ptr<const Manifest>;

// The manifest with all its objects. Pages that it shares with `known` are not downloaded again.
Co<Result<ManifestRef>> loadManifest(StoreClient& store, std::string key, ManifestRef known = nullptr);
// For readers. If a copy of the cluster has replaced the head's manifest, a later one may still list the same objects.
Co<Result<ManifestRef>> loadManifestToRead(StoreClient& store, metadata::TierHead head, ManifestRef known);
// The objects of a manifest that overlap `range`. It downloads only the pages that list them.
Co<Result<std::vector<ObjectEntry>>> loadEntries(StoreClient& store, std::string key, OffsetRange range);
// Stores the pages that changed, and then the manifest. `manifest.pages` are those of its predecessor, or none.
Co<Result<ManifestRef>> putManifest(StoreClient& store, Manifest manifest, size_t pageObjects = 256);

Co<Result<ObjectMeta>> loadMeta(StoreClient& store, ObjectEntry object);
Co<Result<Buffer>> loadChunk(StoreClient& store, std::string logKey, Chunk chunk);  // one request
Co<Result<Snapshot>> loadSnapshot(StoreClient& store, ManifestRef manifest);

struct ListedKey {
  std::string key;
  ParsedKey parsed;
};
using ListedKeys = std::vector<ListedKey>;
// Sorted by key. Leaves out what is not an object of a partition.
Co<Result<ListedKeys>> listPartitionKeys(StoreClient& store, std::string prefix);

Co<Result<std::vector<Mark>>> listMarks(StoreClient& store, std::string prefix);
Co<Result<void>> putMark(StoreClient& store, const Mark& mark);
Co<Result<void>> readMark(StoreClient& store, Mark mark);
Co<Result<void>> removeMarks(StoreClient& store, std::vector<Mark> marks);

}  // namespace mq::tier
