// A run whose operator deletes records of a live topic by trims and by its retention, restores and erases them.
// Meanwhile brokers crash, lose the controller, take over uncleanly, get the replica, or run short of space.
//
//   hidden-unread     no replica in sync serves a record below the acknowledged start, and no search by time finds one
//   start-kept        only a deletion or a restore moves the start, so no record that was written after a trim is
//   hidden restore-complete  every kept record returns at its offset, without the aborted ones loss-named        a
//   restore that lacks records is refused erased-gone       nothing returns that was erased, expired or evicted, and
//   its segments leave the disks nothing-kept      ordinary retention writes no metadata
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runHiding(const RunOptions& options);

}  // namespace mq::sim
