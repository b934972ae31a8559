#include "tier/chunk_cache.h"

#include <charconv>

#include "base/crc32c.h"
#include "runtime/shortage.h"
#include "storage/checked_bytes.h"

namespace mq::tier {
namespace {

constexpr uint64_t kChunkChargeMin = 16_KiB;
constexpr uint64_t kCacheDiskShare = 10;  // the cache takes at most a tenth of the disk

constexpr Duration kHeldUnread = 2s;
constexpr Duration kHeldBetweenReads = 250ms;
constexpr Duration kHeldWhileRead = 2s;
constexpr Duration kRoomRetry = 50ms;
// After this time without a request, a queued chunk is not downloaded and an unread one no longer counts as read-ahead.
constexpr Duration kChunkAbandoned = 30s;
constexpr Duration kChunkUnusedMax = std::chrono::hours(12);

uint64_t chargeOfChunk(const Chunk& chunk) { return std::max<uint64_t>(chunk.bytes, kChunkChargeMin); }

}  // namespace

ChunkCache::ChunkCache(StoreClient& store, const std::string& dataDirectory, NodeBudgets& budgets)
    : store_(store),
      shard_(store.shard()),
      directory_(dataDirectory + "/tier-cache"),
      budgets_(budgets),
      tasks_(shard_.log(), "tier-cache-failed") {
  budgets_.caches.at(shard_.index()).cache = this;
  tasks_.add(prepare(dataDirectory));
}

ChunkCache::~ChunkCache() noexcept(false) {
  budgets_.caches[shard_.index()].cache = nullptr;
  charge(-static_cast<int64_t>(used_.amount()));
}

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
    return files.space(dataDirectory).total / kCacheDiskShare;
  };
  try {
    diskLimit_ = co_await shard_.run(Pool::read, std::move(job));
  } catch (const kj::Exception& exception) {
    shard_.log().warning("tier-cache-failed", "cannot empty {}: {}", directory_, describe(exception));
  }
  isPrepared_ = true;
  setBudget(budget_);
  // Their records may be deleted by now, and must not stay on the disk just because it has room.
  for (;;) {
    co_await shard_.after(kChunkUnusedMax);
    while (!uses_.empty() && shard_.now() - uses_.front()->lastUse >= kChunkUnusedMax) evict(*uses_.front());
  }
}

void ChunkCache::setBudget(uint64_t bytes) {
  budget_ = bytes;
  if (!isPrepared_) return;
  budgets_.cacheBytes.setLimit(std::min(budget_, diskLimit_));
  budgets_.readAheadBytes.setLimit(budget() / 2);
  while (budgets_.cacheBytes.used() > budget() && uses_.size() > 1) evict(*uses_.front());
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
  noteUse(entry);
  if (now >= entry.checkedUntil) {
    entry.heldUntil = now + kHeldUnread;
    entry.waiters.add(waiter);
    if (!entry.isBeingChecked) tasks_.add(check(entry, std::move(file)));
    return std::nullopt;
  }
  store_.metrics().tierCacheHits.add();
  entry.firstRead = entry.firstRead.value_or(now);
  entry.heldUntil = std::min(now + kHeldBetweenReads, *entry.firstRead + kHeldWhileRead);
  return ChunkFile{std::move(file), entry.index};
}

bool ChunkCache::prefetch(const ObjectEntry& object, const Chunk& chunk) {
  if (entries_.contains({ObjectId(object), chunk.position})) return true;
  const uint64_t bytes = chargeOfChunk(chunk);
  if (!isPrepared_ || !queue_.empty()) return false;
  Loan slot = downloads_.tryBorrow(1);
  if (!slot || bytes > budgets_.readAheadBytes.room() || !makeRoom(bytes, Need::readAhead)) return false;
  Entry& entry = add(object, chunk);
  entry.isAhead = true;
  ahead_.push_back(&entry);
  aheadBytes_.resize(aheadBytes_.amount() + bytes);
  tasks_.add(download(entry, std::move(slot)));
  // The budget is the node's, so it must come back even if this shard has no reader any more.
  tasks_.add(shard_.after(kChunkAbandoned).then([this] {
    while (!ahead_.empty() && shard_.now() - ahead_.front()->requested >= kChunkAbandoned) endAhead(*ahead_.front());
  }));
  return true;
}

void ChunkCache::release(const ObjectEntry& object, const Chunk& chunk) {
  if (Entry* entry = readyEntry(object, chunk)) entry->heldUntil = Instant();
  serveQueue();
}

void ChunkCache::evicted(const ObjectEntry& object, const Chunk& chunk) {
  if (Entry* entry = readyEntry(object, chunk)) entry->checkedUntil = Instant();
}

Co<void> ChunkCache::check(Entry& entry, FileRef file) {
  entry.isBeingChecked = true;
  const ChunkId id = entry.id;
  const std::string path = entry.path;
  auto matches = [file = std::move(file), chunk = entry.chunk] {
    storage::FileWindow window(*file, 64_KiB, chunk.bytes);
    uint32_t crc = 0;
    for (uint64_t at = 0; at < chunk.bytes;) {
      const Bytes piece = window.upTo(at, chunk.bytes - at, window.capacity());
      if (piece.empty()) return false;
      crc = crc32c(piece, crc);
      at += piece.size();
    }
    return crc == chunk.crc;
  };
  const bool isGood = co_await shard_.run(Pool::read, std::move(matches)).catch_([](kj::Exception&&) { return false; });
  const auto found = entries_.find(id);
  if (found == entries_.end() || found->second.path != path) co_return;  // evict() has woken the readers
  Entry& checked = found->second;
  checked.isBeingChecked = false;
  checked.checkedUntil = shard_.now() + storage::CheckedBytes::kBelievedFor;
  if (isGood) co_return checked.waiters.wakeAll();
  shard_.log().warning("tier-cache-failed", "{} is damaged or cannot be read; it is downloaded again", path);
  evict(checked);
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

void ChunkCache::serveQueue(Loan slot) {
  while (isPrepared_ && !queue_.empty()) {
    Entry& entry = *queue_.front();
    if (shard_.now() - entry.requested > kChunkAbandoned) {
      queue_.pop_front();
      entry.waiters.wakeAll();
      entries_.erase(ChunkId(entry.id));
      continue;
    }
    if (!slot) slot = downloads_.tryBorrow(1);
    if (!slot) return awaitSlot();
    if (!makeRoom(chargeOfChunk(entry.chunk), Need::reader)) return retryLater();
    queue_.pop_front();
    tasks_.add(download(entry, std::exchange(slot, {})));
  }
}

// Shards that wait take turns.
void ChunkCache::awaitSlot() {
  if (std::exchange(awaitsSlot_, true)) return;
  tasks_.add(downloads_.borrow(1).then([this](Loan&& slot) {
    awaitsSlot_ = false;
    serveQueue(std::move(slot));
  }));
}

void ChunkCache::retryLater() {
  if (std::exchange(isRetryArmed_, true)) return;
  tasks_.add(shard_.after(kRoomRetry).then([this] {
    isRetryArmed_ = false;
    serveQueue();
  }));
}

void ChunkCache::noteUse(Entry& entry) {
  entry.lastUse = shard_.now();
  uses_.splice(uses_.end(), uses_, entry.use);
  showOldestUse();
}

void ChunkCache::showOldestUse() {
  budgets_.caches[shard_.index()].oldestUse = uses_.empty() ? Instant::max() : uses_.front()->lastUse;
}

void ChunkCache::askOthersForRoom(uint64_t bytes, Instant usedBefore) {
  uint32_t oldest = shard_.index();
  for (uint32_t i = 0; i < budgets_.caches.size(); ++i) {
    const Instant use = budgets_.caches[i].oldestUse;
    if (i == shard_.index() || use >= usedBefore) continue;
    usedBefore = use;
    oldest = i;
  }
  if (oldest == shard_.index()) return;
  shard_.post(oldest, [&other = budgets_.caches[oldest], bytes] {
    if (other.cache != nullptr) other.cache->evictUnheld(bytes);
  });
}

void ChunkCache::evictUnheld(uint64_t bytes) {
  const uint64_t goal = used_.amount() - std::min(used_.amount(), bytes);
  for (auto next = uses_.begin(); next != uses_.end() && used_.amount() > goal;)
    if (Entry& entry = **next++; entry.heldUntil <= shard_.now()) evict(entry);
}

bool ChunkCache::makeRoom(uint64_t bytes, Need need) {
  const auto fits = [&] { return used_.amount() == 0 || bytes <= budgets_.cacheBytes.room(); };
  // Early, so that the room is there when the next chunk needs it.
  if (budgets_.cacheBytes.room() < bytes + budget() / 8)
    askOthersForRoom(2 * bytes, uses_.empty() ? Instant::max() : uses_.front()->lastUse);
  const auto evictUntilItFits = [&](bool alsoAhead) {
    for (auto next = uses_.begin(); next != uses_.end() && !fits();) {
      Entry& entry = **next++;
      if (entry.heldUntil <= shard_.now() && (alsoAhead || !entry.isAhead)) evict(entry);
    }
  };
  evictUntilItFits(false);
  if (need == Need::reader) evictUntilItFits(true);
  if (need == Need::reader && !fits()) askOthersForRoom(bytes, Instant::max());
  return fits();
}

Co<void> ChunkCache::download(Entry& entry, Loan slot) {
  const auto bytes = static_cast<int64_t>(chargeOfChunk(entry.chunk));
  entry.state = State::downloading;
  entry.path = fmt::format("{}/{}-{}.chunk", directory_, shard_.index(), nextFile_++);
  charge(bytes);
  Result<ChunkIndex> index = co_await downloadFile(entry);
  slot = {};
  if (index) {
    store_.metrics().tierChunkDownloads.add();
    entry.state = State::ready;
    entry.index = std::make_shared<const ChunkIndex>(std::move(*index));
    entry.use = uses_.insert(uses_.end(), &entry);
    noteUse(entry);
    entry.heldUntil = shard_.now() + kHeldUnread;
    entry.checkedUntil = shard_.now() + storage::CheckedBytes::kBelievedFor;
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
  aheadBytes_.resize(aheadBytes_.amount() - chargeOfChunk(entry.chunk));
  std::erase(ahead_, &entry);
}

void ChunkCache::evict(Entry& entry) { removeFile(forget(entry)); }

std::string ChunkCache::forget(Entry& entry) {
  entry.waiters.wakeAll();
  endAhead(entry);
  charge(-static_cast<int64_t>(chargeOfChunk(entry.chunk)));
  std::string path = std::move(entry.path);
  uses_.erase(entry.use);
  showOldestUse();
  entries_.erase(ChunkId(entry.id));
  return path;
}

kj::Promise<void> ChunkCache::clear() {
  std::vector<std::string> paths;
  while (!uses_.empty()) paths.push_back(forget(*uses_.front()));
  serveQueue();
  return shard_.run(Pool::read, [&files = shard_.files(), paths = std::move(paths)] {
    for (const std::string& path : paths)
      if (files.exists(path)) files.remove(path);
  });
}

void ChunkCache::removeFile(std::string path) {
  tasks_.add(shard_.run(Pool::read, [&files = shard_.files(), path = std::move(path)] {
    if (files.exists(path)) files.remove(path);
  }));
}

void ChunkCache::charge(int64_t bytes) {
  used_.resize(used_.amount() + static_cast<uint64_t>(bytes));
  store_.metrics().tierCacheBytes.add(bytes);
}

}  // namespace mq::tier
