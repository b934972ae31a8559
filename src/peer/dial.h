// Connects to another node by name and greets it.
//
// The look-up takes as long as the name server needs. Then each address gets its own deadline for connecting and
// greeting, so a slow name server or a dead first address delays the connection and never prevents it.
//
// Name servers keep the old address of a node that has moved. So the host from which the node has greeted this one is
// tried too. Its greeting and its certificate are checked against the name as always.
#pragma once
#include "peer/identity.h"
#include "runtime/shard.h"

namespace mq::peer {

struct Dial {
  Address address;
  Greeting hello;     // its identity is replaced by the caller's, as it is after the look-up
  Address preferred;  // tried first, if the name still has this address
  Duration limit{0};  // of each address
};

struct Dialed {
  kj::Own<Stream> stream;
  Greeting welcome;
  Address address;  // the one that worked
};

// Rejects with a node's reason to refuse, if there is one, or else with the failure of the first address. `self`
// outlives the promise.
Co<Dialed> dial(Shard& shard, const Identity& self, Dial request);

}  // namespace mq::peer
