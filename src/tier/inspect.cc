#include "tier/inspect.h"

#include "tier/actions.h"
#include "tier/chunk_file.h"
#include "tier/in_parallel.h"
#include "tier/objects.h"

namespace mq::tier {
namespace {

using TierObject = wire::TierResponse::TierObject;

constexpr Duration kVerifyStep = 1s;
constexpr ptrdiff_t kVerifyChunksAtOnce = 8;
constexpr size_t kGarbageDeletionsMax = 1000;

TierObject describeObject(const ObjectEntry& object) {
  return {.key = object.bytes > 0 ? object.logKey() : object.metaKey(),
          .firstOffset = object.offsets.first.value(),
          .endOffset = object.offsets.end.value(),
          .bytes = static_cast<int64_t>(object.bytes),
          .maxTimestamp = object.maxTimestamp.value(),
          .state = std::string(kObjectOk)};
}

// The manifest of the partition's present head; null if it has none. The sweep may delete one while it is downloaded.
Co<Result<ManifestRef>> loadPresentManifest(StoreClient& store, controller::MetadataFeed& feed, TopicIdPartition id,
                                            ManifestRef known) {
  for (;;) {
    const metadata::TierHeadRef head = feed.image()->tierHead(id);
    if (head->manifest.empty()) co_return ManifestRef();
    Result<ManifestRef> manifest = co_await loadManifest(store, head->manifest, known);
    if (manifest || feed.image()->tierHead(id)->manifest == head->manifest) co_return manifest;
  }
}

class Verification {
 public:
  Verification(StoreClient& store, controller::MetadataFeed& feed, TopicIdPartition id)
      : store_(store), feed_(feed), id_(id), deadline_(store.shard().now() + kVerifyStep) {}

  Co<Result<wire::TierResponse>> run(Offset from) {
    const Result<ManifestRef> loaded = co_await loadPresentManifest(store_, feed_, id_, nullptr);
    const metadata::TierHeadRef head = feed_.image()->tierHead(id_);
    const TierObject whole{.firstOffset = head->start.value(), .endOffset = head->end.value()};
    if (!loaded) {
      if (loaded.errorCode() == Error::kafkaStorageError) co_return loaded.failure();
      addProblem(whole, head->manifest, loaded.failure());
      co_return response_;
    }
    manifest_ = *loaded;
    if (manifest_ == nullptr || head->isEmpty()) co_return response_;
    Result<void> outcome;
    if (from.value() < 0) {
      const Result<Snapshot> snapshot = co_await loadSnapshot(store_, manifest_);
      if (!snapshot) outcome = co_await judge(whole, manifest_->snapshotKey(), snapshot.failure());
    }
    next_ = std::max(from, head->start);
    while (outcome && manifest_->objectAt(next_) != nullptr) {
      outcome = co_await verifyObject(*manifest_->objectAt(next_));
      if (isOver()) break;
    }
    if (!outcome) co_return outcome.failure();
    if (manifest_->objectAt(next_) != nullptr) response_.nextOffset = next_.value();
    co_return response_;
  }

 private:
  bool isOver() const { return store_.shard().now() >= deadline_; }

  // Moves next_ over what it has checked.
  Co<Result<void>> verifyObject(ObjectEntry object) {
    TierObject checked = describeObject(object);
    const Offset from = std::exchange(next_, object.offsets.end);
    const Result<ObjectMeta> meta = co_await loadMeta(store_, object);
    if (!meta) co_return co_await judge(checked, object.metaKey(), meta.failure());
    checked.bytes = 0;
    auto chunk = std::ranges::upper_bound(meta->chunks, from, {}, &Chunk::end);
    while (chunk != meta->chunks.end()) {
      const std::span<const Chunk> some(chunk, std::min(kVerifyChunksAtOnce, meta->chunks.end() - chunk));
      auto verifyOne = [&](size_t i) { return verifyChunk(object.logKey(), some[i]); };
      const Result<void> verified = co_await inParallel(some.size(), verifyOne);
      if (!verified) co_return co_await judge(checked, object.logKey(), verified.failure());
      for (const Chunk& each : some) checked.bytes += each.bytes;
      chunk += std::ssize(some);
      if (chunk == meta->chunks.end() || !isOver()) continue;
      next_ = some.back().end;
      break;
    }
    response_.objects.push_back(std::move(checked));
    co_return Result<void>();
  }

  Co<Result<void>> verifyChunk(std::string key, Chunk chunk) {
    Result<Buffer> bytes = co_await loadChunk(store_, key, chunk);
    if (!bytes) co_return bytes.failure();
    auto job = [bytes = std::move(*bytes), end = chunk.end] { return indexChunk(bytes, end); };
    const Result<ChunkIndex> index = co_await store_.shard().run(Pool::compute, std::move(job));
    if (!index) co_return store_.damaged(key, index.failure().message);
    co_return Result<void>();
  }

  // A failure of the store ends the verification. An object that retention or compaction has removed is no problem.
  Co<Result<void>> judge(TierObject object, std::string key, Failure why) {
    if (why.error == Error::kafkaStorageError) co_return why;
    const Result<ManifestRef> present = co_await loadPresentManifest(store_, feed_, id_, manifest_);
    if (!present) co_return present.failure();
    if (*present && (*present)->keys().contains(key)) addProblem(std::move(object), std::move(key), why);
    co_return Result<void>();
  }

  void addProblem(TierObject object, std::string key, const Failure& why) {
    object.key = std::move(key);
    object.state = why.error == Error::resourceNotFound ? kObjectMissing : kObjectDamaged;
    object.problem = why.message;
    response_.objects.push_back(std::move(object));
  }

  StoreClient& store_;
  controller::MetadataFeed& feed_;
  const TopicIdPartition id_;
  const Instant deadline_;
  ManifestRef manifest_;
  Offset next_;
  wire::TierResponse response_;
};

// Decides who owns the objects of a listing.
class Ownership {
 public:
  Ownership(metadata::ImageRef image, const std::vector<plugin::ObjectInfo>& listing) : image_(std::move(image)) {
    for (const plugin::ObjectInfo& object : listing) {
      const std::optional<ParsedKey> key = parseKey(object.key);
      if (key && key->kind == KeyKind::deleted && isOwn(*key)) markedDeleted_.insert(key->folder.topic);
      if (key && key->kind == KeyKind::manifest) withManifest_.insert(key->folder);
    }
  }

  void addManifest(const Manifest& manifest) {
    needed_.merge(manifest.keys());
    adopted_.insert(manifest.adopted.begin(), manifest.adopted.end());
  }
  void addUnreadable(const TopicIdPartition& id) { unreadable_.insert(id); }

  struct Verdict {
    std::string garbageBecause;  // empty: it stays
    std::string owner;           // set if the operator should hear of it
  };

  Verdict judge(const std::string& name) const {
    if (needed_.contains(name)) return {};
    const std::optional<ParsedKey> key = parseKey(name);
    if (!key) {
      return {.owner = name.contains('/')
                           ? fmt::format("files in {}/ that mq did not write", name.substr(0, name.find('/')))
                           : "files that mq did not write"};
    }
    const bool isCopy = key->kind == KeyKind::clusterCopy || key->kind == KeyKind::offsetsCopy;
    const bool isOfPartition = !isCopy && key->kind != KeyKind::deleted;
    if (isOfPartition ? adopted_.contains(key->folder) : isWhollyAdopted(key->folder.cluster)) return {"adopted"};
    if (!isOwn(*key)) return {.owner = fmt::format("cluster {}", key->folder.cluster)};
    if (!isOfPartition) return {};

    const TopicIdPartition id{key->folder.topic, key->folder.partition};
    if (image_->topic(id.topic)) {
      const bool isPast = key->attempt.sequence <= image_->tierHead(id)->sequence && !unreadable_.contains(id);
      return {isPast ? "unreferenced" : ""};
    }
    // The broker that purges a deleted topic needs its manifests, which name the adopted folders.
    if (image_->tierPurges().find(id.topic) != nullptr) return {key->kind == KeyKind::manifest ? "" : "topic deleted"};
    if (image_->wasDeleted(id.topic) || markedDeleted_.contains(id.topic)) return {"topic deleted"};
    return {.owner = fmt::format("topic id {}, which this cluster does not know", id.topic)};
  }

 private:
  bool isOwn(const ParsedKey& key) const { return key.folder.cluster == image_->clusterId(); }

  // Then nothing is left to restore from that cluster's copies.
  bool isWhollyAdopted(const Uuid& cluster) const {
    const auto isThere = [&](const Folder& folder) { return folder.cluster == cluster; };
    const auto isLeft = [&](const Folder& folder) { return isThere(folder) && !adopted_.contains(folder); };
    return cluster != image_->clusterId() && std::ranges::any_of(adopted_, isThere) &&
           std::ranges::none_of(withManifest_, isLeft);
  }

  metadata::ImageRef image_;
  std::set<std::string> needed_;
  std::set<Folder> adopted_, withManifest_;
  std::set<TopicId> markedDeleted_;
  std::set<TopicIdPartition> unreadable_;
};

Co<Result<void>> learnManifests(StoreClient& store, const metadata::Image& image, Ownership& ownership,
                                std::vector<std::string>& notes) {
  std::vector<std::pair<TopicIdPartition, std::string>> heads;
  for (const auto& [id, head] : image.tierHeads()) {
    if (!head->manifest.empty() && image.topic(id.topic)) heads.emplace_back(id, head->manifest);
  }
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  auto learn = [&](size_t i) -> Co<Result<void>> {
    const TopicIdPartition id = heads[i].first;
    const Result<ManifestRef> manifest = co_await loadManifest(store, heads[i].second);
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (manifest) {
      ownership.addManifest(**manifest);
    } else {
      ownership.addUnreadable(id);
      notes.push_back(
          fmt::format("skipped {}-{}: {}", image.topic(id.topic)->name, id.partition, manifest.failure().message));
    }
    co_return Result<void>();
  };
  co_return co_await inParallel(heads.size(), learn);
}

std::vector<TierObject> findGarbage(const Ownership& ownership, const std::vector<plugin::ObjectInfo>& listing,
                                    std::vector<std::string>& notes) {
  std::vector<TierObject> manifests, others;
  std::map<std::string, std::pair<size_t, uint64_t>> foreign;  // objects and bytes
  for (const plugin::ObjectInfo& object : listing) {
    const Ownership::Verdict verdict = ownership.judge(object.key);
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

Co<Result<wire::TierResponse>> listObjects(StoreClient& store, controller::MetadataFeed& feed, TopicIdPartition id) {
  const Result<ManifestRef> manifest = co_await loadPresentManifest(store, feed, id, nullptr);
  if (!manifest) co_return manifest.failure();
  wire::TierResponse response;
  if (*manifest == nullptr) co_return response;
  const metadata::TierHeadRef head = feed.image()->tierHead(id);
  for (const ObjectEntry& object : (*manifest)->objects) {
    if (object.offsets.end > head->start) response.objects.push_back(describeObject(object));
  }
  co_return response;
}

Co<Result<wire::TierResponse>> verifyObjects(StoreClient& store, controller::MetadataFeed& feed, TopicIdPartition id,
                                             Offset from) {
  Verification verification(store, feed, id);
  co_return co_await verification.run(from);
}

Co<Result<wire::TierResponse>> collectGarbage(StoreClient& store, metadata::ImageRef image, bool validateOnly,
                                              Duration timeout) {
  auto listing = co_await store.list("", timeout);
  if (!listing) co_return listing.failure();
  wire::TierResponse response;
  Ownership ownership(image, *listing);
  const Result<void> learned = co_await learnManifests(store, *image, ownership, response.notes);
  if (!learned) co_return learned.failure();
  auto job = [response = std::move(response), ownership = std::move(ownership), all = std::move(*listing)]() mutable {
    response.objects = findGarbage(ownership, all, response.notes);
    return std::move(response);
  };
  response = co_await store.shard().run(Pool::compute, std::move(job));
  if (validateOnly) co_return response;
  response.objects.resize(std::min(response.objects.size(), kGarbageDeletionsMax));
  auto remove = [&](size_t i) { return store.remove(response.objects[i].key); };
  const Result<void> removed = co_await inParallel(response.objects.size(), remove);
  if (!removed) co_return removed.failure();
  co_return response;
}

}  // namespace mq::tier
