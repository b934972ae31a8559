// CheckedBytes: the bytes of one log that a read need not check, because this process has appended or checked them
// within the last minute and has not found them evicted since. It also has the checks that run or have failed. Pure.
#pragma once
#include <vector>

#include "storage/batch_reader.h"

namespace mq::storage {

class CheckedBytes {
 public:
  static constexpr Duration kBelievedFor = 60s;
  static constexpr Duration kFailureRememberedFor = 1s;

  struct Range {
    uint64_t segment = 0;  // Segment::version()
    uint64_t first = 0, end = 0;

    bool overlaps(const Range& other) const {
      return segment == other.segment && first < other.end && other.first < end;
    }
    friend bool operator==(const Range&, const Range&) = default;
  };

  // Whole batches, the last of which ends at `endOffset`.
  void addGood(const Range& range, Offset endOffset, Instant checkedAt);
  void addFailed(const Range& range, Instant now);
  void forget(const Range& evicted);

  // The batch from which on `range` must be checked; `first` is its own first one. nullopt: all of it is good.
  std::optional<SegmentPlace> firstUnchecked(const Range& range, SegmentPlace first, Instant now) const;
  bool hasFailed(const Range& range, Instant now) const;

  // False: a running check covers its first batch, or too many run.
  bool begin(const Range& range);
  void end(const Range& range) { std::erase(running_, range); }

 private:
  struct Good {
    Range range;
    Offset endOffset;  // -1: the range ends inside a batch
    Instant since;     // for its oldest byte
  };

  std::vector<Good> good_;  // the newest last
  std::vector<std::pair<Range, Instant>> failed_;
  std::vector<Range> running_;
};

}  // namespace mq::storage
