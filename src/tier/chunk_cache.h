// ChunkCache: the chunks that one shard has downloaded, as files in the data directory. See download.h.
//
//   queued -> downloading -> ready -> evicted          a failed download is remembered for a moment, then forgotten
//
// Room is reserved before a download, so the files never exceed the budget, except that one chunk always fits. Chunks
// that readers wait for get room in the order of their requests. A ready chunk is held for a short time, until its
// reader has reached its end; so with more readers than room, they take turns and each download is used.
// Read-ahead uses only room that no reader waits for, and at most half of the budget.
//
// The cache is empty after a start. It keeps no file open.
#pragma once
#include <deque>

#include "tier/chunk_file.h"
#include "tier/meta_cache.h"

namespace mq::tier {

class ChunkCache {
 public:
  ChunkCache(StoreClient& store, const std::string& dataDirectory, uint64_t budgetBytes);
  ~ChunkCache() noexcept(false);
  KJ_DISALLOW_COPY(ChunkCache);

  void setBudget(uint64_t bytes);  // of this shard

  Result<std::optional<ChunkFile>> find(const ObjectEntry& object, const Chunk& chunk, const WaiterRef& waiter);
  // Starts a download if the chunk is missing. False: there is no spare room.
  bool prefetch(const ObjectEntry& object, const Chunk& chunk);
  void release(const ObjectEntry& object, const Chunk& chunk);  // a reader has reached its end
  void discard(const ObjectEntry& object, const Chunk& chunk);  // its file is unusable

 private:
  using ChunkId = std::pair<ObjectId, uint64_t>;  // with the position
  enum class State : uint8_t { queued, downloading, ready, failed };
  struct Entry {
    ChunkId id;
    std::string key;
    Chunk chunk;
    State state = State::queued;
    Instant requested;
    Waiters waiters;
    std::optional<Failure> failure;
    bool isAhead = false;  // read-ahead has asked for it, and no reader has yet

    // Set when it is ready:
    std::string path;
    std::shared_ptr<const ChunkIndex> index;
    std::list<Entry*>::iterator use;
    Instant heldUntil;
    std::optional<Instant> firstRead;
  };
  enum class Need : uint8_t { reader, readAhead };

  Co<void> prepare(std::string dataDirectory);
  Entry* readyEntry(const ObjectEntry& object, const Chunk& chunk);
  Entry& add(const ObjectEntry& object, const Chunk& chunk);
  uint64_t budget() const { return std::min(budget_, diskLimit_); }
  void serveQueue();
  bool makeRoom(uint64_t bytes, Need need);
  Co<void> download(Entry& entry);
  Co<Result<ChunkIndex>> downloadFile(const Entry& entry);
  void endAhead(Entry& entry);
  void evict(Entry& entry);
  void removeFile(std::string path);
  void charge(int64_t bytes);

  StoreClient& store_;
  Shard& shard_;
  const std::string directory_;
  uint64_t budget_;
  uint64_t diskLimit_ = UINT64_MAX;
  bool isPrepared_ = false;

  std::map<ChunkId, Entry> entries_;
  std::deque<Entry*> queue_;
  std::list<Entry*> uses_;     // the ready ones, least recently used first
  std::vector<Entry*> ahead_;  // those with isAhead, oldest first
  uint64_t usedBytes_ = 0;     // of the downloading and the ready ones
  uint64_t aheadBytes_ = 0;
  size_t downloads_ = 0;
  uint64_t nextFile_ = 0;
  bool isRetryArmed_ = false;
  Tasks tasks_;
};

}  // namespace mq::tier
