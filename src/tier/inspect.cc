#include "tier/inspect.h"

#include "tier/actions.h"
#include "tier/chunk_file.h"
#include "tier/in_parallel.h"
#include "tier/objects.h"

namespace mq::tier {
namespace {

using TierObject = wire::TierResponse::TierObject;

constexpr Duration kVerifyStep = 1s;
// A step looks at the time after each round. A round has some chunks of one object, or several small objects.
constexpr ptrdiff_t kVerifyChunksAtOnce = 8;
constexpr size_t kVerifyObjectsAtOnce = 8;
constexpr uint64_t kVerifyObjectBytesAtOnce = 32_MiB;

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
  Verification(WorkContext& context, controller::MetadataFeed& feed, TopicIdPartition id)
      : store_(context.store), slots_(context.verifications), feed_(feed), id_(id) {}

  Co<Result<wire::TierResponse>> run(Offset from) {
    const Instant began = store_.shard().now();
    const Result<ManifestRef> loaded = co_await loadPresentManifest(store_, feed_, id_, nullptr);
    // Each step loads the manifest again, which must remain a small part of the step however long the manifest is.
    deadline_ = began + std::max<Duration>(kVerifyStep, 5 * (store_.shard().now() - began));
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
    const ptrdiff_t firstObject = std::ssize(response_.objects);
    next_ = std::max(from, head->start);
    while (outcome && manifest_->objectAt(next_) != nullptr) {
      outcome = co_await verifyNextObjects();
      if (isOver()) break;
    }
    if (!outcome) co_return outcome.failure();
    std::ranges::sort(response_.objects.begin() + firstObject, response_.objects.end(), {}, &TierObject::firstOffset);
    if (manifest_->objectAt(next_) != nullptr) response_.nextOffset = next_.value();
    co_return response_;
  }

 private:
  bool isOver() const { return store_.shard().now() >= deadline_; }

  // Moves next_ over what it has checked.
  Co<Result<void>> verifyNextObjects() {
    const Offset from = next_;
    std::vector<const ObjectEntry*> objects;
    for (uint64_t bytes = 0; objects.size() < kVerifyObjectsAtOnce && manifest_->objectAt(next_) != nullptr;) {
      const ObjectEntry* object = manifest_->objectAt(next_);
      bytes += object->bytes;
      if (!objects.empty() && bytes > kVerifyObjectBytesAtOnce) break;
      objects.push_back(object);
      next_ = object->offsets.end;
    }
    auto verifyOne = [&](size_t i) { return verifyObject(*objects[i], from, objects.size() == 1); };
    co_return co_await inParallel(objects.size(), verifyOne);
  }

  // With `mayPause`, it can end within the object, and then moves next_ back to there.
  Co<Result<void>> verifyObject(ObjectEntry object, Offset from, bool mayPause) {
    TierObject checked = describeObject(object);
    Loan slot = co_await slots_.borrow(1);
    const Result<ObjectMeta> meta = co_await loadMeta(store_, object);
    slot = {};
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
      if (chunk == meta->chunks.end() || !mayPause || !isOver()) continue;
      next_ = some.back().end;
      break;
    }
    response_.objects.push_back(std::move(checked));
    co_return Result<void>();
  }

  Co<Result<void>> verifyChunk(std::string key, Chunk chunk) {
    const Loan slot = co_await slots_.borrow(1);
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
    const bool isNeeded = *present == manifest_ || (*present && (*present)->keys().contains(key));
    if (isNeeded) addProblem(std::move(object), std::move(key), why);
    co_return Result<void>();
  }

  void addProblem(TierObject object, std::string key, const Failure& why) {
    object.key = std::move(key);
    object.state = why.error == Error::resourceNotFound ? kObjectMissing : kObjectDamaged;
    object.problem = why.message;
    response_.objects.push_back(std::move(object));
  }

  StoreClient& store_;
  Account& slots_;
  controller::MetadataFeed& feed_;
  const TopicIdPartition id_;
  Instant deadline_;
  ManifestRef manifest_;
  Offset next_;
  wire::TierResponse response_;
};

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

Co<Result<wire::TierResponse>> verifyObjects(WorkContext& context, controller::MetadataFeed& feed, TopicIdPartition id,
                                             Offset from) {
  Verification verification(context, feed, id);
  co_return co_await verification.run(from);
}

}  // namespace mq::tier
