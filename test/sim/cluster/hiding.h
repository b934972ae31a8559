// A run whose operator deletes records of a live topic by trims and by its retention, restores and erases them.
// Meanwhile brokers crash, lose the controller, take over uncleanly, get the replica, or run short of space, and the
// whole topic is deleted and restored. It may be tiered, compacted or both.
//
//   hidden-unread     no in-sync replica serves a record below the acknowledged start, and no search by time finds one
//   start-kept        only a deletion or a restore moves the start, so no record written after a trim is hidden
//   restore-complete  every record of the last 16 trims returns at its offset, without the aborted ones
//   loss-named        a restore that lacks records is refused, unless a leader has died with the news of their trim
//   erased-gone       nothing returns that was erased, expired or evicted, and its segments leave the disks
//   erased-bytes      when an erasure succeeds, no file and no object has the bytes of its records. It succeeds once
//                     its advice is followed, and no compaction or upload after a trim stands in its way
//   nothing-kept      ordinary retention writes no metadata
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runHiding(const RunOptions& options);

}  // namespace mq::sim
