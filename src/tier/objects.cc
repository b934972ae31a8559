#include "tier/objects.h"

#include <algorithm>

#include "base/crc32c.h"

namespace mq::tier {
namespace {

template <class T>
Co<Result<T>> loadDecoded(StoreClient& store, std::string key, Result<T> (*decode)(Bytes)) {
  const Result<Buffer> bytes = co_await store.getWhole(key);
  if (!bytes) co_return bytes.failure();
  Result<T> value = decode(*bytes);
  if (!value) co_return store.damaged(key, value.failure().message);
  co_return value;
}

Co<Result<std::vector<ObjectEntry>>> loadPage(StoreClient& store, Folder folder, Page page, ManifestRef known) {
  if (known && known->folder == folder && std::ranges::count(known->pages, page) > 0) {
    co_return std::vector<ObjectEntry>(known->objectAt(page.offsets.first), known->objectAt(page.offsets.end - 1) + 1);
  }
  const std::string key = pageKey(folder, page.attempt, page.offsets.first);
  auto objects = co_await loadDecoded(store, key, decodePage);
  if (!objects) co_return objects;
  const OffsetRange offsets{objects->front().offsets.first, objects->back().offsets.end};
  if (offsets != page.offsets || crc32c(encodePage(*objects)) != page.crc) {
    co_return store.damaged(key, "it is not the page that the manifest lists");
  }
  co_return objects;
}

}  // namespace

Co<Result<ManifestRef>> loadManifest(StoreClient& store, std::string key, ManifestRef known) {
  if (known && known->key() == key) co_return known;
  Result<Manifest> manifest = co_await loadDecoded(store, key, decodeManifest);
  if (!manifest) co_return manifest.failure();
  if (manifest->key() != key) co_return store.damaged(key, fmt::format("it is a copy of {}", manifest->key()));
  std::vector<ObjectEntry> paged;
  for (const Page& page : manifest->pages) {
    const auto objects = co_await loadPage(store, manifest->folder, page, known);
    if (!objects) co_return objects.failure();
    paged.insert(paged.end(), objects->begin(), objects->end());
  }
  manifest->objects.insert(manifest->objects.begin(), paged.begin(), paged.end());
  co_return std::make_shared<const Manifest>(std::move(*manifest));
}

Co<Result<ManifestRef>> putManifest(StoreClient& store, Manifest manifest, size_t pageObjects) {
  std::vector<NewPage> pages = repage(manifest, pageObjects);
  for (NewPage& page : pages) {
    const Result<void> stored = co_await store.put(page.key, std::move(page.bytes));
    if (!stored) co_return stored.failure();
  }
  const Result<void> stored = co_await store.put(manifest.key(), encodeManifest(manifest));
  if (!stored) co_return stored.failure();
  co_return std::make_shared<const Manifest>(std::move(manifest));
}

Co<Result<ObjectMeta>> loadMeta(StoreClient& store, ObjectEntry object) {
  Result<ObjectMeta> meta = co_await loadDecoded(store, object.metaKey(), decodeMeta);
  if (meta && (meta->offsets != object.offsets || meta->bytes() != object.bytes)) {
    co_return store.damaged(object.metaKey(), "it describes another object");
  }
  co_return meta;
}

Co<Result<Buffer>> loadChunk(StoreClient& store, std::string logKey, Chunk chunk) {
  Result<Buffer> bytes = co_await store.get(logKey, chunk.position, chunk.bytes);
  if (!bytes) co_return bytes;
  auto check = [bytes = std::move(*bytes), crc = chunk.crc]() mutable {
    return crc32c(bytes) == crc ? std::optional(std::move(bytes)) : std::nullopt;
  };
  std::optional<Buffer> checked = co_await store.shard().run(Pool::compute, std::move(check));
  if (checked) co_return std::move(*checked);
  co_return store.damaged(
      logKey, fmt::format("the checksum of bytes {} to {} is wrong", chunk.position, chunk.position + chunk.bytes - 1));
}

Co<Result<Snapshot>> loadSnapshot(StoreClient& store, ManifestRef manifest) {
  Result<Snapshot> snapshot = co_await loadDecoded(store, manifest->snapshotKey(), decodeSnapshot);
  if (snapshot && snapshot->end != manifest->end()) {
    co_return store.damaged(manifest->snapshotKey(), "it belongs to another offset");
  }
  co_return snapshot;
}

}  // namespace mq::tier
