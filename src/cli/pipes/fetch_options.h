// How a Fetcher reads, and what the flags of `mq consume` say about that.
#pragma once
#include "cli/client/offset_range.h"

namespace mq::cli {

enum class OffsetReset : uint8_t { error, earliest, latest };  // for a position outside of the log

struct FetchOptions {
  ClientOptions client;
  Read read = Read::committed;
  bool byTime = false;       // the oldest of the partitions' next records first; each partition keeps its order
  bool byPartition = false;  // all records of a partition before those of the next; each partition needs an end
  bool withControl = false;  // the markers of transactions too
  OffsetReset reset = OffsetReset::error;
  bool checksCrcs = true;
  std::string rack = {};
  int32_t bytesMin = 1, bytesMax = 8 << 20, partitionBytesMax = 8 << 20;
  std::optional<std::chrono::milliseconds> waitMax = {};  // of a fetch
};

// Takes librdkafka's properties for fetches from -X, and refuses those that the library refuses.
FetchOptions fetchOptions(const Arguments& arguments, Read read);
// Where a group starts without a committed offset. Only -X decides that, because a file may be an application's.
OffsetReset resetOfNewGroup(Arguments arguments);

}  // namespace mq::cli
