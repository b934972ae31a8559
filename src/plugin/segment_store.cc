#include "plugin/segment_store.h"

#include <algorithm>

#include <fmt/format.h>

namespace mq::plugin {

Outcome putBytes(SegmentStore& store, const Call& call, std::string_view key, Bytes bytes) {
  return store.put(call, key, bytes.size(), [bytes](uint64_t offset, MutableBytes into) {
    std::ranges::copy(bytes.subspan(offset, into.size()), into.begin());
  });
}

ObjectRange getWhole(SegmentStore& store, const Call& call, std::string_view key, uint64_t maxBytes) {
  ObjectRange whole = store.get(call, key, 0, 256_KiB);
  if (!whole.ok()) return whole;
  if (whole.objectSize > maxBytes) {
    return {{Status::refused, fmt::format("the object has {} bytes; the limit is {}", whole.objectSize, maxBytes)}};
  }
  if (whole.bytes.size() == whole.objectSize) return whole;

  ObjectRange rest = store.get(call, key, whole.bytes.size(), whole.objectSize - whole.bytes.size());
  if (!rest.ok()) return rest;
  if (rest.objectSize != whole.objectSize) return {{Status::tryAgain, "the object changed while it was being read"}};
  whole.bytes.insert(whole.bytes.end(), rest.bytes.begin(), rest.bytes.end());
  return whole;
}

}  // namespace mq::plugin
