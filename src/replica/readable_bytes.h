// ReadableBytes: how many bytes a step of the high watermark, or of the last stable offset, has made readable. Fetches
// that wait for min_bytes add them up, so the result may be too large, but never too small. Pure.
#pragma once
#include <algorithm>

#include "base/types.h"

namespace mq::replica {

class ReadableBytes {
 public:
  // `written` counts the bytes up to `end`, and never decreases.
  uint64_t advance(Offset to, Offset end, uint64_t written) {
    const uint64_t more = written - readable_;
    if (to >= markedEnd_ || to >= end) {
      readable_ = to >= end ? written : marked_;
      markedEnd_ = end;
      marked_ = written;
    }
    return std::max<uint64_t>(more, 1);
  }

 private:
  uint64_t readable_ = 0;  // at least
  Offset markedEnd_{0};    // an earlier end of the log, with its count
  uint64_t marked_ = 0;
};

}  // namespace mq::replica
