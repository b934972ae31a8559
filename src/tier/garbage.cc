#include "tier/garbage.h"

#include "tier/in_parallel.h"
#include "tier/lost_commit.h"
#include "tier/store_guard.h"

namespace mq::tier {
namespace {

using GarbageList = std::vector<wire::TierResponse::TierObject>;

// What is known about the objects of a listing.
struct Inventory {
  metadata::ImageRef image;
  std::vector<plugin::ObjectInfo> listing;
  std::map<Folder, ListedKeys> manifests;
  std::set<TopicId> markedDeleted;  // by a purge, which has checked that this cluster owns the objects
  std::set<Uuid> markedRestored;
  std::set<std::string> needed;
  std::set<Folder> skipped;                 // own folders whose garbage is unknown
  std::set<Folder> adopted;                 // without a dispute
  std::set<Uuid> replaced;                  // clusters from which nothing is left to restore
  std::vector<TopicIdPartition> undecided;  // their predecessors may still object

  void index() {
    for (const plugin::ObjectInfo& object : listing) {
      if (const std::optional<ParsedKey> key = parseKey(object.key)) {
        if (key->kind == KeyKind::deleted && isOwn(*key)) markedDeleted.insert(key->folder.topic);
        if (key->kind == KeyKind::manifest) manifests[key->folder].push_back({object.key, *key});
      } else if (const std::optional<Mark> mark = parseMark(object.key); mark && mark->kind == MarkKind::restored) {
        markedRestored.insert(mark->folder.cluster);
      }
    }
  }

  struct Verdict {
    std::string garbageBecause;  // empty: it stays
    std::string owner;           // set if the operator should hear of it
  };

  Verdict judge(const std::string& name) const {
    if (needed.contains(name) || parseMark(name)) return {};
    const std::optional<ParsedKey> key = parseKey(name);
    if (!key) {
      return {.owner = name.contains('/')
                           ? fmt::format("files in {}/ that mq did not write", name.substr(0, name.find('/')))
                           : "files that mq did not write"};
    }
    const bool isCopy = key->kind == KeyKind::clusterCopy || key->kind == KeyKind::offsetsCopy;
    const bool isOfPartition = !isCopy && key->kind != KeyKind::deleted;
    if (isOfPartition ? adopted.contains(key->folder) : replaced.contains(key->folder.cluster)) return {"adopted"};
    if (!isOwn(*key)) return {.owner = fmt::format("cluster {}", key->folder.cluster)};
    if (!isOfPartition || skipped.contains(key->folder)) return {};

    const TopicIdPartition id{key->folder.topic, key->folder.partition};
    if (image->topic(id.topic)) return {key->attempt.sequence <= image->tierHead(id)->sequence ? "unreferenced" : ""};
    if (image->keptTopic(id.topic)) return {};
    // The broker that purges a deleted topic needs its manifests, which name the adopted folders.
    const bool isPurging = image->tierPurges().find(id.topic) != nullptr;
    if (isPurging && (key->kind == KeyKind::manifest || !markedDeleted.contains(id.topic))) return {};
    if (markedDeleted.contains(id.topic)) return {"topic deleted"};
    return {.owner = fmt::format("topic id {}, which this cluster does not know", id.topic)};
  }

  bool isOwn(const ParsedKey& key) const { return key.folder.cluster == image->clusterId(); }
};

// Fails only if the store does.
Co<Result<void>> learnPartition(WorkContext& context, Inventory& inventory, TopicIdPartition id,
                                std::vector<std::string>& notes) {
  const metadata::TierHead& head = *inventory.image->tierHead(id);
  const Folder folder{inventory.image->clusterId(), id.topic, id.partition};
  const auto skip = [&](std::string_view why) {
    inventory.skipped.insert(folder);
    notes.push_back(fmt::format("skipped {}-{}: {}", inventory.image->topic(id.topic)->name, id.partition, why));
    return Result<void>();
  };
  const Result<void> owned = checkSequence(context.store.url(), head, inventory.manifests[folder]);
  if (!owned) co_return skip(owned.failure().message);
  const auto lost = co_await findLostCommits(context.store, inventory.image, folder, head);
  if (!lost) co_return lost.failure();
  if (!lost->empty()) co_return skip(lostCommitFailure(context.store, head, *lost->back()).message);
  if (head.manifest.empty()) co_return Result<void>();
  const Result<ManifestRef> manifest = co_await loadManifest(context.store, head.manifest);
  if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
  if (!manifest) co_return skip(manifest.failure().message);
  inventory.needed.merge((*manifest)->keys());

  const std::vector<Folder>& folders = (*manifest)->adopted;
  const auto adoption = co_await context.adoptions.check(folder.cluster, folders);
  if (!adoption) co_return adoption.failure();
  if (adoption->remove == Permit::refused) co_return skip(adoption->problem);
  for (const ObjectEntry& object : (*manifest)->objects) {
    if (object.folder == folder || object.offsets.end <= head.start) continue;
    if (!std::ranges::binary_search(inventory.listing, object.metaKey(), {}, &plugin::ObjectInfo::key))
      co_return skip(fmt::format("{} is missing, and another object may have its records", object.metaKey()));
  }
  if (adoption->remove == Permit::granted) inventory.adopted.insert(folders.begin(), folders.end());
  if (adoption->remove == Permit::pending) inventory.undecided.push_back(id);
  co_return Result<void>();
}

Co<Result<void>> learnPartitions(WorkContext& context, Inventory& inventory, std::vector<std::string>& notes) {
  std::vector<TopicIdPartition> ids;
  for (const auto& [id, head] : inventory.image->tierHeads()) ids.push_back(id);
  auto learn = [&](size_t i) { return learnPartition(context, inventory, ids[i], notes); };
  const Result<void> learned = co_await inParallel(ids.size(), learn);
  if (!learned || inventory.undecided.empty()) co_return learned;
  co_await context.store.shard().after(objectionTime(context.settings) + 100ms);
  ids = std::exchange(inventory.undecided, {});
  co_return co_await inParallel(ids.size(), learn);
}

// The copies of a cluster's metadata and offsets stay until it has been restored as a whole, with all its topics.
Co<Result<void>> learnReplaced(RestoreSource& source, Inventory& inventory) {
  for (const Uuid& cluster : inventory.markedRestored) {
    const auto isLeft = [&](const auto& entry) {
      return entry.first.cluster == cluster && !inventory.adopted.contains(entry.first);
    };
    if (cluster == inventory.image->clusterId() || std::ranges::any_of(inventory.manifests, isLeft) ||
        std::ranges::count(inventory.adopted, cluster, &Folder::cluster) == 0)
      continue;
    const Result<SourceMetadata> old = co_await source.metadataOf(cluster);
    if (!old) co_return old.failure();
    const auto isHere = [&](const auto& topic) { return inventory.image->topic(topic.name) != nullptr; };
    if (old->copy ? std::ranges::all_of(old->copy->topics, isHere) : !old->defect) inventory.replaced.insert(cluster);
  }
  co_return Result<void>();
}

GarbageList findGarbage(const Inventory& inventory, std::vector<std::string>& notes) {
  GarbageList manifests, others;
  std::map<std::string, std::pair<size_t, uint64_t>> foreign;  // objects and bytes
  for (const plugin::ObjectInfo& object : inventory.listing) {
    const Inventory::Verdict verdict = inventory.judge(object.key);
    if (!verdict.owner.empty()) {
      ++foreign[verdict.owner].first;
      foreign[verdict.owner].second += object.size;
    } else if (!verdict.garbageBecause.empty()) {
      (object.key.contains("/manifest/") ? manifests : others)
          .push_back({.key = object.key, .bytes = static_cast<int64_t>(object.size), .state = verdict.garbageBecause});
    }
  }
  for (const auto& [owner, sum] : foreign) {
    notes.push_back(fmt::format("left alone: {} (objects: {}, bytes: {})", owner, sum.first, sum.second));
  }
  // Manifests go first, so that a restore does not meet one whose objects are gone.
  std::ranges::move(others, std::back_inserter(manifests));
  return manifests;
}

}  // namespace

Co<Result<wire::TierResponse>> collectGarbage(WorkContext& context, RestoreSource& source, bool validateOnly,
                                              size_t limit) {
  StoreClient& store = context.store;
  if (Result<void> may = co_await store.awaitPermit(&StoreAccess::remove); !may) co_return may.failure();
  auto listing = co_await store.list("");
  if (!listing) co_return listing.failure();
  const auto inventory = std::make_shared<Inventory>();
  inventory->image = context.image;
  inventory->listing = std::move(*listing);
  auto index = [inventory] { inventory->index(); };
  co_await store.shard().run(Pool::compute, std::move(index));

  wire::TierResponse response;
  Result<void> learned = co_await learnPartitions(context, *inventory, response.notes);
  if (learned) learned = co_await learnReplaced(source, *inventory);
  if (!learned) co_return learned.failure();
  auto job = [response = std::move(response), inventory]() mutable {
    response.objects = findGarbage(*inventory, response.notes);
    return std::move(response);
  };
  response = co_await store.shard().run(Pool::compute, std::move(job));
  if (validateOnly) co_return response;
  response.objects.resize(std::min(response.objects.size(), limit));
  const Result<bool> isOwner = co_await isUndisputed(context);
  if (!isOwner) co_return isOwner.failure();
  if (!*isOwner)
    co_return failure(Error::kafkaStorageError,
                      "another cluster may need the objects, so nothing was deleted; see: mq help tiering");
  auto remove = [&](size_t i) { return store.remove(response.objects[i].key); };
  const Result<void> removed = co_await inParallel(response.objects.size(), remove);
  if (!removed) co_return removed.failure();
  co_return response;
}

}  // namespace mq::tier
