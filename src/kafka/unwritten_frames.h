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
  UnwrittenFrames(Shard& shard, const Budget& memory) : shard_(shard), memory_(memory) {}

  bool isAhead(size_t nextFrameBytes) const {
    return count_ > 0 || (wasSlow_.value_or(true) && nextFrameBytes > kSmallFrameBytes);
  }
  // The disk of a new connection is not known. It goes on without a loan, but not into the last quarter of the memory.
  bool needsLoan() const { return count_ > 0 || wasSlow_.has_value() || memory_.room() < memory_.limit() / 4; }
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
  const Budget& memory_;
  size_t count_ = 0, awaitedBytes_ = 0;
  std::optional<bool> wasSlow_;  // the last frame
  kj::Own<kj::PromiseFulfiller<void>> waiting_;
};

}  // namespace mq::kafka
