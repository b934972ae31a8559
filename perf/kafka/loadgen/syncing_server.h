// The least work that a broker must do to sync before it acknowledges.
#pragma once
#include <functional>
#include <string>

#include "base/bytes.h"

namespace mq::loadgen {

// Appends the response to a request, with its size. False closes the connection.
using Responder = std::function<bool(Bytes request, Buffer& responses)>;

// Serves all connections on one thread. It gathers their requests, writes them to a new file at `path` with one direct,
// synced write, and then sends their responses. As in mq's journal, one write is in flight.
[[noreturn]] void serveWithSyncs(int listener, const std::string& path, Responder respond);

}  // namespace mq::loadgen
