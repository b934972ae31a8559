// Slots: a limit on how many jobs of one shard run at a time. Waiting jobs get their turn in order.
#pragma once
#include <deque>

#include <kj/async.h>

namespace mq {

class Slots {
 public:
  class Slot {
   public:
    explicit Slot(Slots& home) : home_(home) {}
    ~Slot() noexcept(false) { home_.release(); }
    KJ_DISALLOW_COPY(Slot);

   private:
    Slots& home_;
  };

  explicit Slots(size_t count) : free_(count) {}

  // The slot is free again when the result is dropped, which must happen before this object is destroyed.
  kj::Promise<kj::Own<Slot>> take() {
    if (free_ > 0) {
      --free_;
      return kj::heap<Slot>(*this);
    }
    auto waiter = kj::newPromiseAndFulfiller<kj::Own<Slot>>();
    waiting_.push_back(kj::mv(waiter.fulfiller));
    return kj::mv(waiter.promise);
  }

 private:
  void release() {
    while (!waiting_.empty()) {
      auto waiter = kj::mv(waiting_.front());
      waiting_.pop_front();
      if (waiter->isWaiting()) return waiter->fulfill(kj::heap<Slot>(*this));
    }
    ++free_;
  }

  size_t free_;
  std::deque<kj::Own<kj::PromiseFulfiller<kj::Own<Slot>>>> waiting_;
};

}  // namespace mq
