// Runs in which one of three replicas gets one fault in any file of its partition or its node: a flipped bit, zeros, a
// lost end, a lost file or failing reads. The fault comes while the node is idle or writes, after a stop, a kill or a
// power cut, and also behind records that were never committed. No operator helps.
//
//   right-records   a consumer gets each record as before the fault: its offset, its epoch, and whether it is aborted
//   all-records     it gets all committed records
//   right-search    a search by time finds the first record of that time
//   sound-replicas  no other node finds damage or truncates committed records
//   heals           the node comes back into the ISR, and as the leader serves all records
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runBadBytes(const RunOptions& options);

}  // namespace mq::sim
