// MetaCache: the .meta objects that one shard has used most recently, in memory. See download.h.
#pragma once
#include <list>
#include <map>
#include <optional>

#include "runtime/tasks.h"
#include "tier/download.h"
#include "tier/objects.h"

namespace mq::tier {

struct ObjectId {
  Folder folder;
  Attempt attempt;
  Offset base;

  explicit ObjectId(const ObjectEntry& object)
      : folder(object.folder), attempt(object.attempt), base(object.offsets.first) {}
  friend auto operator<=>(const ObjectId&, const ObjectId&) = default;
};

using MetaRef = std::shared_ptr<const ObjectMeta>;

class MetaCache {
 public:
  explicit MetaCache(StoreClient& store) : store_(store), tasks_(store.shard().log(), "tier-read-failed") {}

  Result<MetaRef> find(const ObjectEntry& object, const WaiterRef& waiter);

 private:
  static constexpr size_t kBytesMax = 4_MiB;
  // Entries that stay whatever their size is, so that a reader's read-ahead cannot evict the entry that it is reading.
  static constexpr size_t kEntriesMin = 128;

  struct Entry {
    Result<MetaRef> meta;  // null while it downloads
    Waiters waiters;
    std::list<ObjectId>::iterator use;  // valid if `meta` is set
  };

  Co<void> download(ObjectEntry object);

  StoreClient& store_;
  std::map<ObjectId, Entry> entries_;
  std::list<ObjectId> uses_;  // least recent first
  size_t bytes_ = 0;
  Tasks tasks_;
};

}  // namespace mq::tier
