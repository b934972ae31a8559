// UnwrittenFrames: the Produce frames of one connection that still hold request memory. A connection that is ahead of
// its disk reads its next frame only with a loan from the node's backlog (buffer_pool.h), so that a slow disk leaves
// memory to the producers of other disks.
#pragma once
#include <kj/refcount.h>

#include "runtime/budget.h"
#include "runtime/shard.h"

namespace mq::kafka {

class UnwrittenFrames : public kj::Refcounted {
 public:
  explicit UnwrittenFrames(Shard& shard) : shard_(shard) {}

  bool isAhead(size_t nextFrameBytes) const { return count_ > 0 || (wasSlow_ && nextFrameBytes > kSmallFrameBytes); }
  kj::Promise<void> whenNoLongerAhead(size_t nextFrameBytes) {
    auto wait = kj::newPromiseAndFulfiller<void>();
    waiting_ = kj::mv(wait.fulfiller);
    awaitedBytes_ = nextFrameBytes;
    return kj::mv(wait.promise);
  }

  // The frame keeps the result.
  kj::Own<void> add(Loan backlog) {
    ++count_;
    return kj::heap(kj::defer([self = kj::addRef(*this), backlog = kj::mv(backlog), began = shard_.now()]() mutable {
      --self->count_;
      self->wasSlow_ = self->shard_.now() - began > kSlowFrom;
      if (self->waiting_ && !self->isAhead(self->awaitedBytes_)) self->waiting_->fulfill();
    }));
  }

 private:
  static constexpr Duration kSlowFrom = 500ms;
  static constexpr size_t kSmallFrameBytes = 32_KiB;

  Shard& shard_;
  size_t count_ = 0, awaitedBytes_ = 0;
  bool wasSlow_ = false;  // the last frame
  kj::Own<kj::PromiseFulfiller<void>> waiting_;
};

}  // namespace mq::kafka
