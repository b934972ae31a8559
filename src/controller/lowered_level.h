// After cluster.version is lowered, a node drops the entries before that change, which an older release cannot read.
#pragma once
#include "quorum/raft_log.h"

namespace mq::controller {

// The last entry that has lowered the level, of those that the log keeps although its snapshot covers them. 0: none.
int64_t coveredLowering(const quorum::RaftLog& log);

}  // namespace mq::controller
