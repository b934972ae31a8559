// What bounds the answering side of every connection.
#pragma once
#include "base/types.h"
#include "peer/identity.h"

namespace mq::peer {

// Above every value of socket.request.max.bytes and max.message.bytes (2 GiB - 1), with room for the rest of a message.
// Cap'n Proto applies a connection's limit to what it sends too.
inline constexpr size_t kMessageBytesMax = 2304_MiB;

struct ServerOptions {
  Duration greetingTimeout = 3s;
  Duration idleTimeout = 15s;     // nothing heard, not even a ping: the caller counts as gone
  size_t connectionsMax = 65536;  // each shard of each follower may connect; descriptors are the tighter bound
  size_t messageBytesMax = kMessageBytesMax;
  size_t unansweredBytesMax = 32_MiB;  // of one connection: beyond, no more is read
};

}  // namespace mq::peer
