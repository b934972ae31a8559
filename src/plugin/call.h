// What all calls into a plugin share: a time limit, cancellation and four results.
//
// A call blocks, so it runs in a pool job or in a command, never on an event loop. It always returns: at once when it
// is cancelled or the node stops, and shortly after its timeout even if the plugin hangs. It does not throw. After it
// has returned, the plugin can no longer reach its arguments or callbacks.
#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "base/types.h"

namespace mq::plugin {

enum class Status {
  ok,
  notFound,  // the key or the user does not exist
  tryAgain,  // a temporary failure, a timeout, a cancelled call or a hung plugin
  refused,   // a failure that lasts until a person changes something
};

struct [[nodiscard]] Outcome {
  Status status = Status::ok;
  std::string message;  // one line for the operator; a loaded plugin never leaves it empty on failure

  bool ok() const { return status == Status::ok; }
};

using CancelFlag = std::shared_ptr<std::atomic<bool>>;

struct Call {
  Duration timeout = 30s;  // counts from the start of the call, and for a store from the call's latest progress
  CancelFlag cancel;       // may be null; any thread may set it

  bool cancelled() const { return cancel && cancel->load(); }
};

}  // namespace mq::plugin
