// Directed runs of a share group: one story for each kind of fault and of bad request. The seed chooses the story, the
// number of shards and the timing. A failure names the line whose expectation was not met.
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runQueueStory(const RunOptions& options);  // uses only the seed and the trace

}  // namespace mq::sim
