#include "storage/segment_list.h"

#include <algorithm>

#include "base/check.h"
#include "storage/clean_job.h"

namespace mq::storage {

WallMs HeldSegment::ageFrom() const {
  const WallMs largest = segment->maxTimestamp();
  return largest >= WallMs(0) ? std::min(lastAppend, largest) : lastAppend;
}

SegmentList::SegmentList(SegmentContext context, const RecoveredLog& recovered)
    : context_(std::move(context)), gapsEnd_(recovered.gapsEnd) {
  for (const RecoveredSegment& found : recovered.segments) {
    auto segment = std::make_unique<Segment>(context_, found.facts);
    if (found.indexes) segment->adoptIndexes(*found.indexes);
    segment->setVerified(found.isVerified);
    if (found.aborted) segment->adoptTransactions(*found.aborted, found.abortedSum);
    for (const AbortedTransaction& aborted : found.abortedUnwritten) segment->noteAborted(aborted);
    insert({.segment = std::move(segment), .firstAppend = found.firstAppend, .lastAppend = found.lastAppend});
  }
}

std::vector<SegmentInfo> SegmentList::describe() const {
  std::vector<SegmentInfo> described;
  described.reserve(size());
  for (auto at = segments_.begin(); at != segments_.end(); ++at) {
    const HeldSegment& held = at->second;
    described.push_back({.base = at->first,
                         .end = endOf(at),
                         .bytes = held.segment->size(),
                         .maxTimestamp = held.segment->maxTimestamp(),
                         .ageFrom = held.ageFrom(),
                         .firstAppend = held.firstAppend,
                         .isActive = std::next(at) == segments_.end(),
                         .lastAppend = held.lastAppend});
  }
  return described;
}

std::vector<SegmentFacts> SegmentList::facts() const {
  std::vector<SegmentFacts> all;
  all.reserve(size());
  for (const auto& [base, held] : segments_) all.push_back(held.segment->facts());
  return all;
}

SegmentList::Iterator SegmentList::holding(Offset offset) {
  auto at = segments_.upper_bound(offset);
  return at == segments_.begin() ? at : std::prev(at);
}

std::optional<Offset> SegmentList::after(Offset base, bool orActive) const {
  auto at = segments_.upper_bound(base);
  if (at == segments_.end() || (!orActive && std::next(at) == segments_.end())) return std::nullopt;
  return at->first;
}

Offset SegmentList::endOf(Map::const_iterator segment) const {
  auto next = std::next(segment);
  return next == segments_.end() ? segment->second.segment->end() : next->first;
}

void SegmentList::insert(HeldSegment held) {
  const uint64_t total = bytes() + held.segment->size();
  const Offset base = held.segment->base();
  if (held.segment->abortedCount() > 0) withAborted_.insert(base);
  segments_.emplace(base, std::move(held));
  sealedBytes_ = total - active().segment->size();
}

void SegmentList::truncateActive(uint64_t position, Offset end, const LogLock& lock) {
  Segment& segment = *active().segment;
  MQ_CHECK(lock.mayChange(segment.base()), context_.directory, segment.base());
  segment.truncate(position, end);
}

void SegmentList::erase(Offset base, const LogLock& lock) {
  MQ_CHECK(lock.mayChange(base), context_.directory, base);
  const uint64_t total = bytes() - at(base).segment->size();
  withAborted_.erase(base);
  segments_.erase(base);
  sealedBytes_ = empty() ? 0 : total - active().segment->size();
}

void SegmentList::noteAborted(const AbortedTransaction& aborted) {
  active().segment->noteAborted(aborted);
  withAborted_.insert(active().segment->base());
}

Offset SegmentList::gapsEnd() {
  if (!gapsEnd_) gapsEnd_ = gapsBelow(context_.files.get().fileSystem(), context_.directory);
  return *gapsEnd_;
}

}  // namespace mq::storage
