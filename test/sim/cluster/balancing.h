// A run in which the controller repairs and balances by itself, with a short delay. Brokers die, flap, return with an
// empty disk and fill up; the controller fails over; an operator drains, moves, cancels and switches the mode off.
//
//   not-early         a repair begins only after its broker has been down for the delay
//   outage-waits      while a third of the brokers are down, only partitions below min.insync.replicas are repaired
//   sound-move        a move has a leader, a running target that is not drained, and the mode's consent
//   racks-kept        only a repair loses a rack
//   foreign-untouched the controller changes no operator's move
//   survivor-not-full no move fills a broker beyond the high mark
//   repaired          the replicas of a dead or flapping broker are replaced, and a full one is relieved
//   at-rest           after the faults every replica is in sync, and nothing moves any more
//   records-kept      every acknowledged record can be read
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runBalancing(const RunOptions& options);

}  // namespace mq::sim
