// What the reader's caches share. A look-up never waits: if the value is missing, the cache starts its download,
// remembers the caller as a Waiter and returns null. The caller repeats the look-up when it is woken.
#pragma once
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/types.h"

namespace mq::tier {

// Look-ups get the failure of a download for this long. The first one after that starts a new download.
inline constexpr Duration kFailureRemembered = 1s;

class Waiter {
 public:
  virtual ~Waiter() = default;
  virtual void wake() = 0;  // must not call into the cache
};
using WaiterRef = std::shared_ptr<Waiter>;

class Waiters {
 public:
  void add(const WaiterRef& waiter) {
    const auto isSame = [&](const std::weak_ptr<Waiter>& known) { return known.lock() == waiter; };
    if (std::ranges::none_of(list_, isSame)) list_.push_back(waiter);
  }
  void wakeAll() {
    for (const std::weak_ptr<Waiter>& each : std::exchange(list_, {})) {
      if (const WaiterRef waiter = each.lock()) waiter->wake();
    }
  }

 private:
  std::vector<std::weak_ptr<Waiter>> list_;
};

}  // namespace mq::tier
