// Keeps a node from naming a partition leader that another node has already replaced.
//
// librdkafka 2.0 ignores leader epochs in Metadata. If it hears of the new leader from one broker and of the dead one
// from another a moment later, it stays with the dead one. So a Metadata response waits while this node has lost its
// connection to a broker that is not fenced yet, or has log entries that it has not applied. Both waits are short.
#pragma once
#include "controller/peers.h"
#include "metadata/image.h"

namespace mq::controller {

class StaleLeaders {
 public:
  // `awaited`: the last index of the metadata log when the request arrived.
  bool arePossible(const metadata::Image& image, const Peers& peers, int64_t awaited, Instant arrived, Instant now);

 private:
  int64_t givenUpAt_ = 0;  // entries up to here were not committed in time, and delay no further request
};

}  // namespace mq::controller
