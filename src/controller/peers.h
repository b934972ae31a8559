// Peers: how the controller of this node reaches the other nodes. On shard 0; made by broker/ out of peer/.
#pragma once
#include <vector>

#include "controller/requests.h"
#include "elections/hand_overs.h"
#include "quorum/peers.h"

namespace mq::controller {

class Peers : public quorum::Peers {
 public:
  // notController: it does not lead, or was not reached, so nothing was done; requestTimedOut: it may have been done.
  virtual kj::Promise<Result<Answered>> ask(NodeId node, const Request& request, Duration limit,
                                            SignedTicket ticket) = 0;
  // The leader may be this node. It returns those that are ready. One whose process has ended cannot prepare
  // anything, and counts as ready.
  virtual kj::Promise<std::vector<elections::HandOver>> prepareHandOvers(NodeId,
                                                                         const std::vector<elections::HandOver>& all) {
    return all;
  }
  // The broker may be this node. It fails within seconds if the broker is silent.
  virtual kj::Promise<Result<balance::SpaceReport>> measure(NodeId) {
    return Result<balance::SpaceReport>(Error::brokerNotAvailable);
  }
  // A response in the form in which it travels between nodes. Both may throw kj::Exception.
  virtual Buffer encode(const Result<Answered>& answer) const = 0;
  virtual Result<Answered> decode(Bytes answer) const = 0;
};

}  // namespace mq::controller
