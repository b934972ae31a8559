#include "tier/sweep.h"

#include <algorithm>

#include "base/check.h"
#include "tier/lost_commit.h"
#include "tier/store_guard.h"

namespace mq::tier {
namespace {

constexpr size_t kRemovalsAtOnce = 4;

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

bool holdsRecords(const ListedKey& key) { return key.parsed.kind == KeyKind::log; }

bool mayBeCommitted(const SweepRules& rules, const Attempt& attempt) {
  return attempt.sequence > rules.head.sequence && attempt.epoch >= rules.epoch && !rules.abandoned.contains(attempt);
}

// Leaves out the keys that the head needs.
kj::Promise<ListedKeys> garbageAmong(Shard& shard, const SweepRules& rules, ListedKeys keys) {
  MQ_CHECK(rules.head.manifest == (rules.manifest ? rules.manifest->key() : ""), rules.head.manifest);
  if (!rules.manifest) return keys;
  return shard.run(Pool::compute, [rules, keys = std::move(keys)]() mutable {
    std::set<std::string> needed = rules.manifest->keys();
    for (const ObjectEntry& object : rules.manifest->objects) {
      if (!rules.dropsExpired || object.offsets.end > rules.head.start) break;
      needed.erase(object.logKey());
      needed.erase(object.metaKey());
    }
    std::erase_if(keys, [&](const ListedKey& key) { return needed.contains(key.key); });
    return std::move(keys);
  });
}

// Deletes the garbage of the adopted folders before that of the partition's own, whose manifests name those folders.
Co<Result<void>> removeGarbage(WorkContext& context, const SweepRules& rules, std::vector<Folder> folders,
                               ListedKeys garbage, Swept& swept) {
  MQ_CHECK(swept.owned.has_value(), folderPrefix(rules.folder));
  StoreClient& store = context.store;
  swept.isComplete = garbage.empty() && folders.empty();
  auto adoption = co_await context.adoptions.check(rules.folder.cluster, folders);
  if (!adoption) co_return adoption.failure();
  swept.adoption = std::move(*adoption);
  const Permit permit = swept.adoption.remove;
  if (!store.mayRemove() || (!rules.manifest && permit == Permit::pending)) co_return Result<void>();
  if (std::ranges::any_of(garbage, holdsRecords)) {
    const Result<bool> isOwner = co_await isUndisputed(context);
    if (!isOwner) co_return isOwner.failure();
    if (!*isOwner) co_return Result<void>();  // the guard reports it
  }
  if (rules.era && rules.era != context.era) co_return Result<void>();

  ListedKeys own, adopted;
  for (ListedKey& key : garbage) {
    const bool isOwn = key.parsed.folder == rules.folder;
    MQ_CHECK(isOwn || std::ranges::count(folders, key.parsed.folder) > 0, key.key);
    MQ_CHECK(key.key != rules.head.manifest, key.key);
    (isOwn ? own : adopted).push_back(std::move(key));
  }
  // A predecessor that returns needs its manifest, so that stays for as long as all its records do.
  if (permit == Permit::granted && (!rules.manifest || std::ranges::any_of(adopted, holdsRecords))) {
    if (Result<void> removed = co_await removeKeys(store, std::move(adopted)); !removed) co_return removed;
  }
  if (!rules.manifest) {
    if (Result<void> removed = co_await removeMarks(store, swept.adoption.marks); !removed) co_return removed;
    swept.adoption = {};  // the other cluster keeps what was in dispute
  }
  const Result<void> removed = co_await removeKeys(store, std::move(own));
  swept.isComplete = removed && swept.adoption.remove == Permit::granted;
  co_return removed;
}

Co<Result<void>> appendListing(StoreClient& store, std::string prefix, ListedKeys& keys) {
  Result<ListedKeys> more = co_await listPartitionKeys(store, std::move(prefix));
  if (!more) co_return more.failure();
  std::ranges::move(*more, std::back_inserter(keys));
  co_return Result<void>();
}

bool isListed(std::span<const ListedKey> sorted, const std::string& key) {
  return std::ranges::binary_search(sorted, key, {}, &ListedKey::key);
}

void describeListing(const SweepRules& rules, const ListedKeys& keys, Swept& swept) {
  std::set<Attempt> abandoned;
  for (const ListedKey& key : keys)
    if (holdsRecords(key) && rules.abandoned.contains(key.parsed.attempt)) abandoned.insert(key.parsed.attempt);
  swept.abandonedUploads = abandoned.size();
  if (!rules.manifest) return;
  swept.lacksManifest = !isListed(keys, rules.head.manifest);
  for (const Page& page : rules.manifest->pages)
    if (!isListed(keys, pageKey(rules.manifest->folder, page.attempt, page.offsets.first))) swept.lacksManifest = true;
}

// If the predecessor has replaced an object that the head needs, what looks like garbage may be the only copy.
bool lacksAdoptedObject(const SweepRules& rules, const Folder& folder, std::span<const ListedKey> keys) {
  return rules.manifest && std::ranges::any_of(rules.manifest->objects, [&](const ObjectEntry& object) {
           return object.folder == folder && object.offsets.end > rules.head.start && !isListed(keys, object.metaKey());
         });
}

// `keys` are all of the partition's own folder.
Co<Result<void>> sweepListed(WorkContext& context, const SweepRules& rules, ListedKeys keys, Swept& swept) {
  StoreClient& store = context.store;
  describeListing(rules, keys, swept);
  swept.hasOpenAttempt =
      std::erase_if(keys, [&](const ListedKey& key) { return mayBeCommitted(rules, key.parsed.attempt); }) > 0;
  std::vector<Folder> folders;
  if (rules.manifest) {
    folders = rules.manifest->adopted;
  } else {
    const Result<std::set<Folder>> found = co_await adoptedBy(store, keys);
    if (!found) co_return found.failure();
    folders.assign(found->begin(), found->end());
  }
  for (const Folder& folder : folders) {
    const size_t known = keys.size();
    if (Result<void> listed = co_await appendListing(store, folderPrefix(folder), keys); !listed) co_return listed;
    if (lacksAdoptedObject(rules, folder, std::span(keys).subspan(known))) keys.resize(known);
  }
  ListedKeys garbage = co_await garbageAmong(store.shard(), rules, std::move(keys));
  co_return co_await removeGarbage(context, rules, std::move(folders), std::move(garbage), swept);
}

// A rollback may have lost the deletion of the topic. Its marker would hide all later uploads from a restore.
Co<Result<void>> removeStaleMarker(WorkContext& context, Folder folder, Swept& swept) {
  if (context.era.isFirst()) co_return Result<void>();
  const std::string key = deletedKey(folder.cluster, folder.topic);
  const auto marker = co_await context.store.list(key);
  if (!marker) co_return marker.failure();
  if (marker->empty() || !context.image->topic(folder.topic)) co_return Result<void>();
  if (context.store.mayRemove()) co_return co_await context.store.remove(key);
  swept.isComplete = false;
  co_return Result<void>();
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

SweepRules purgeRules(const Folder& folder, const metadata::TierPurge& purge) {
  const auto index = static_cast<size_t>(folder.partition);
  const int64_t unknown = purge.sequences.empty() ? INT64_MAX : 0;
  return {.folder = folder,
          .head = {.sequence = index < purge.sequences.size() ? purge.sequences[index] : unknown},
          .epoch = LeaderEpoch(INT32_MAX)};
}

// The last head of a deleted partition. It had a manifest if objects up to its sequence are left.
metadata::TierHead lastHead(int64_t sequence, const ListedKeys& keys) {
  metadata::TierHead head{.sequence = sequence};
  for (const auto& [name, key] : keys) {
    if (key.attempt.sequence > sequence) continue;
    head.end = Offset(INT64_MAX);
    if (key.kind == KeyKind::manifest) head.manifest = name;
  }
  return head;
}

}  // namespace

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

Co<Result<Swept>> removeReplaced(WorkContext& context, SweepRules rules, ManifestRef before) {
  StoreClient& store = context.store;
  Swept swept;
  if (!store.mayRemove()) co_return swept;
  const Result<ListedKeys> manifests = co_await listPartitionKeys(store, manifestPrefix(rules.folder));
  if (!manifests) co_return manifests.failure();
  swept.owned = checkSequence(store.url(), rules.head, *manifests);
  if (!swept.owned) co_return swept;

  auto compare = [before, after = rules.manifest] { return replacedKeys(*before, *after); };
  ListedKeys garbage = co_await store.shard().run(Pool::upload, std::move(compare));
  std::vector<Folder> folders;
  if (std::ranges::any_of(garbage, [&](const ListedKey& key) { return key.parsed.folder != rules.folder; }))
    folders = rules.manifest->adopted;
  for (const Folder& folder : folders) {
    const Result<void> listed = co_await appendListing(store, manifestPrefix(folder), garbage);
    if (!listed) co_return listed.failure();
  }
  swept.removed = co_await removeGarbage(context, rules, std::move(folders), std::move(garbage), swept);
  co_return swept;
}

Co<Result<Swept>> sweepFolder(WorkContext& context, SweepRules rules) {
  Result<ListedKeys> keys = co_await listPartitionKeys(context.store, folderPrefix(rules.folder));
  if (!keys) co_return keys.failure();
  Swept swept{.owned = checkSequence(context.store.url(), rules.head, *keys)};
  if (swept.owned) swept.removed = co_await sweepListed(context, rules, std::move(*keys), swept);
  if (swept.owned && swept.removed) swept.removed = co_await removeStaleMarker(context, rules.folder, swept);
  co_return swept;
}

Co<Result<bool>> purgeTopic(WorkContext& context, TopicId topic, metadata::TierPurge purge) {
  StoreClient& store = context.store;
  const Uuid cluster = context.image->clusterId();
  if (Result<void> may = co_await store.awaitPermit(&StoreAccess::remove); !may) co_return may.failure();
  Result<ListedKeys> keys = co_await listPartitionKeys(store, topicPrefix(cluster, topic));
  if (!keys) co_return keys.failure();
  std::map<Folder, ListedKeys> folders;
  for (ListedKey& key : std::exchange(*keys, {})) {
    ListedKeys& listed = folders[key.parsed.folder];
    listed.push_back(std::move(key));
  }
  const auto marker = co_await store.list(deletedKey(cluster, topic));
  if (!marker) co_return marker.failure();
  for (const auto& [folder, listed] : folders) {
    metadata::TierHead head = purgeRules(folder, purge).head;
    if (marker->empty()) head = lastHead(head.sequence, listed);  // else this purge has deleted the manifest
    Result<void> owned = checkSequence(store.url(), head, listed);
    if (owned && marker->empty()) {
      head.end = Offset(0);  // the metadata has kept only the sequence
      const auto lost = co_await findLostCommits(store, context.image, folder, head);
      if (!lost) co_return lost.failure();
      if (!lost->empty()) owned = lostCommitFailure(store, head, *lost->back());
    }
    if (owned) continue;
    store.shard().log().warning("tier-failed", "the objects of the deleted topic {} stay in the store: {}", purge.name,
                                owned.failure().message);
    co_return true;
  }
  // A full store takes the marker only after the deletions.
  const Result<void> marked = co_await store.put(deletedKey(cluster, topic), Buffer());
  for (auto& folder : folders) {
    const SweepRules rules = purgeRules(folder.first, purge);
    Swept swept;
    const Result<void> removed = co_await sweepListed(context, rules, std::move(folder.second), swept);
    if (!removed) co_return removed.failure();
  }
  if (!marked) co_return marked.failure();
  co_return folders.empty();  // a put may have arrived after the listing
}

}  // namespace mq::tier
