#include "tier/tier_reader.h"

#include "replica/partition.h"

namespace mq::tier {
namespace {

constexpr size_t kReadAheadChunksMax = 32;  // chunks of small objects are far below the usual size
constexpr size_t kReadEndsKept = 32;
constexpr Duration kViewIdle = 5min;
constexpr Duration kReadProblemShown = 1min;
constexpr Duration kReadProblemLogged = 10s;

// The first chunk that has a record at or above the offset.
auto chunkReaching(const ObjectMeta& meta, Offset offset) {
  return std::ranges::upper_bound(meta.chunks, offset, {}, &Chunk::end);
}

auto objectReaching(const Manifest& manifest, Offset offset) {
  return std::ranges::upper_bound(manifest.objects, offset, {}, [](const auto& object) { return object.offsets.end; });
}

struct TimeCandidate {
  size_t index = 0;
  OffsetRange offsets;
  WallMs maxTimestamp;
};

// Searches parts of a log, which are objects or chunks, with search(index). The largest timestamp of a part may belong
// to a record outside the range, so the first candidate need not have the result.
template <class Search>
Co<Result<storage::TimestampedOffset>> searchCandidates(std::vector<TimeCandidate> parts, int64_t timestamp,
                                                        OffsetRange range, Search search) {
  const bool wantsLargest = timestamp == storage::kMaxTimestamp;
  std::erase_if(parts, [&](const TimeCandidate& part) {
    return part.offsets.end <= range.first || part.offsets.first >= range.end || part.maxTimestamp.value() < timestamp;
  });
  if (wantsLargest) {
    std::ranges::sort(parts, [](const TimeCandidate& a, const TimeCandidate& b) {
      return a.maxTimestamp != b.maxTimestamp ? a.maxTimestamp > b.maxTimestamp : a.index < b.index;
    });
  }
  storage::TimestampedOffset best;
  const auto beatsBest = [&](WallMs time, Offset offset) {
    if (best.offset.value() < 0) return true;
    return wantsLargest && (time > best.timestamp || (time == best.timestamp && offset < best.offset));
  };
  for (const TimeCandidate& part : parts) {
    if (!beatsBest(part.maxTimestamp, part.offsets.first)) break;
    const Result<storage::TimestampedOffset> found = co_await search(part.index);
    if (!found) co_return found;
    if (found->offset.value() >= 0 && beatsBest(found->timestamp, found->offset)) best = *found;
  }
  co_return best;
}

}  // namespace

struct TierReader::View final : Waiter {
  std::weak_ptr<replica::Partition> partition;
  TopicPartition name;
  metadata::TierHeadRef head;  // as of the latest request
  Instant used;

  ManifestRef manifest;  // the latest that was downloaded
  std::string manifestKey;
  bool isDownloading = false;
  std::optional<Failure> manifestFailure;

  std::deque<Offset> readEnds;  // a read that begins at one of them is sequential
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> waits;

  std::string problem;
  Instant problemSeen, problemLogged;

  void wake() override {
    for (auto& wait : std::exchange(waits, {})) wait->fulfill();
    if (const auto alive = partition.lock()) alive->downloaded();
  }

  kj::Promise<void> whenWoken() {
    std::erase_if(waits, [](auto& wait) { return !wait->isWaiting(); });
    auto pair = kj::newPromiseAndFulfiller<void>();
    waits.push_back(kj::mv(pair.fulfiller));
    return kj::mv(pair.promise);
  }

  // Repeats a look-up in a cache until it has a value or a failure.
  template <class LookUp>
  auto waitFor(LookUp lookUp) -> Co<decltype(lookUp())> {
    for (;;) {
      auto found = lookUp();
      if (!found || *found) co_return found;
      co_await whenWoken();
    }
  }
};

TierReader::TierReader(StoreClient& store, const std::string& dataDirectory, NodeBudgets& budgets,
                       LoadedManifest loaded)
    : store_(store),
      shard_(store.shard()),
      loaded_(std::move(loaded)),
      metas_(store),
      chunks_(store, dataDirectory, budgets),
      tasks_(shard_.log(), "tier-read-failed") {}

TierReader::~TierReader() noexcept(false) {}

void TierReader::setOptions(Options options) {
  options_ = options;
  chunks_.setBudget(options.cacheBytes);
}

std::map<TopicPartition, std::string> TierReader::problems() const {
  std::map<TopicPartition, std::string> problems;
  for (const auto& [id, view] : views_) {
    const bool isRecent = shard_.now() - view->problemSeen < kReadProblemShown;
    if (!view->problem.empty() && isRecent && !view->partition.expired()) problems[view->name] = view->problem;
  }
  return problems;
}

TierReader::ViewRef TierReader::viewOf(replica::Partition& partition) {
  ViewRef& view = views_[partition.id()];
  if (view == nullptr) view = std::make_shared<View>();
  view->partition = partition.weak_from_this();
  view->name = partition.name();
  view->head = partition.tierHead();
  view->used = shard_.now();
  if (!std::exchange(isForgetting_, true)) tasks_.add(forgetIdleViews());
  return view;
}

Co<void> TierReader::forgetIdleViews() {
  while (!views_.empty()) {
    co_await shard_.after(kViewIdle);
    std::erase_if(views_, [&](const auto& item) {
      return item.second.use_count() == 1 && shard_.now() - item.second->used >= kViewIdle;
    });
  }
  isForgetting_ = false;
}

// The manifest that the head names. Null: it is being downloaded.
Result<ManifestRef> TierReader::currentManifest(const ViewRef& view) {
  const std::string& key = view->head->manifest;
  if (key.empty()) return failure(Error::kafkaStorageError, "the metadata lists no objects for the partition");
  if (view->manifestKey == key) return view->manifest;
  if (view->manifestFailure) return *view->manifestFailure;
  if (!std::exchange(view->isDownloading, true)) tasks_.add(downloadManifest(view, key));
  return ManifestRef();
}

Co<void> TierReader::downloadManifest(ViewRef view, std::string key) {
  const Result<ManifestRef> loaded = co_await loadManifestToRead(store_, *view->head, view->manifest);
  view->isDownloading = false;
  if (const auto partition = view->partition.lock()) view->head = partition->tierHead();
  if (loaded) {
    view->manifest = *loaded;
    view->manifestKey = key;
  } else if (loaded.errorCode() != Error::resourceNotFound || view->head->manifest == key) {
    view->manifestFailure = loaded.failure();
  }
  view->wake();
  if (!view->manifestFailure) co_return;
  co_await shard_.after(kFailureRemembered);
  view->manifestFailure.reset();
}

Failure TierReader::report(View& view, const Failure& why) {
  const Instant now = shard_.now();
  store_.metrics().tierReadErrors.add();
  if (view.problem.empty() || now - view.problemLogged >= kReadProblemLogged) {
    view.problemLogged = now;
    shard_.log().error("tier-read-failed", "cannot read tiered records of {}: {}", view.name, why.message);
  }
  view.problem = why.message;
  view.problemSeen = now;
  return Failure(Error::kafkaStorageError, why.message);
}

Result<std::optional<replica::RemoteSlice>> TierReader::read(replica::Partition& partition,
                                                             const replica::RemoteRead& request) {
  const ViewRef view = viewOf(partition);
  const Offset from = request.offsets.first;
  const Result<ManifestRef> current = currentManifest(view);
  const bool isCurrent = current && *current;
  // Only compaction changes what an offset holds. Without it, the previous manifest serves until the new one is here.
  const bool mayUsePrevious = view->manifest && view->manifest->objectAt(from) != nullptr &&
                              view->manifest->compactedEnd == view->head->compactedEnd;
  if (!isCurrent && !mayUsePrevious) {
    if (!current) return report(*view, current.failure());
    return std::nullopt;
  }
  const Manifest& manifest = *view->manifest;
  if (manifest.objectAt(from) == nullptr) {
    return report(*view, failure(Error::corruptMessage, "{} has no object for offset {}", view->manifestKey, from));
  }

  auto found = readObjects(view, manifest, request);
  if (!found) {
    if (!isCurrent && current && found.errorCode() == Error::resourceNotFound) return std::nullopt;
    return report(*view, found.failure());
  }
  if (from == partition.logStart() || std::ranges::count(view->readEnds, from) > 0) {
    const Offset next = *found ? std::max(from, (*found)->slice.end) : from;
    readAhead(view, manifest, {next, std::min(request.offsets.end, partition.localStart())});
  }
  if (*found && (*found)->slice.length > 0) {
    view->problem.clear();
    view->readEnds.push_back((*found)->slice.end);
    if (view->readEnds.size() > kReadEndsKept) view->readEnds.pop_front();
  }
  return found;
}

Result<std::optional<replica::RemoteSlice>> TierReader::readObjects(const ViewRef& view, const Manifest& manifest,
                                                                    const replica::RemoteRead& request) {
  const auto [from, upTo] = request.offsets;
  for (auto object = objectReaching(manifest, from); object != manifest.objects.end(); ++object) {
    if (object->bytes == 0) continue;
    const Result<MetaRef> meta = metas_.find(*object, view);
    if (!meta) return meta.failure();
    if (!*meta) return std::nullopt;
    const auto chunk = chunkReaching(**meta, from);
    if (chunk == (*meta)->chunks.end()) continue;
    const Result<std::optional<ChunkFile>> file = chunks_.find(*object, *chunk, view);
    if (!file) return file.failure();
    if (!*file) return std::nullopt;

    replica::RemoteSlice found;
    try {
      found.slice = (*file)->read(from, request.bytesMax, upTo, request.atLeastOne, request.disk);
    } catch (const kj::Exception& exception) {
      chunks_.discard(*object, *chunk);
      return Failure(Error::kafkaStorageError, describe(exception));
    }
    if (found.slice.cold.file) chunks_.evicted(*object, *chunk);
    if (found.slice.length == 0) return found;
    for (const storage::AbortedTransaction& transaction : (*meta)->aborted) {
      if (transaction.overlaps(found.slice.base, found.slice.end)) found.aborted.push_back(transaction);
    }
    if (found.slice.end == chunk->end) chunks_.release(*object, *chunk);
    return found;
  }
  if (view->manifestKey != view->head->manifest) return std::nullopt;  // the next manifest has more objects
  return replica::RemoteSlice{.slice = {.base = manifest.end(), .end = manifest.end()}};
}

// Starts the downloads of what follows. An object whose .meta is still missing counts with its size, so that the .meta
// objects of several small objects are downloaded side by side.
void TierReader::readAhead(const ViewRef& view, const Manifest& manifest, OffsetRange range) {
  uint64_t bytes = 0;
  size_t count = 0;
  const auto isEnough = [&] { return bytes >= options_.readAheadBytes || count >= kReadAheadChunksMax; };
  bool mayPrefetch = true;
  for (auto object = objectReaching(manifest, range.first); object != manifest.objects.end(); ++object) {
    if (isEnough() || object->offsets.first >= range.end) return;
    if (object->bytes == 0) continue;
    const Result<MetaRef> meta = metas_.find(*object, view);
    if (!meta) return;
    if (!*meta) {
      mayPrefetch = false;  // room goes to the chunks in the order in which they are read
      bytes += object->bytes;
      ++count;
      continue;
    }
    for (auto chunk = chunkReaching(**meta, range.first); chunk != (*meta)->chunks.end() && !isEnough(); ++chunk) {
      mayPrefetch = mayPrefetch && chunks_.prefetch(*object, *chunk);
      if (count++ > 0) bytes += chunk->bytes;  // the first one is being read
      if (chunk->end >= range.end) return;
    }
  }
}

Result<std::optional<std::vector<storage::EpochStart>>> TierReader::epochs(replica::Partition& partition) {
  // A consumer at the local start may ask for an earlier epoch, and must not have to wait for the store.
  const Result<ManifestRef> loaded = loaded_(partition.id());
  if (!loaded) return loaded.failure();
  if (*loaded) return (*loaded)->epochs;
  if (partition.needsTierSeed()) return std::nullopt;
  const ViewRef view = viewOf(partition);
  const Result<ManifestRef> current = currentManifest(view);
  if (current && *current) return (*current)->epochs;
  if (view->manifest && view->manifest->end() >= partition.localStart()) return view->manifest->epochs;
  if (!current) return report(*view, current.failure());
  return std::nullopt;
}

kj::Promise<void> TierReader::whenDownloaded(replica::Partition& partition) { return viewOf(partition)->whenWoken(); }

kj::Promise<TierReader::Found> TierReader::offsetForTime(replica::Partition& partition, int64_t timestamp,
                                                         OffsetRange range) {
  const ViewRef view = viewOf(partition);
  if (view->head->maxTimestamp.value() < timestamp) return Found(storage::TimestampedOffset{});
  return searchPartition(view, timestamp, range);
}

Co<TierReader::Found> TierReader::searchPartition(ViewRef view, int64_t timestamp, OffsetRange range) {
  for (;;) {
    auto lookUp = [&]() -> Result<ManifestRef> {
      const auto partition = view->partition.lock();
      ManifestRef loaded = partition ? loaded_(partition->id()).value_or(nullptr) : nullptr;
      if (loaded) return loaded;
      return currentManifest(view);
    };
    const Result<ManifestRef> manifest = co_await view->waitFor(lookUp);
    if (!manifest) co_return report(*view, manifest.failure());
    const std::vector<ObjectEntry>& objects = (*manifest)->objects;
    std::vector<TimeCandidate> parts;
    parts.reserve(objects.size());
    for (size_t i = 0; i < objects.size(); ++i) parts.push_back({i, objects[i].offsets, objects[i].maxTimestamp});
    auto search = [&](size_t index) { return searchObject(view, objects[index], timestamp, range); };
    const Found found = co_await searchCandidates(std::move(parts), timestamp, range, search);
    if (found) co_return found;

    // Retention or compaction may have removed the object meanwhile.
    if (const auto partition = view->partition.lock()) view->head = partition->tierHead();
    const bool hasMoved = view->head->manifest != (*manifest)->key();
    if (found.errorCode() != Error::resourceNotFound || !hasMoved) co_return report(*view, found.failure());
    if (view->head->isEmpty()) co_return storage::TimestampedOffset{};
  }
}

Co<TierReader::Found> TierReader::searchObject(ViewRef view, ObjectEntry object, int64_t timestamp, OffsetRange range) {
  auto lookUp = [&] { return metas_.find(object, view); };
  const Result<MetaRef> meta = co_await view->waitFor(lookUp);
  if (!meta) co_return meta.failure();
  const std::vector<Chunk>& chunks = (*meta)->chunks;
  std::vector<TimeCandidate> parts;
  parts.reserve(chunks.size());
  for (size_t i = 0; i < chunks.size(); ++i) {
    parts.push_back({i, {i == 0 ? object.offsets.first : chunks[i - 1].end, chunks[i].end}, chunks[i].maxTimestamp});
  }
  auto search = [&](size_t index) { return searchChunk(view, object, chunks[index], timestamp, range); };
  co_return co_await searchCandidates(std::move(parts), timestamp, range, search);
}

Co<TierReader::Found> TierReader::searchChunk(ViewRef view, ObjectEntry object, Chunk chunk, int64_t timestamp,
                                              OffsetRange range) {
  auto lookUp = [&] { return chunks_.find(object, chunk, view); };
  const Result<std::optional<ChunkFile>> file = co_await view->waitFor(lookUp);
  if (!file) co_return file.failure();
  auto job = [file = **file, timestamp, range] { return file.offsetForTime(timestamp, range); };
  try {
    const Found found = co_await shard_.run(Pool::read, std::move(job));
    if (!found) co_return store_.damaged(object.logKey(), found.failure().message);
    co_return found;
  } catch (const kj::Exception& exception) {
    chunks_.discard(object, chunk);
    co_return Failure(Error::kafkaStorageError, describe(exception));
  }
}

}  // namespace mq::tier
