#include "tier/sweep.h"

#include <algorithm>

namespace mq::tier {
namespace {

constexpr size_t kRemovalsAtOnce = 4;

struct ListedKey {
  std::string key;
  ParsedKey parsed;
};
using ListedKeys = std::vector<ListedKey>;

// Leaves out what is not an object of a partition.
Co<Result<ListedKeys>> listPartitionKeys(StoreClient& store, std::string prefix) {
  Result<std::vector<plugin::ObjectInfo>> objects = co_await store.list(std::move(prefix));
  if (!objects) co_return objects.failure();
  ListedKeys keys;
  for (plugin::ObjectInfo& object : *objects) {
    const std::optional<ParsedKey> parsed = parseKey(object.key);
    if (parsed && parsed->kind != KeyKind::deleted) keys.push_back({std::move(object.key), *parsed});
  }
  co_return keys;
}

// Manifests go first, so that a restore never finds one whose objects are missing.
Co<Result<void>> removeKeys(StoreClient& store, ListedKeys keys) {
  const auto others =
      std::ranges::partition(keys, [](const ListedKey& key) { return key.parsed.kind == KeyKind::manifest; });
  for (std::span<ListedKey> left : {std::span(keys.begin(), others.begin()), std::span(others.begin(), keys.end())}) {
    while (!left.empty()) {
      std::vector<kj::Promise<Result<void>>> removals;
      for (; !left.empty() && removals.size() < kRemovalsAtOnce; left = left.subspan(1))
        removals.push_back(store.remove(left.front().key));
      for (kj::Promise<Result<void>>& removal : removals) {
        const Result<void> removed = co_await removal;
        if (!removed) co_return removed;
      }
    }
  }
  co_return Result<void>();
}

// The folders that the listed manifests have adopted. It is asked when no head names a manifest any more.
Co<Result<std::set<Folder>>> adoptedBy(StoreClient& store, const ListedKeys& keys) {
  std::set<Folder> adopted;
  for (const ListedKey& key : keys) {
    if (key.parsed.kind != KeyKind::manifest) continue;
    const Result<Buffer> bytes = co_await store.getWhole(key.key);
    if (bytes.errorCode() == Error::resourceNotFound) continue;
    if (!bytes) co_return bytes.failure();
    // A damaged manifest proves nothing, so the folders that only it names stay.
    if (const Result<Manifest> manifest = decodeManifest(*bytes))
      adopted.insert(manifest->adopted.begin(), manifest->adopted.end());
  }
  co_return adopted;
}

// Deletes the garbage of the partition's own folder, after that of its adopted folders: only its manifests name those.
Co<Result<void>> removeUnnamed(StoreClient& store, ListedKeys own, ManifestRef manifest) {
  std::set<Folder> adopted;
  std::set<std::string> named;
  if (manifest) {
    adopted.insert(manifest->adopted.begin(), manifest->adopted.end());
    auto collect = [manifest] { return manifest->keys(); };
    named = co_await store.shard().run(Pool::upload, std::move(collect));
  } else {
    Result<std::set<Folder>> found = co_await adoptedBy(store, own);
    if (!found) co_return found.failure();
    adopted = std::move(*found);
  }
  const auto isNamed = [&](const ListedKey& key) { return named.contains(key.key); };
  for (const Folder& folder : adopted) {
    Result<ListedKeys> keys = co_await listPartitionKeys(store, folderPrefix(folder));
    if (!keys) co_return keys.failure();
    std::erase_if(*keys, isNamed);
    const Result<void> removed = co_await removeKeys(store, std::move(*keys));
    if (!removed) co_return removed;
  }
  std::erase_if(own, isNamed);
  co_return co_await removeKeys(store, std::move(own));
}

ListedKeys replacedKeys(const Manifest& before, const Manifest& after) {
  const std::set<std::string> named = after.keys();
  ListedKeys replaced;
  for (const std::string& key : before.keys()) {
    const std::optional<ParsedKey> parsed = named.contains(key) ? std::nullopt : parseKey(key);
    if (parsed && (parsed->folder == after.folder || std::ranges::count(after.adopted, parsed->folder) > 0))
      replaced.push_back({key, *parsed});
  }
  return replaced;
}

}  // namespace

Co<Result<void>> removeReplaced(StoreClient& store, ManifestRef before, ManifestRef after) {
  auto compare = [before, after] { return replacedKeys(*before, *after); };
  ListedKeys replaced = co_await store.shard().run(Pool::upload, std::move(compare));
  co_return co_await removeKeys(store, std::move(replaced));
}

Co<Result<Swept>> sweepFolder(StoreClient& store, Folder folder, int64_t sequence, ManifestRef manifest) {
  Result<ListedKeys> keys = co_await listPartitionKeys(store, folderPrefix(folder));
  if (!keys) co_return keys.failure();
  int64_t highest = 0;
  for (const ListedKey& key : *keys) highest = std::max(highest, key.parsed.attempt.sequence);
  if (highest > sequence + 1) co_return Swept{highest, {}};
  std::erase_if(*keys, [&](const ListedKey& key) { return key.parsed.attempt.sequence > sequence; });
  Result<void> removed = co_await removeUnnamed(store, std::move(*keys), std::move(manifest));
  co_return Swept{highest, std::move(removed)};
}

Co<Result<bool>> purgeTopic(StoreClient& store, Uuid cluster, TopicId topic) {
  Result<ListedKeys> keys = co_await listPartitionKeys(store, topicPrefix(cluster, topic));
  if (!keys) co_return keys.failure();
  const Result<void> marked = co_await store.put(deletedKey(cluster, topic), Buffer());
  if (!marked) co_return marked.failure();
  if (keys->empty()) co_return false;
  const Result<void> removed = co_await removeUnnamed(store, std::move(*keys), nullptr);
  if (!removed) co_return removed.failure();
  co_return true;
}

}  // namespace mq::tier
