#include "tier/read_back.h"

#include "tier/in_parallel.h"

namespace mq::tier {
namespace {

constexpr ptrdiff_t kLossSearchObjects = 256;

Co<Result<void>> readBackObject(StoreClient& store, ObjectEntry object) {
  const Result<ObjectMeta> meta = co_await loadMeta(store, object);
  if (!meta) co_return meta.failure();
  if (object.bytes == 0) co_return Result<void>();
  const Result<Buffer> last = co_await store.get(object.logKey(), object.bytes - 1, 1);
  co_return last ? Result<void>() : last.failure();
}

// Downloads the last object of the range, and reads back some before it.
Co<Result<void>> checkEndOf(StoreClient& store, std::string manifest, OffsetRange range) {
  Result<std::vector<ObjectEntry>> objects = co_await loadEntries(store, std::move(manifest), range);
  if (!objects) co_return objects.failure();
  if (objects->empty()) co_return Result<void>();
  objects->erase(objects->begin(), objects->end() - std::min(std::ssize(*objects), kLossSearchObjects));
  if (Result<void> read = co_await readBack(store, *objects); !read) co_return read;
  const Result<ObjectMeta> meta = co_await loadMeta(store, objects->back());
  if (!meta) co_return meta.failure();
  for (const Chunk& chunk : meta->chunks) {
    const Result<Buffer> bytes = co_await loadChunk(store, objects->back().logKey(), chunk);
    if (!bytes) co_return bytes.failure();
  }
  co_return Result<void>();
}

}  // namespace

Co<Result<void>> readBack(StoreClient& store, std::vector<ObjectEntry> objects) {
  auto readOne = [&](size_t i) { return readBackObject(store, objects[i]); };
  co_return co_await inParallel(objects.size(), readOne);
}

Co<Result<bool>> isLostBefore(StoreClient& store, metadata::TierHead head, Offset end) {
  if (end <= head.start || end > head.end) co_return false;
  const OffsetRange range{head.start, end};
  const Result<void> intact = co_await checkEndOf(store, head.manifest, range);
  if (intact.errorCode() == Error::kafkaStorageError) co_return intact.failure();
  co_return !intact;
}

}  // namespace mq::tier
