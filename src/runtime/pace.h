// Pace: cuts a long loop on a shard into short slices, so that producers and consumers are served in between.
//
//   for (...) { work(); if (pace.isDue()) co_await pace.pause(); }
#pragma once
#include "runtime/shard.h"

namespace mq {

class Pace {
 public:
  explicit Pace(Shard& shard) : shard_(shard), sliceBegan_(shard.now()) {}

  bool isDue() const { return shard_.now() - sliceBegan_ >= kSlice; }

  // A timer makes the loop read its sockets. A post to the same shard does not.
  kj::Promise<void> pause() {
    return shard_.after(0ms).then([this] { sliceBegan_ = shard_.now(); });
  }

 private:
  // A produce request needs several turns, and may wait for one slice in each.
  static constexpr Duration kSlice = 200us;

  Shard& shard_;
  Instant sliceBegan_;
};

}  // namespace mq
