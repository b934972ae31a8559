// LogChecks: checks the batches of a read before they are served, unless CheckedBytes vouches for them. A failure only
// tells the Scrubber where to look, because only a walk from the beginning of a segment knows which batch is the bad
// one.
#pragma once
#include "storage/checked_bytes.h"
#include "storage/log.h"
#include "storage/segment.h"
#include "storage/waiters.h"

namespace mq::storage {

class LogChecks {
 public:
  explicit LogChecks(LogParts& log) : log_(log) {}

  void appended(const Segment& segment, uint64_t from);  // up to its end
  void evicted(const Segment& segment, const ColdRange& cold);

  // False: a pool checks the slice, and the observer hears of the end. `sound` ends at the next known damage.
  // With Disk::avoid it may throw a ColdRange. KAFKA_STORAGE_ERROR: the check has failed.
  Result<bool> passes(Segment& segment, const SegmentFacts& sound, const Slice& slice, Disk disk);
  kj::Promise<void> whenOneEnds() { return ended_.wait(); }

 private:
  struct Check {
    CheckedBytes::Range range;
    Offset nextOffset;
    SegmentFacts segment;
    BatchRules rules;
    Instant began;
  };
  struct Outcome {
    bool isGood = false;
    SegmentPlace goodEnd;
  };

  static Outcome run(const File& file, const Check& check);
  void adopt(const Check& check, const Outcome& outcome);

  LogParts& log_;
  CheckedBytes checked_;
  Waiters ended_;
};

}  // namespace mq::storage
