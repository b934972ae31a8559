// CommitWaits: the callers that wait for a partition's high watermark, and for how long it has kept them waiting.
#pragma once
#include <deque>
#include <optional>

#include <kj/async.h>

#include "base/types.h"

namespace mq::replica {

// The wait of a produced batch. Its append owns it.
struct AppendTiming {
  Instant written;
  std::optional<Instant> durable = std::nullopt;  // on this node
  NodeId lastFollower = kNoNode;                  // whose report ended the wait
};

class CommitWaits {
 public:
  // `timing` may be null. It is filled in only while the promise is awaited.
  kj::Promise<void> add(Offset end, bool isDurable, AppendTiming* timing, Instant now);
  void durable(Offset end, Instant now);  // on this node
  void committed(Offset highWatermark, NodeId reporter, Instant now);
  void endAll();  // each caller finds out why

  bool isWaiting() const { return since_.has_value(); }
  Duration stalledFor(Instant now) const;  // zero if no caller waits

 private:
  struct Waiting {
    Offset end;
    mutable kj::Own<kj::PromiseFulfiller<void>> passed;
    AppendTiming* timing;
    bool isDurable;
  };

  std::deque<Waiting> waiting_;   // by end, ascending
  std::optional<Instant> since_;  // callers have waited since then, and the high watermark has not moved
  Instant lastAdded_;
};

}  // namespace mq::replica
