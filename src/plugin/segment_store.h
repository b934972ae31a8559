// SegmentStore: objects by key, in a bucket or a directory. A plugin implements it, and so does the simulation.
// Several threads may call one store at once. The caller retries; plugin/call.h has the rules of a call.
//
// A key is a path relative to the store's URL. Its parts consist of letters, digits, '.', '_' and '-', and do not begin
// with '.'. A key never gets two different contents, and is never a folder of other keys. It has at most
// kKeyBytesMax bytes.
#pragma once
#include <functional>
#include <string_view>

#include "base/bytes.h"
#include "plugin/call.h"

namespace mq::plugin {

inline constexpr size_t kKeyBytesMax = 200;

struct ObjectRange : Outcome {
  Buffer bytes;
  uint64_t objectSize = 0;
};

struct ObjectInfo {
  std::string key;
  uint64_t size = 0;
  WallMs modified = kNoTimestamp;
};

class SegmentStore {
 public:
  // Fills `into` with the object's bytes from `offset` on. The store may read any range, also repeatedly. It may call
  // from another thread, but never from two at once. An exception fails the put as `refused`, with its text.
  using Source = std::function<void(uint64_t offset, MutableBytes into)>;
  // Returns false to end the listing early, which is then `ok`. Threads and exceptions: as for Source.
  using Visitor = std::function<bool(const ObjectInfo&)>;

  virtual ~SegmentStore() = default;

  virtual const std::string& url() const = 0;  // for messages: without its secrets
  // `ok` means that the whole object is durable. After a failure, the whole object may exist or appear later.
  virtual Outcome put(const Call& call, std::string_view key, uint64_t size, const Source& source) = 0;
  // `ok` means exactly `length` bytes, or fewer only because the object ends earlier. `length` is at least 1, and that
  // much memory is allocated.
  virtual ObjectRange get(const Call& call, std::string_view key, uint64_t offset, size_t length) = 0;
  // `ok` also for a key that does not exist.
  virtual Outcome remove(const Call& call, std::string_view key) = 0;
  // Visits every key that begins with `prefix`, in any order.
  virtual Outcome list(const Call& call, std::string_view prefix, const Visitor& visit) = 0;
};

Outcome putBytes(SegmentStore& store, const Call& call, std::string_view key, Bytes bytes);
// Reads an object of unknown size, with one request up to 256 KiB and two beyond. One above `maxBytes` is `refused`.
ObjectRange getWhole(SegmentStore& store, const Call& call, std::string_view key, uint64_t maxBytes);

}  // namespace mq::plugin
