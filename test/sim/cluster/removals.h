// A run whose operator changes its mind: it sets each setting that deletes and takes it back, also during a
// compaction. Replicas clean at different speeds before a recall, an unclean election or a new copy. The log start
// passes an open transaction, and a marker stays behind on a cut connection. The followers' disks are smaller than the
// leader's, and fill.
//
//   removal-ended     nothing more is removed once every broker knows that the setting was taken back
//   leader-removes    no replica lacks a record that no leader has removed
//   removal-followed  each follower removes what its leader has removed
//   compaction-ends   neither new leaders nor changes of unused settings keep a slow compaction from ending
//   writes-resume     full followers get their space back when records expire, are trimmed, compacted or uploaded
//   values-kept       whichever replica leads, a read_committed consumer gets the last committed value of each key
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runRemovals(const RunOptions& options);

}  // namespace mq::sim
