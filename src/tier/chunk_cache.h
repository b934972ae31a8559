// ChunkCache: the chunks that one shard has downloaded, as files in the data directory. See download.h.
//
//   queued -> downloading -> ready -> evicted          a failed download is remembered for a moment, then forgotten
//
// Room is reserved before a download, so the files never exceed the budget, except that one chunk of each shard always
// fits. Chunks that readers wait for get room in the order of their requests. A ready chunk is held for a short time,
// until its reader has reached its end; so with more readers than room, they take turns and each download is used.
// Read-ahead uses only room that no reader waits for, and at most half of the budget.
//
// The budget is the node's. A shard drops only its own chunks, so near the limit it asks the shard with the least
// recently used ones to do that.
//
// A file is compared with its chunk's checksum before it is read after a minute, or after it was found evicted.
//
// The cache is empty after a start, and drops a chunk within a day of its last use. It keeps no file open.
//
// All consumers share the chunks. The cache reads ahead of a consumer that reads in order. The memory for downloads and
// indexes is limited, however many consumers read.
#pragma once
#include <deque>

#include "tier/chunk_file.h"
#include "tier/meta_cache.h"
#include "tier/node_budgets.h"

namespace mq::tier {

class ChunkCache {
 public:
  ChunkCache(StoreClient& store, const std::string& dataDirectory, NodeBudgets& budgets);
  ~ChunkCache() noexcept(false);
  KJ_DISALLOW_COPY(ChunkCache);

  void setBudget(uint64_t bytes);  // of the node

  Result<std::optional<ChunkFile>> find(const ObjectEntry& object, const Chunk& chunk, const WaiterRef& waiter);
  // Starts a download if the chunk is missing. False: there is no spare room.
  bool prefetch(const ObjectEntry& object, const Chunk& chunk);
  void release(const ObjectEntry& object, const Chunk& chunk);  // a reader has reached its end
  void evicted(const ObjectEntry& object, const Chunk& chunk);  // from the page cache
  void discard(const ObjectEntry& object, const Chunk& chunk);  // its file is unusable
  kj::Promise<void> clear();                                    // resolves when the files of all ready chunks are gone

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
    Instant lastUse, heldUntil;
    std::optional<Instant> firstRead;
    Instant checkedUntil;
    bool isBeingChecked = false;
  };
  enum class Need : uint8_t { reader, readAhead };

  Co<void> prepare(std::string dataDirectory);
  Entry* readyEntry(const ObjectEntry& object, const Chunk& chunk);
  Entry& add(const ObjectEntry& object, const Chunk& chunk);
  uint64_t budget() const { return budgets_.cacheBytes.limit(); }
  void noteUse(Entry& entry);
  void showOldestUse();
  void askOthersForRoom(uint64_t bytes, Instant usedBefore);
  void evictUnheld(uint64_t bytes);
  void retryLater();
  void serveQueue(Loan slot = {});
  void awaitSlot();
  bool makeRoom(uint64_t bytes, Need need);
  Co<void> download(Entry& entry, Loan slot);
  Co<Result<ChunkIndex>> downloadFile(const Entry& entry);
  Co<void> check(Entry& entry, FileRef file);
  void endAhead(Entry& entry);
  void evict(Entry& entry);
  std::string forget(Entry& entry);  // returns the path of its file
  void removeFile(std::string path);
  void charge(int64_t bytes);

  StoreClient& store_;
  Shard& shard_;
  const std::string directory_;
  NodeBudgets& budgets_;
  Account bytes_{budgets_.cacheBytes, &shard_}, downloads_{budgets_.downloads, &shard_};
  uint64_t budget_ = 0;
  uint64_t diskLimit_ = UINT64_MAX;
  bool isPrepared_ = false;

  std::map<ChunkId, Entry> entries_;
  std::deque<Entry*> queue_;
  std::list<Entry*> uses_;          // the ready ones, least recently used first
  std::vector<Entry*> ahead_;       // those with isAhead, oldest first
  Loan used_ = bytes_.overdraw(0);  // of the downloading and the ready ones
  Account readAhead_{budgets_.readAheadBytes, &shard_};
  Loan aheadBytes_ = readAhead_.overdraw(0);
  bool awaitsSlot_ = false;
  uint64_t nextFile_ = 0;
  bool isRetryArmed_ = false;
  Tasks tasks_;
};

}  // namespace mq::tier
