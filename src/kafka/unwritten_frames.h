// UnwrittenFrames: the Produce frames of one connection that still hold request memory. A connection that is ahead of
// its disk reads its next frame only with a loan from the node's backlog (buffer_pool.h), so that a slow disk leaves
// memory to the producers of other disks.
#pragma once
#include <kj/refcount.h>

#include "kafka/buffer_pool.h"
#include "runtime/coro.h"
#include "runtime/shard.h"

namespace mq::kafka {

class UnwrittenFrames : public kj::Refcounted {
 public:
  static constexpr size_t kSmallFrameBytes = 32_KiB;

  // `disk` is Session::disk. Only the connection's own calls read it, so frames may outlive it.
  UnwrittenFrames(Shard& shard, const BufferPool& pool, const std::optional<DiskIndex>& disk)
      : shard_(shard), pool_(pool), disk_(disk) {}

  bool isAhead(size_t nextFrameBytes) const {
    return count_ > 0 || (nextFrameBytes > kSmallFrameBytes && (!disk_ || pool_.isBehind(*disk_)));
  }
  // The disk of a new connection is not known. It goes on without a loan, but not into the last quarter of the memory.
  bool needsLoan() const { return count_ > 0 || disk_ || pool_.dataBudget().room() < pool_.dataBudget().limit() / 4; }
  Co<void> whenNoLongerAhead(size_t nextFrameBytes) {
    constexpr Duration kCheckEvery = 100ms;
    if (count_ > 0) {
      auto wait = kj::newPromiseAndFulfiller<void>();
      waiting_ = kj::mv(wait.fulfiller);
      co_await wait.promise;
    }
    while (isAhead(nextFrameBytes)) co_await shard_.after(kCheckEvery);
  }

  // The frame keeps the result.
  kj::Own<void> add(Loan backlog) {
    ++count_;
    return kj::heap(kj::defer([self = kj::addRef(*this), backlog = kj::mv(backlog)]() mutable {
      if (--self->count_ == 0 && self->waiting_) self->waiting_->fulfill();
    }));
  }

 private:
  Shard& shard_;
  const BufferPool& pool_;
  const std::optional<DiskIndex>& disk_;
  size_t count_ = 0;
  kj::Own<kj::PromiseFulfiller<void>> waiting_;
};

}  // namespace mq::kafka
