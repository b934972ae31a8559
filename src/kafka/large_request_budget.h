// LargeRequestBudget: the node's memory for requests that are too large for their shard's BufferPool.
//
// The request memory is divided among the shards, so with many shards a share is far below socket.request.max.bytes.
// Such requests borrow from this one budget, in the order of arrival. The node's memory is then bounded whatever the
// number of shards. The state belongs to shard 0; borrow() may be called on any shard.
#pragma once
#include <deque>

#include "kafka/buffer_pool.h"
#include "runtime/shard.h"

namespace mq::kafka {

class LargeRequestBudget {
 public:
  explicit LargeRequestBudget(size_t bytesMax) : bytesMax_(bytesMax) {}
  KJ_DISALLOW_COPY(LargeRequestBudget);

  // Resolves with a loan, to be destroyed on `here`. A loan above the budget is granted when no other is open.
  // The promise may be dropped at any time.
  kj::Promise<kj::Own<MemoryLoan>> borrow(Shard& here, size_t bytes);

 private:
  class Loan;
  struct Waiter {
    size_t bytes;
    kj::Own<kj::PromiseFulfiller<void>> granted;
  };

  kj::Promise<void> take(size_t bytes);
  void serveWaiters();

  const size_t bytesMax_;
  size_t lent_ = 0;
  std::deque<Waiter> waiters_;
};

}  // namespace mq::kafka
