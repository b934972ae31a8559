#include "tier/meta_cache.h"

namespace mq::tier {
namespace {

size_t memoryOfMeta(const ObjectMeta& meta) {
  constexpr size_t kEntryOverhead = 512;
  return kEntryOverhead + std::span(meta.chunks).size_bytes() + std::span(meta.aborted).size_bytes();
}

}  // namespace

Result<MetaRef> MetaCache::find(const ObjectEntry& object, const WaiterRef& waiter) {
  const auto [at, isNew] = entries_.try_emplace(ObjectId(object));
  Entry& entry = at->second;
  if (isNew) tasks_.add(download(object));
  if (!entry.meta) return entry.meta;
  if (*entry.meta) {
    uses_.splice(uses_.end(), uses_, entry.use);
  } else {
    entry.waiters.add(waiter);
  }
  return entry.meta;
}

Co<void> MetaCache::download(ObjectEntry object) {
  Result<ObjectMeta> loaded = co_await loadMeta(store_, object);
  const ObjectId id(object);
  Entry& entry = entries_.at(id);
  if (!loaded) {
    entry.meta = loaded.failure();
    entry.waiters.wakeAll();
    co_await store_.shard().after(kFailureRemembered);
    entries_.erase(id);
    co_return;
  }
  bytes_ += memoryOfMeta(*loaded);
  entry.meta = std::make_shared<const ObjectMeta>(std::move(*loaded));
  entry.use = uses_.insert(uses_.end(), id);
  entry.waiters.wakeAll();
  while (bytes_ > kBytesMax && uses_.size() > kEntriesMin) {
    bytes_ -= memoryOfMeta(**entries_.at(uses_.front()).meta);
    entries_.erase(uses_.front());
    uses_.pop_front();
  }
}

}  // namespace mq::tier
