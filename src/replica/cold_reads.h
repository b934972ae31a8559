// ColdReads: loads into the page cache what the consumers of one partition have asked for.
//
// A load outlives the fetch that started it. So no fetch has to wait for it, and a slow disk gets one job for a fetch
// offset however often the consumer asks.
#pragma once
#include <functional>
#include <list>

#include "base/types.h"
#include "runtime/shard.h"
#include "storage/cold_range.h"

namespace mq::replica {

class ColdReads {
 public:
  ColdReads(Shard& shard, std::function<void()> onLoaded) : shard_(shard), onLoaded_(std::move(onLoaded)) {}

  // `wanted`, or Disk::await where loads have failed or have not helped.
  storage::Disk diskFor(Offset from, storage::Disk wanted);
  // False: that offset, or too many others, are being loaded. onLoaded follows in either case.
  bool start(Offset from, storage::ColdRange range);
  void finish(Offset from);  // a read has needed no further load

 private:
  struct Read {
    Offset from;
    int loads = 0;
    bool isLoading = false;
    Instant loadedAt = {};
    kj::Promise<void> load = nullptr;
  };

  Shard& shard_;
  const std::function<void()> onLoaded_;
  std::list<Read> reads_;
};

}  // namespace mq::replica
