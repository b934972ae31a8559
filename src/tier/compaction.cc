#include "tier/compaction.h"

#include <algorithm>

#include "base/check.h"
#include "storage/cleaner.h"

namespace mq::tier {
namespace {

constexpr uint64_t kCompactedObjectBytesMax = 32_MiB;  // a new object is built in memory

// The state that jobs on the pool change, one job at a time. A job keeps it alive if the compaction is cancelled.
struct Passes {
  Passes(size_t places, double loadFactor, uint64_t seed) : keys(places, loadFactor, seed) {}

  // False: the key map is full.
  Result<bool> map(Bytes batches) {
    for (record::NextBatch next; (next = record::nextBatch(batches)).kind == record::NextBatch::Kind::whole;) {
      const Result<bool> added = mapping->add(record::BatchView(next.batch), workspace);
      if (!added || !*added) return added;
      batches = batches.subspan(next.sizeBytes);
    }
    return whole(batches);
  }

  Result<bool> filter(Bytes batches, uint32_t chunkBytes) {
    Buffer rewritten;
    for (record::NextBatch next; (next = record::nextBatch(batches)).kind == record::NextBatch::Kind::whole;) {
      rewritten.clear();
      const auto fate = filtering->filter(record::BatchView(next.batch), workspace, rewritten);
      if (!fate) return fate.failure();
      if (*fate != storage::FilterPass::Fate::dropped) {
        const Bytes kept = *fate == storage::FilterPass::Fate::kept ? Bytes(next.batch) : Bytes(rewritten);
        output.insert(output.end(), kept.begin(), kept.end());
        meta.addBatch(kept, chunkBytes);
      }
      batches = batches.subspan(next.sizeBytes);
    }
    return whole(batches);
  }

  static Result<bool> whole(Bytes left) {
    if (!left.empty()) return failure(Error::corruptMessage, "a chunk ends inside a batch");
    return true;
  }

  storage::KeyMap keys;
  std::optional<storage::KeyPass> mapping;
  std::optional<storage::FilterPass> filtering;
  record::Workspace workspace;
  Buffer output;  // of the new object so far
  ObjectMeta meta;
};

class Compaction {
 public:
  Compaction(StoreClient& store, Manifest manifest, CompactionRules rules)
      : store_(store), manifest_(std::move(manifest)), rules_(rules) {}

  Co<Result<Manifest>> run() {
    if (Result<void> loaded = co_await loadSources(); !loaded) co_return loaded.failure();
    const Offset dirty = std::max(manifest_.compactedEnd, manifest_.start);
    const auto wanted = static_cast<uint64_t>(static_cast<double>(rules_.end - dirty) / rules_.loadFactor) + 2;
    const size_t places = std::clamp<uint64_t>(rules_.keyMapBytes / storage::KeyMap::kPlaceBytes, 2, wanted);
    passes_ = std::make_shared<Passes>(places, rules_.loadFactor, store_.shard().random().next());

    passes_->mapping.emplace(passes_->keys, aborted_, dirty);
    if (Result<void> mapped = co_await mapKeys(dirty); !mapped) co_return mapped.failure();
    const Offset mapped = passes_->mapping->end();
    std::erase_if(sources_, [&](const Source& source) { return source.object.offsets.first >= mapped; });

    passes_->filtering.emplace(passes_->keys, aborted_,
                               storage::FilterRules{.now = rules_.now,
                                                    .deleteRetentionMs = rules_.deleteRetentionMs,
                                                    .mapped = mapped,
                                                    .uncleanable = rules_.end,
                                                    .producers = std::move(producers_)});
    if (Result<void> filtered = co_await filterObjects(); !filtered) co_return filtered.failure();
    MQ_CHECK(written_.back().offsets.end == sources_.back().object.offsets.end, written_.back().offsets.end);
    written_.insert(written_.end(), manifest_.objects.begin() + std::ssize(sources_), manifest_.objects.end());
    manifest_.objects = std::move(written_);
    manifest_.compactedEnd = mapped;
    co_return std::move(manifest_);
  }

 private:
  struct Source {
    ObjectEntry object;
    std::vector<Chunk> chunks;
  };

  Co<Result<void>> loadSources() {
    // A marker that was lost with the untiered tail has been written again, so its offset identifies no transaction.
    std::map<std::pair<Offset, ProducerId>, storage::AbortedTransaction> byStart;
    for (const ObjectEntry& object : manifest_.objects) {
      if (object.offsets.end > rules_.end) break;
      Result<ObjectMeta> meta = co_await loadMeta(store_, object);
      if (!meta) co_return meta.failure();
      for (const storage::AbortedTransaction& aborted : meta->aborted)
        byStart[{aborted.first, aborted.producer}] = aborted;
      sources_.push_back({object, std::move(meta->chunks)});
    }
    for (const auto& [start, aborted] : byStart) aborted_.push_back(aborted);

    const Result<Snapshot> snapshot = co_await loadSnapshot(store_, std::make_shared<const Manifest>(manifest_));
    if (!snapshot) co_return snapshot.failure();
    storage::ProducerState state;
    if (const Result<void> decoded = state.decodeSnapshot(snapshot->producers); !decoded)
      co_return store_.damaged(manifest_.snapshotKey(), decoded.failure().message);
    for (const auto& [id, producer] : state.producers()) producers_[id] = {producer.lastOffset(), producer.epoch};
    co_return Result<void>();
  }

  // Downloads the chunk and runs `step` over it on a pool.
  template <class Step>
  Co<Result<bool>> pass(const ObjectEntry& object, Chunk chunk, Step step) {
    Result<Buffer> bytes = co_await loadChunk(store_, object.logKey(), chunk);
    if (!bytes) co_return bytes.failure();
    auto job = [passes = passes_, batches = std::move(*bytes), step] { return step(*passes, batches); };
    const Result<bool> done = co_await store_.shard().run(Pool::background, std::move(job));
    if (!done) co_return failure(done.errorCode(), "cannot compact {}: {}", object.logKey(), done.failure().message);
    co_return done;
  }

  Co<Result<void>> mapKeys(Offset dirty) {
    const auto step = [](Passes& passes, Bytes batches) { return passes.map(batches); };
    for (const Source& source : sources_) {
      for (const Chunk& chunk : source.chunks) {
        if (chunk.end <= dirty) continue;
        const Result<bool> hasRoom = co_await pass(source.object, chunk, step);
        if (!hasRoom) co_return hasRoom.failure();
        if (!*hasRoom) co_return Result<void>();
      }
      passes_->mapping->reached(source.object.offsets.end);
    }
    co_return Result<void>();
  }

  Co<Result<void>> filterObjects() {
    const auto step = [size = rules_.sizes.chunk](Passes& passes, Bytes batches) {
      return passes.filter(batches, size);
    };
    const uint64_t bytesMax = std::min(rules_.sizes.object, kCompactedObjectBytesMax);
    pending_ = {sources_.front().object.offsets.first, sources_.front().object.offsets.first};
    uint64_t merged = 0;
    for (const auto& [object, chunks] : sources_) {
      const bool hasHidden = pending_.first < manifest_.hiddenEnd;  // their removal must free the object
      if (hasHidden ? pending_.first < pending_.end
                    : !passes_->output.empty() && merged + object.bytes > rules_.mergedBytesMax) {
        if (Result<void> stored = co_await storePending(); !stored) co_return stored;
      }
      merged = (passes_->output.empty() ? 0 : merged) + object.bytes;
      for (const Chunk& chunk : chunks) {
        // A recalled object becomes a segment, whose offsets must lie within 31 bits of its base.
        const bool isFull = passes_->output.size() + chunk.bytes > bytesMax && !passes_->output.empty();
        if (isFull || (chunk.end - pending_.first > INT32_MAX && pending_.first < pending_.end)) {
          if (Result<void> stored = co_await storePending(); !stored) co_return stored;
        }
        if (const Result<bool> done = co_await pass(object, chunk, step); !done) co_return done.failure();
        pending_.end = chunk.end;
        ageFrom_ = std::max(ageFrom_, object.ageFrom);
      }
      pending_.end = object.offsets.end;
    }
    co_return co_await storePending();
  }

  Co<Result<void>> storePending() {
    ObjectMeta meta = std::exchange(passes_->meta, {});
    meta.offsets = std::exchange(pending_, {pending_.end, pending_.end});
    meta.aborted = passes_->filtering->takeAborted();  // their records are gone, and only the markers are left
    for (const storage::AbortedTransaction& aborted : meta.aborted) {
      if (aborted.last < meta.offsets.first || aborted.last >= meta.offsets.end)
        co_return failure(Error::corruptMessage, "cannot compact: the marker at offset {} lies outside its object",
                          aborted.last);
    }
    if (meta.maxTimestamp() >= WallMs(0)) ageFrom_ = std::min(ageFrom_, meta.maxTimestamp());
    const ObjectEntry object{manifest_.folder, manifest_.attempt,   meta.offsets,
                             meta.bytes(),     meta.maxTimestamp(), std::exchange(ageFrom_, kNoTimestamp)};
    written_.push_back(object);
    if (object.bytes > 0) {
      const Result<void> stored = co_await store_.put(object.logKey(), std::exchange(passes_->output, {}));
      if (!stored) co_return stored;
    }
    co_return co_await store_.put(object.metaKey(), encodeMeta(meta));
  }

  StoreClient& store_;
  Manifest manifest_;
  const CompactionRules rules_;
  std::vector<Source> sources_;  // the first objects of the manifest
  std::vector<storage::AbortedTransaction> aborted_;
  std::map<ProducerId, storage::LastOfProducer> producers_;
  std::shared_ptr<Passes> passes_;
  OffsetRange pending_;  // of the new object so far
  WallMs ageFrom_ = kNoTimestamp;
  std::vector<ObjectEntry> written_;
};

}  // namespace

Co<Result<Manifest>> compactObjects(StoreClient& store, Manifest manifest, CompactionRules rules) {
  Compaction compaction(store, std::move(manifest), rules);
  co_return co_await compaction.run();
}

}  // namespace mq::tier
