// The wait until another node has been silent for too long.
#pragma once
#include <algorithm>
#include <functional>

#include "base/saturating.h"
#include "runtime/shard.h"

namespace mq::peer {

// Returns the length of the silence. `heard` returns the time of the node's last message, and is called at least once
// in `interval`.
inline Co<Duration> whenSilent(Shard& shard, Duration timeout, std::function<Instant()> heard,
                               Duration interval = kForever) {
  while (true) {
    const Duration silence = shard.now() - heard();
    if (silence >= timeout * shard.timeoutFactor()) co_return silence;
    co_await shard.after(std::min(silence < timeout ? timeout - silence : timeout / 4, interval));
  }
}

}  // namespace mq::peer
