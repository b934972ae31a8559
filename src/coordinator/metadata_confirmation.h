// What an answered heartbeat proves about the age of this node's metadata.
#pragma once
#include "base/types.h"

namespace mq::coordinator {

struct MetadataConfirmation {
  Instant asked = Instant::min();
  int64_t epoch = -1;          // of this node's metadata at that time
  int64_t knownOffset = -1;    // likewise
  int64_t currentOffset = -1;  // no later entry existed at that time
};

}  // namespace mq::coordinator
