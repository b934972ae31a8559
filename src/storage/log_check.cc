#include "storage/log_check.h"

#include <algorithm>

#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr uint64_t kCheckedOnLoopBytesMax = 16_KiB;
constexpr size_t kCheckPieceBytes = 128_KiB;
constexpr uint64_t kCheckedAheadBytesMax = 8_MiB;

BatchReader readerOf(const File& file, const SegmentFacts& segment, const BatchRules& rules, SegmentPlace first,
                     uint64_t end) {
  return BatchReader(file, segment.base,
                     {.from = first.position,
                      .nextOffset = first.offset,
                      .sizeMax = segment.size,
                      .withRecords = false,
                      .dense = rules.dense,
                      .until = end,
                      .epochs = rules.epochs},
                     kCheckPieceBytes);
}

}  // namespace

void LogChecks::appended(const Segment& segment, uint64_t from) {
  checked_.addGood({segment.version(), from, segment.size()}, segment.end(), log_.home->shard.now());
}

// A load begins at a page, and reads ahead.
void LogChecks::evicted(const Segment& segment, const ColdRange& cold) {
  checked_.forget({segment.version(), cold.position - cold.position % kDirectAlignment,
                   cold.position + (1 + kReadAheadFactorMax) * cold.length + kDirectAlignment});
}

LogChecks::Outcome LogChecks::run(const File& file, const Check& check) {
  BatchReader reader =
      readerOf(file, check.segment, check.rules, {check.range.first, check.nextOffset}, check.range.end);
  while (reader.next()) {
  }
  const ScanResult& scan = reader.result();
  return {scan.validEnd == check.range.end && !reader.overlapsNext(check.segment.end),
          {scan.validEnd, scan.nextOffset}};
}

void LogChecks::adopt(const Check& check, const Outcome& outcome) {
  if (outcome.isGood)
    return checked_.addGood({check.range.segment, check.range.first, outcome.goodEnd.position}, outcome.goodEnd.offset,
                            check.began);
  const auto held = log_.segments.find(check.segment.base);
  if (held == log_.segments.end() || held->second.segment->version() != check.range.segment) return;
  const uint64_t position = std::min(outcome.goodEnd.position, check.range.end - 1);
  checked_.addFailed({check.range.segment, position, position + 1}, log_.home->shard.now());
  log_.home->suspect(log_.name, std::max(check.segment.base, std::min(outcome.goodEnd.offset, check.segment.end - 1)));
}

Result<bool> LogChecks::passes(Segment& segment, const SegmentFacts& sound, const Slice& slice, Disk disk) {
  const Instant now = log_.home->shard.now();
  CheckedBytes::Range range{segment.version(), slice.position, slice.position + slice.length};
  const auto first = checked_.firstUnchecked(range, {slice.position, slice.endBefore}, now);
  if (!first) return true;
  range.first = first->position;
  const auto refusal = [&] {
    return failure(Error::kafkaStorageError, "{}: a batch at or after offset {} has failed its check: try again",
                   segment.path(), first->offset);
  };
  if (checked_.hasFailed(range, now)) return refusal();
  Check check{range, first->offset, sound, log_.repair.rulesOf(sound), now};
  if (disk == Disk::await || range.end - range.first <= kCheckedOnLoopBytesMax) {
    const CachedFile cached(slice.file, sound.size, 0, range.end - range.first);
    const Outcome outcome = run(disk == Disk::avoid ? cached : std::as_const(*slice.file), check);
    adopt(check, outcome);
    return outcome.isGood ? Result<bool>(true) : refusal();
  }
  if (!checked_.begin(range)) return false;
  // For a reader that goes on in order, one job also checks the next slices, if they are in the page cache. Handing
  // each slice to a pool would cost half as much again as its check.
  const bool goesOn =
      range.first > 0 && !checked_.firstUnchecked({range.segment, range.first - 1, range.first}, {}, now);
  const uint64_t aheadEnd =
      std::min(sound.size, range.end + (goesOn ? std::min(7 * slice.length, kCheckedAheadBytesMax) : 0));
  auto job = [file = slice.file, check, aheadEnd] {
    Outcome outcome = run(*file, check);
    if (!outcome.isGood || aheadEnd <= check.range.end) return outcome;
    const CachedFile cached(file, check.segment.size, 0, 0);
    BatchReader ahead = readerOf(cached, check.segment, check.rules, outcome.goodEnd, aheadEnd);
    try {
      // A batch counts once the next one has confirmed its offsets.
      for (SegmentPlace last = outcome.goodEnd; ahead.next();
           last = {ahead.result().validEnd, ahead.result().nextOffset})
        outcome.goodEnd = last;
    } catch (const ColdRange&) {
      return outcome;
    }
    return outcome;
  };
  // The scrubber meets a read error too, and reports it.
  const Outcome unreadable{false, *first};
  log_.tasks.add(log_.home->shard.run(Pool::read, std::move(job), slice.file->disk())
                     .catch_([unreadable](kj::Exception&&) { return unreadable; })
                     .then([this, check](const Outcome& outcome) {
                       checked_.end(check.range);
                       if (!log_.unusable()) adopt(check, outcome);
                       ended_.notify();
                       if (log_.observer != nullptr) log_.observer->checked();
                     }));
  return false;
}

}  // namespace mq::storage
