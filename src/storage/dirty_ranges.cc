#include "storage/dirty_ranges.h"

#include <algorithm>

namespace mq::storage {
namespace {

// Null if the segment is gone.
FileRef unsyncedFileOf(SegmentList& segments, Offset base) {
  const auto at = segments.find(base);
  return at == segments.end() ? nullptr : at->second.segment->syncFile();
}

}  // namespace

void DirtyRanges::add(Offset segment, uint64_t position, uint64_t length) {
  if (ranges_.empty() || ranges_.back().segment != segment || ranges_.back().end != position)
    ranges_.push_back({segment, position, position});
  ranges_.back().end += length;
  bytes_ += length;
}

void DirtyRanges::clear() {
  ranges_.clear();
  bytes_ = 0;
}

std::optional<DirtyRange> DirtyRanges::take(SegmentList& segments, uint64_t bytesMax) {
  while (!ranges_.empty()) {
    const Range range = ranges_.front();
    FileRef file = unsyncedFileOf(segments, range.segment);
    uint64_t end = file ? std::min(range.end, range.first + bytesMax) : range.end;
    if (const uint64_t whole = end - end % kDirectAlignment; file && whole > range.first) end = whole;
    bytes_ -= end - range.first;
    if ((ranges_.front().first = end) == range.end) ranges_.erase(ranges_.begin());
    if (file) return DirtyRange{std::move(file), range.first, end};
  }
  return std::nullopt;
}

std::vector<DirtyRange> DirtyRanges::takeAll(SegmentList& segments) {
  std::vector<DirtyRange> all;
  for (const Range& range : ranges_)
    if (FileRef file = unsyncedFileOf(segments, range.segment))
      all.push_back({std::move(file), range.first, range.end});
  clear();
  return all;
}

}  // namespace mq::storage
