// A run in which a cluster with the default timeouts meets one trouble at a time, and must stay available.
//
//   quorum-kept     metadata can be changed after any join or leave, whichever node is down
//   vote-returns    a voter with a new disk votes again; one that has left does not
//   writes-resume   within 45 s of a hung or full disk or a stuck shard
//   no-stale-view   the stalled broker does not go on naming itself as a leader
//   livez           fails for a stuck shard, and not for a disk
//   no-flapping     no leader changes when all disks hang together
//   one-process     a broker that wakes up after a copy has taken its place ends
//   clean-stop      a stop at any moment of the start succeeds
//   green-survives  if health is green, writes succeed, also after one more node has been killed
//   green-again     health is green once the trouble is over
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runAvailability(const RunOptions& options);

}  // namespace mq::sim
