// The wait until another node has been silent for too long.
#pragma once
#include <functional>

#include "runtime/shard.h"

namespace mq::peer {

// Returns the length of the silence. `heard` returns the time of the node's last message.
inline Co<Duration> whenSilent(Shard& shard, Duration timeout, std::function<Instant()> heard) {
  while (true) {
    const Duration silence = shard.now() - heard();
    if (silence >= timeout * shard.timeoutFactor()) co_return silence;
    co_await shard.after(silence < timeout ? timeout - silence : timeout / 4);
  }
}

}  // namespace mq::peer
