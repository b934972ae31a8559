// Counts the memory for measuring many groups in the caller's share, so that its concurrent requests take turns.
#pragma once
#include <algorithm>

#include "api/service.h"
#include "monitor/groups/group_batches.h"

namespace mq::api {

// Waits for room for the largest batch, and holds it until the call ends. A small measurement never waits.
inline kj::Promise<void> reserveLagMemory(Call& call, const std::vector<monitor::GroupBatch>& batches) {
  constexpr size_t kBytesPerOffset = 256, kUncountedBytesMax = 256_KiB;
  size_t largest = 0;
  for (const monitor::GroupBatch batch : batches) {
    size_t bytes = 0;
    for (const coordinator::GroupSize& group : batch) bytes += group.partitions() * kBytesPerOffset;
    largest = std::max(largest, bytes);
  }
  if (largest <= kUncountedBytesMax) return kj::READY_NOW;
  return call.memory.reserve(largest);
}

}  // namespace mq::api
