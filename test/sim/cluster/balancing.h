// A run in which the controller repairs and balances by itself, with a short delay. The disks are unequal, and a rack
// may have a single broker. Brokers die, flap, fill up, lose their links to the others and return from a snapshot; a
// topic runs away; the controller fails over; an operator drains, moves, cancels and switches the mode off.
//
//   not-early         a repair begins only after its broker has been down for the delay, unless it brings back a rack
//   outage-waits      while a third of the brokers are down, only partitions below min.insync.replicas are repaired
//   sound-move        a move has a leader, the mode's consent, and a running target that is not drained or cut off
//   racks-kept        only a repair loses a rack, or the relief of a replica that is out of sync
//   foreign-untouched the controller changes no operator's move
//   survivor-not-full no move fills a broker beyond the high mark
//   not-spread        no broker is full that would have room without the moves, unless one of them was a repair
//   writes-go-on      between faults, a partition whose brokers have room takes writes; so does one of three replicas
//                     whose leader was cut off
//   repaired          the replicas of a dead or flapping broker are replaced, and a full one is relieved
//   at-rest           after the faults every replica is in sync, and nothing moves, even with writes under retention
//   healthy           then every partition has its racks, and quarantine/ has no copy whose records the leader has
//   last-copy-kept    no acknowledged record that all replicas lack is deleted from quarantine/
//   records-kept      every acknowledged record can be read; after a snapshot's return, it may be in quarantine/
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runBalancing(const RunOptions& options);

}  // namespace mq::sim
