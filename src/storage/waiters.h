// Waiters: a condition variable for one shard. A waiter tests its condition in a loop, and whoever changes what it
// tests calls notify(). The waits reject if this object is destroyed first.
#pragma once
#include <utility>
#include <vector>

#include <kj/async.h>

namespace mq::storage {

class Waiters {
 public:
  kj::Promise<void> wait() {
    while (!waiters_.empty() && !waiters_.back()->isWaiting()) waiters_.pop_back();
    auto waiter = kj::newPromiseAndFulfiller<void>();
    waiters_.push_back(kj::mv(waiter.fulfiller));
    return kj::mv(waiter.promise);
  }
  void notify() {
    if (waiters_.empty()) return;
    for (auto& waiter : std::exchange(waiters_, {})) waiter->fulfill();
  }

 private:
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiters_;
};

}  // namespace mq::storage
