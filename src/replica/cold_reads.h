// ColdReads: loads into the page cache what the consumers of one partition have asked for.
//
// A load outlives the fetch that started it. So no fetch has to wait for it, and a slow disk gets one job for a fetch
// offset however often the consumer asks.
#pragma once
#include <functional>
#include <list>
#include <optional>

#include "base/types.h"
#include "runtime/shard.h"
#include "storage/cold_range.h"

namespace mq::replica {

class ColdReads {
 public:
  ColdReads(Shard& shard, std::function<void()> onLoaded) : shard_(shard), onLoaded_(std::move(onLoaded)) {}

  // `wanted`, or Disk::await where loads have failed or have not helped.
  storage::Disk diskFor(Offset from, storage::Disk wanted);
  // The bytes that are being loaded for the offset. 0: it was cold a moment ago. nullopt: only a read can tell.
  std::optional<uint64_t> loading(Offset from, bool mayLoad) const;
  // Begins a load unless too many run; onLoaded follows in either case. Returns the bytes, as loading() does.
  uint64_t start(Offset from, storage::ColdRange range, uint64_t bytesMax);
  void noteCold(Offset from);  // for a reader that may not begin a load
  void finish(Offset from);    // a read has needed no further load

 private:
  struct Read {
    Offset from;
    int loads = 0;
    bool isLoading = false;
    bool isCold = false;
    uint64_t bytes = 0;
    Instant loadedAt = {};
    kj::Promise<void> load = nullptr;
  };

  Read& readAt(Offset from);

  Shard& shard_;
  const std::function<void()> onLoaded_;
  std::list<Read> reads_;
};

}  // namespace mq::replica
