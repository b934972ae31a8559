#include "tier/chunk_cache.h"

#include <charconv>

#include "runtime/shortage.h"

namespace mq::tier {
namespace {

constexpr size_t kChunkDownloadsMax = 16;  // each holds its chunk in memory
constexpr uint64_t kChunkChargeMin = 16_KiB;
constexpr uint64_t kCacheDiskShare = 10;  // the cache takes at most a tenth of the disk

constexpr Duration kHeldUnread = 2s;
constexpr Duration kHeldBetweenReads = 250ms;
constexpr Duration kHeldWhileRead = 2s;
constexpr Duration kRoomRetry = 50ms;
// After this time without a request, a queued chunk is not downloaded and an unread one no longer counts as read-ahead.
constexpr Duration kChunkAbandoned = 30s;

uint64_t chargeOfChunk(const Chunk& chunk) { return std::max<uint64_t>(chunk.bytes, kChunkChargeMin); }

}  // namespace

ChunkCache::ChunkCache(StoreClient& store, const std::string& dataDirectory, uint64_t budgetBytes)
    : store_(store),
      shard_(store.shard()),
      directory_(dataDirectory + "/tier-cache"),
      budget_(budgetBytes),
      tasks_(shard_.log(), "tier-cache-failed") {
  tasks_.add(prepare(dataDirectory));
}

ChunkCache::~ChunkCache() noexcept(false) { charge(-static_cast<int64_t>(usedBytes_)); }

// A file's name begins with the index of its shard. The previous process may have had more shards.
Co<void> ChunkCache::prepare(std::string dataDirectory) {
  auto job = [&files = shard_.files(), dataDirectory, directory = directory_, index = shard_.index(),
              count = shard_.count()] {
    if (files.exists(directory)) {
      for (const DirectoryEntry& entry : files.list(directory)) {
        uint32_t owner = 0;
        std::from_chars(entry.name.data(), entry.name.data() + entry.name.size(), owner);
        if (!entry.isDirectory && owner % count == index) files.remove(directory + "/" + entry.name);
      }
    }
    return files.space(dataDirectory).total / kCacheDiskShare / count;
  };
  try {
    diskLimit_ = co_await shard_.run(Pool::read, std::move(job));
  } catch (const kj::Exception& exception) {
    shard_.log().warning("tier-cache-failed", "cannot empty {}: {}", directory_, describe(exception));
  }
  isPrepared_ = true;
  serveQueue();
}

void ChunkCache::setBudget(uint64_t bytes) {
  budget_ = bytes;
  while (usedBytes_ > budget() && uses_.size() > 1) evict(*uses_.front());
  serveQueue();
}

Result<std::optional<ChunkFile>> ChunkCache::find(const ObjectEntry& object, const Chunk& chunk,
                                                  const WaiterRef& waiter) {
  const auto known = entries_.find({ObjectId(object), chunk.position});
  const bool isNew = known == entries_.end();
  Entry& entry = isNew ? add(object, chunk) : known->second;
  const Instant now = entry.requested = shard_.now();
  endAhead(entry);
  if (entry.failure) return *entry.failure;
  if (entry.state != State::ready) {
    store_.metrics().tierCacheMisses.add();
    entry.waiters.add(waiter);
    if (isNew) {
      queue_.push_back(&entry);
      serveQueue();
    }
    return std::nullopt;
  }

  FileRef file;
  try {
    file = shard_.files().open(entry.path, OpenMode::read);
    if (file->size() != chunk.bytes) file = nullptr;
  } catch (const kj::Exception& exception) {
    if (isShortage(exception)) return Failure(Error::kafkaStorageError, describe(exception));
  }
  if (file == nullptr) {
    shard_.log().warning("tier-cache-failed", "{} is missing or short; it is downloaded again", entry.path);
    evict(entry);
    return find(object, chunk, waiter);
  }
  store_.metrics().tierCacheHits.add();
  uses_.splice(uses_.end(), uses_, entry.use);
  entry.firstRead = entry.firstRead.value_or(now);
  entry.heldUntil = std::min(now + kHeldBetweenReads, *entry.firstRead + kHeldWhileRead);
  return ChunkFile{std::move(file), entry.index};
}

bool ChunkCache::prefetch(const ObjectEntry& object, const Chunk& chunk) {
  if (entries_.contains({ObjectId(object), chunk.position})) return true;
  while (!ahead_.empty() && shard_.now() - ahead_.front()->requested > kChunkAbandoned) endAhead(*ahead_.front());
  const uint64_t bytes = chargeOfChunk(chunk);
  if (!isPrepared_ || !queue_.empty() || downloads_ >= kChunkDownloadsMax) return false;
  if (aheadBytes_ + bytes > budget() / 2 || !makeRoom(bytes, Need::readAhead)) return false;
  Entry& entry = add(object, chunk);
  entry.isAhead = true;
  ahead_.push_back(&entry);
  aheadBytes_ += bytes;
  tasks_.add(download(entry));
  return true;
}

void ChunkCache::release(const ObjectEntry& object, const Chunk& chunk) {
  if (Entry* entry = readyEntry(object, chunk)) entry->heldUntil = Instant();
  serveQueue();
}

void ChunkCache::discard(const ObjectEntry& object, const Chunk& chunk) {
  if (Entry* entry = readyEntry(object, chunk)) evict(*entry);
}

ChunkCache::Entry* ChunkCache::readyEntry(const ObjectEntry& object, const Chunk& chunk) {
  const auto found = entries_.find({ObjectId(object), chunk.position});
  return found != entries_.end() && found->second.state == State::ready ? &found->second : nullptr;
}

ChunkCache::Entry& ChunkCache::add(const ObjectEntry& object, const Chunk& chunk) {
  const ChunkId id{ObjectId(object), chunk.position};
  Entry entry{.id = id, .key = object.logKey(), .chunk = chunk, .requested = shard_.now()};
  return entries_.emplace(id, std::move(entry)).first->second;
}

void ChunkCache::serveQueue() {
  while (isPrepared_ && !queue_.empty() && downloads_ < kChunkDownloadsMax) {
    Entry& entry = *queue_.front();
    if (shard_.now() - entry.requested > kChunkAbandoned) {
      queue_.pop_front();
      entry.waiters.wakeAll();
      entries_.erase(ChunkId(entry.id));
    } else if (makeRoom(chargeOfChunk(entry.chunk), Need::reader)) {
      queue_.pop_front();
      tasks_.add(download(entry));
    } else {
      if (std::exchange(isRetryArmed_, true)) return;
      tasks_.add(shard_.after(kRoomRetry).then([this] {
        isRetryArmed_ = false;
        serveQueue();
      }));
      return;
    }
  }
}

bool ChunkCache::makeRoom(uint64_t bytes, Need need) {
  const auto fits = [&] { return usedBytes_ == 0 || usedBytes_ + bytes <= budget(); };
  const auto evictUntilItFits = [&](bool alsoAhead) {
    for (auto next = uses_.begin(); next != uses_.end() && !fits();) {
      Entry& entry = **next++;
      if (entry.heldUntil <= shard_.now() && (alsoAhead || !entry.isAhead)) evict(entry);
    }
  };
  evictUntilItFits(false);
  if (need == Need::reader) evictUntilItFits(true);
  return fits();
}

Co<void> ChunkCache::download(Entry& entry) {
  const auto bytes = static_cast<int64_t>(chargeOfChunk(entry.chunk));
  entry.state = State::downloading;
  entry.path = fmt::format("{}/{}-{}.chunk", directory_, shard_.index(), nextFile_++);
  charge(bytes);
  ++downloads_;
  Result<ChunkIndex> index = co_await downloadFile(entry);
  --downloads_;
  if (index) {
    store_.metrics().tierChunkDownloads.add();
    entry.state = State::ready;
    entry.index = std::make_shared<const ChunkIndex>(std::move(*index));
    entry.use = uses_.insert(uses_.end(), &entry);
    entry.heldUntil = shard_.now() + kHeldUnread;
  } else {
    entry.state = State::failed;
    entry.failure = index.failure();
    endAhead(entry);
    charge(-bytes);
  }
  entry.waiters.wakeAll();
  serveQueue();
  if (index) co_return;
  co_await shard_.after(kFailureRemembered);
  entries_.erase(ChunkId(entry.id));
}

Co<Result<ChunkIndex>> ChunkCache::downloadFile(const Entry& entry) {
  Result<Buffer> bytes = co_await loadChunk(store_, entry.key, entry.chunk);
  if (!bytes) co_return bytes.failure();
  auto job = [&files = shard_.files(), directory = directory_, path = entry.path, bytes = std::move(*bytes),
              end = entry.chunk.end] {
    Result<ChunkIndex> index = indexChunk(bytes, end);
    if (!index) return index;
    if (!files.exists(directory)) files.makeDirectory(directory);
    files.open(path, OpenMode::create)->write(0, Bytes(bytes));
    return index;
  };
  try {
    Result<ChunkIndex> index = co_await shard_.run(Pool::read, std::move(job));
    if (!index) co_return store_.damaged(entry.key, index.failure().message);
    co_return index;
  } catch (const kj::Exception& exception) {
    removeFile(entry.path);
    while (isNoSpace(exception) && !uses_.empty()) evict(*uses_.front());
    co_return failure(Error::kafkaStorageError, "cannot cache a chunk of {}: {}", entry.key, describe(exception));
  }
}

void ChunkCache::endAhead(Entry& entry) {
  if (!std::exchange(entry.isAhead, false)) return;
  aheadBytes_ -= chargeOfChunk(entry.chunk);
  std::erase(ahead_, &entry);
}

void ChunkCache::evict(Entry& entry) {
  endAhead(entry);
  charge(-static_cast<int64_t>(chargeOfChunk(entry.chunk)));
  removeFile(std::move(entry.path));
  uses_.erase(entry.use);
  entries_.erase(ChunkId(entry.id));
}

void ChunkCache::removeFile(std::string path) {
  tasks_.add(shard_.run(Pool::read, [&files = shard_.files(), path = std::move(path)] {
    if (files.exists(path)) files.remove(path);
  }));
}

void ChunkCache::charge(int64_t bytes) {
  usedBytes_ += static_cast<uint64_t>(bytes);
  store_.metrics().tierCacheBytes.add(bytes);
}

}  // namespace mq::tier
