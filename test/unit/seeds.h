// How many seeds a random test runs.
#pragma once
#include <cstdint>

namespace mq {

// The ASan build is about 25 times slower, so it runs the first fifth of the seeds. The release build runs all of them.
inline constexpr bool kRunsAllSeeds = !__has_feature(address_sanitizer);

constexpr uint64_t seedsToRun(uint64_t all) { return kRunsAllSeeds ? all : (all + 4) / 5; }

}  // namespace mq
