// Reads and writes the objects of formats.h through a StoreClient. Whatever a load returns has passed its checksum and
// is the object that was asked for. Failures are those of StoreClient.
#pragma once
#include <memory>

#include "tier/formats.h"
#include "tier/store_client.h"

namespace mq::tier {

using ManifestRef = std::shared_ptr<const Manifest>;

// The manifest with all its objects. Pages that it shares with `known` are not downloaded again.
Co<Result<ManifestRef>> loadManifest(StoreClient& store, std::string key, ManifestRef known = nullptr);
// Stores the pages that changed, and then the manifest. `manifest.pages` are those of its predecessor, or none.
Co<Result<ManifestRef>> putManifest(StoreClient& store, Manifest manifest, size_t pageObjects = 256);

Co<Result<ObjectMeta>> loadMeta(StoreClient& store, ObjectEntry object);
Co<Result<Buffer>> loadChunk(StoreClient& store, std::string logKey, Chunk chunk);  // one request
Co<Result<Snapshot>> loadSnapshot(StoreClient& store, ManifestRef manifest);

}  // namespace mq::tier
