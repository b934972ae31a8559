// Finds the batches of a fetch response that may be appended to a copy. Pure.
#pragma once
#include <string>

#include "base/bytes.h"
#include "metadata/links.h"

namespace mq::link {

struct ScanRules {
  Offset logEnd;
  bool isLogEmpty = false;  // then the first batch may begin below the log end
  bool checksCrc = false;   // the log checks it too, but refuses all batches for one
  bool acceptsGaps = false;
  Offset highWatermark{INT64_MAX};  // of the source
};

struct BatchScan {
  Bytes batches = {};  // whole ones that continue the log
  Offset end;          // after them
  LeaderEpoch maxEpoch = kNoLeaderEpoch;
  WallMs lastTimestamp = kNoTimestamp;
  bool isCompacted = false;  // offsets before or inside them have no record
  // Why the batch after them cannot be copied. A batch that the response cuts short is no fault.
  metadata::StopReason fault = metadata::StopReason::none;
  std::string why = {};
};

BatchScan scanBatches(Bytes records, const ScanRules& rules);

// Whether two batch headers describe the same batch, which either side may have compacted since.
bool isSameBatch(Bytes own, Bytes source);

}  // namespace mq::link
