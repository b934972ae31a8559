// DirtyRanges: the bytes of one log that are written, but were not handed to a write-back or a sync yet.
#pragma once
#include <vector>

#include "storage/segment_list.h"
#include "storage/sync_rounds.h"

namespace mq::storage {

class DirtyRanges {
 public:
  uint64_t bytes() const { return bytes_; }
  void add(Offset segment, uint64_t position, uint64_t length);
  void clear();

  // The oldest ones, without a last page that the next append would make dirty again.
  std::optional<DirtyRange> take(SegmentList& segments, uint64_t bytesMax);
  std::vector<DirtyRange> takeAll(SegmentList& segments);

 private:
  struct Range {
    Offset segment;
    uint64_t first, end;
  };

  std::vector<Range> ranges_;  // in the order of the log
  uint64_t bytes_ = 0;
};

}  // namespace mq::storage
