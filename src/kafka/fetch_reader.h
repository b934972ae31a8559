// Reads the active partitions of a FetchList at their shards, within the byte limit of a request.
//
// The limit is divided before any shard is asked. The partitions go in waves, in their order of service. A wave takes
// as many as are expected to fit, and each of its shards gets the share of its partitions. A consumer at the end of its
// partitions needs one wave. One that is far behind fills its response from the first few, and the other shards sleep.
#pragma once
#include "kafka/fetch_list.h"
#include "kafka/request.h"

namespace mq::kafka {

// Afterwards each active entry has what there is to tell of it. Records of an earlier call stay, unless their partition
// has news. `delivered` is from the subscription's wait.
Co<void> readPartitions(Request& request, FetchList& list, uint64_t bytesMax, replica::NewsList delivered);

// Keeps the records that fit into the limits of the request. Only the first batch may exceed them (KIP-74).
void keepWhatFits(FetchList& list, uint64_t bytesMax);

}  // namespace mq::kafka
