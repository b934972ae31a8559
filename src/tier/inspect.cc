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

}  // namespace mq::tier
