#include "tier/objects.h"

#include <algorithm>

#include "base/crc32c.h"
#include "tier/in_parallel.h"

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

// Leaves out the objects of pages that lie outside `range`.
Co<Result<Manifest>> loadManifestPart(StoreClient& store, std::string key, OffsetRange range, ManifestRef known) {
  Result<Manifest> manifest = co_await loadDecoded(store, key, decodeManifest);
  if (!manifest) co_return manifest;
  if (manifest->key() != key) co_return store.damaged(key, fmt::format("it is a copy of {}", manifest->key()));
  std::vector<ObjectEntry> paged;
  for (const Page& page : manifest->pages) {
    if (page.offsets.end <= range.first || page.offsets.first >= range.end) continue;
    const auto objects = co_await loadPage(store, manifest->folder, page, known);
    if (!objects) co_return objects.failure();
    paged.insert(paged.end(), objects->begin(), objects->end());
  }
  manifest->objects.insert(manifest->objects.begin(), paged.begin(), paged.end());
  co_return manifest;
}

constexpr OffsetRange kAllOffsets{Offset(0), Offset(INT64_MAX)};

}  // namespace

Co<Result<ManifestRef>> loadManifest(StoreClient& store, std::string key, ManifestRef known) {
  if (known && known->key() == key) co_return known;
  Result<Manifest> manifest = co_await loadManifestPart(store, std::move(key), kAllOffsets, std::move(known));
  if (!manifest) co_return manifest.failure();
  co_return std::make_shared<const Manifest>(std::move(*manifest));
}

Co<Result<ManifestRef>> loadManifestToRead(StoreClient& store, metadata::TierHead head, ManifestRef known) {
  const Result<ManifestRef> named = co_await loadManifest(store, head.manifest, known);
  const std::optional<ParsedKey> key = parseKey(head.manifest);
  if (named.errorCode() != Error::resourceNotFound || !key) co_return named;
  const Result<ListedKeys> others = co_await listPartitionKeys(store, manifestPrefix(key->folder));
  if (!others || others->empty()) co_return named;
  Result<Manifest> later = co_await loadManifestPart(store, others->back().key, kAllOffsets, known);
  if (!later) co_return named;
  std::erase_if(later->objects, [&](const ObjectEntry& object) { return object.attempt.sequence > head.sequence; });
  std::erase_if(later->epochs, [&](const storage::EpochStart& epoch) { return epoch.start >= head.end; });
  // Only an object of the head's own attempt proves that the later manifest descends from the head's.
  if (std::ranges::count(later->objects, key->attempt, &ObjectEntry::attempt) == 0 ||
      later->objectAt(head.start) == nullptr || later->end() != head.end)
    co_return named;
  later->attempt = key->attempt;
  later->pages.clear();
  co_return std::make_shared<const Manifest>(std::move(*later));
}

Co<Result<std::vector<ObjectEntry>>> loadEntries(StoreClient& store, std::string key, OffsetRange range) {
  Result<Manifest> manifest = co_await loadManifestPart(store, std::move(key), range, nullptr);
  if (!manifest) co_return manifest.failure();
  std::erase_if(manifest->objects, [&](const ObjectEntry& object) {
    return object.offsets.end <= range.first || object.offsets.first >= range.end;
  });
  co_return std::move(manifest->objects);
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

Co<Result<ListedKeys>> listPartitionKeys(StoreClient& store, std::string prefix) {
  Result<std::vector<plugin::ObjectInfo>> objects = co_await store.list(std::move(prefix));
  if (!objects) co_return objects.failure();
  auto parse = [all = std::move(*objects)]() mutable {
    ListedKeys keys;
    for (plugin::ObjectInfo& object : all) {
      const std::optional<ParsedKey> parsed = parseKey(object.key);
      if (parsed && parsed->kind != KeyKind::deleted) keys.push_back({std::move(object.key), *parsed});
    }
    return keys;
  };
  co_return co_await store.shard().run(Pool::compute, std::move(parse));
}

Co<Result<std::vector<Mark>>> listMarks(StoreClient& store, std::string prefix) {
  const auto objects = co_await store.list(std::move(prefix));
  if (!objects) co_return objects.failure();
  std::vector<Mark> marks;
  for (const plugin::ObjectInfo& object : *objects)
    if (const std::optional<Mark> mark = parseMark(object.key)) marks.push_back(*mark);
  co_return marks;
}

Co<Result<void>> putMark(StoreClient& store, const Mark& mark) {
  const std::string key = markKey(mark);
  return store.put(key, Buffer(key.begin(), key.end()));
}

// The key has all the information, so damaged content does no harm.
Co<Result<void>> readMark(StoreClient& store, Mark mark) {
  const Result<Buffer> byte = co_await store.get(markKey(mark), 0, 1);
  co_return byte ? Result<void>() : byte.failure();
}

Co<Result<void>> removeMarks(StoreClient& store, std::vector<Mark> marks) {
  auto remove = [&](size_t i) { return store.remove(markKey(marks[i])); };
  co_return co_await inParallel(marks.size(), remove);
}

}  // namespace mq::tier
