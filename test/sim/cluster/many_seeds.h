// Runs many seeds, each in a process of its own. So they use all cores, and a crash names its seed.
#pragma once
#include <vector>

#include "run.h"

namespace mq::sim {

// Calls `take` with each result as its run ends, and prints the progress to stderr. Once `take` has returned false, no
// more runs begin. `jobs`: how many run at a time; 0: one for each core.
void runSeeds(const std::vector<uint64_t>& seeds, uint64_t jobs, const std::function<RunResult(uint64_t)>& run,
              const std::function<bool(uint64_t, const RunResult&)>& take);

}  // namespace mq::sim
