// Few file descriptors and a small memory budget for requests.
//
//   no-failed-disk   a node that runs out of descriptors goes on, and its log directory stays online
//   drain            when all is healed, a request of almost socket.request.max.bytes is acknowledged
#pragma once
#include "fault_kinds.h"
#include "workload.h"

namespace mq::sim {

class Fleet;

inline constexpr std::string_view kBulkTopic = "bulk";
// socket.request.max.bytes and queued.max.request.bytes of these runs: the smallest budget that a user may set.
inline constexpr uint64_t kScarceRequestBytes = 1 << 20;

// For some seconds, all or some of one broker's calls that need a new descriptor fail.
Co<void> exhaustDescriptors(Fleet& fleet);

Co<void> createBulkTopic(Workload& workload);
// Sends requests that need much of the budget, and abandons some of them halfway.
Co<void> sendLargeUntilStopped(Workload& workload, Marks& marks);

}  // namespace mq::sim
