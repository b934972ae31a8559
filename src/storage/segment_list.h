// SegmentList: the segments of one log in offset order, and what is derived from the list as a whole. The last segment
// is the active one. The list knows no other part of its log.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/log_locks.h"
#include "storage/recovery.h"
#include "storage/retention.h"
#include "storage/segment.h"

namespace mq::storage {

struct HeldSegment {
  std::unique_ptr<Segment> segment;
  WallMs firstAppend = kNoTimestamp;  // by this broker's clock
  WallMs lastAppend = kNoTimestamp;
  int64_t rollAfterMs = 0;
  WallMs firstTimestamp = kNoTimestamp;  // of its first batch, once it was asked for
  uint64_t replacement = 0;              // by which compaction or repair it was last changed; 0: none

  // The time from which its age counts. Record timestamps in the future do not keep a segment young.
  WallMs ageFrom() const;
};

class SegmentList {
 public:
  using Map = std::map<Offset, HeldSegment>;  // by base offset
  using Iterator = Map::iterator;

  SegmentList(SegmentContext context, const RecoveredLog& recovered);
  KJ_DISALLOW_COPY(SegmentList);

  SegmentContext& context() { return context_; }
  bool empty() const { return segments_.empty(); }
  size_t size() const { return segments_.size(); }
  uint64_t bytes() const { return empty() ? 0 : sealedBytes_ + segments_.rbegin()->second.segment->size(); }
  std::vector<SegmentInfo> describe() const;
  std::vector<SegmentFacts> facts() const;

  Iterator begin() { return segments_.begin(); }
  Iterator end() { return segments_.end(); }
  Iterator find(Offset base) { return segments_.find(base); }
  bool contains(Offset base) const { return segments_.contains(base); }
  HeldSegment& at(Offset base) { return segments_.at(base); }
  HeldSegment& active() { return segments_.rbegin()->second; }
  // The segment that holds the offset. For an offset in a gap, the segment before the gap.
  Iterator holding(Offset offset);
  // The base of the first segment above `base`.
  std::optional<Offset> after(Offset base, bool orActive) const;
  Offset endOf(Map::const_iterator segment) const;  // includes the gap behind it

  // Both work at any place in the list, and touch no file.
  void insert(HeldSegment held);
  void erase(Offset base, const LogLock& lock);

  void truncateActive(uint64_t position, Offset end, const LogLock& lock);  // as Segment::truncate()

  void noteAborted(const AbortedTransaction& aborted);  // in the active segment
  const std::set<Offset>& withAborted() const { return withAborted_; }

  uint64_t nextReplacement() { return ++replacements_; }  // for HeldSegment::replacement

  // From this offset on no offset is missing. After a change it reads the file `compacted`, and may throw.
  Offset gapsEnd();
  void setGapsEnd(std::optional<Offset> end) { gapsEnd_ = end; }  // nullopt: read the file again

 private:
  SegmentContext context_;
  Map segments_;
  uint64_t sealedBytes_ = 0;      // of all segments but the last
  std::set<Offset> withAborted_;  // bases of the segments that have, or had, aborted transactions
  uint64_t replacements_ = 0;
  std::optional<Offset> gapsEnd_;
};

}  // namespace mq::storage
