#include "storage/log_damage.h"

#include <algorithm>

#include "storage/shard_logs.h"

namespace mq::storage {

std::optional<ScrubTarget> LogRepair::scrubTarget(Offset offset) {
  if (log_.unusable() || log_.segments.empty()) return std::nullopt;
  auto at = log_.segments.holding(offset);
  if (!log_.locks.admits(LogOp::scan, oneSegment(at->first))) return std::nullopt;
  const Segment& segment = *at->second.segment;
  return ScrubTarget{.replacement = at->second.replacement,
                     .path = segment.path(),
                     .directory = log_.directory,
                     .facts = segment.facts(),
                     .tail = segment.tail()};
}

bool LogRepair::isUnchanged(const ScrubTarget& target) {
  auto now = scrubTarget(target.facts.base);
  return now && now->facts.base == target.facts.base && now->replacement == target.replacement;
}

void LogRepair::adopt(const RecoveredLog& recovered) {
  for (const Damage& damage : recovered.damagedBatches) {
    damaged_.emplace(damage.offsets.first, damage);
    if (damage.offsets.end <= log_.start.offset()) continue;
    log_.home->shard.log().error("batch-damaged", "{}: offsets [{}, {}) are still damaged, and are not served",
                                 log_.name, damage.offsets.first, damage.offsets.end);
  }
  if (recovered.unreadable) unreadableFound(recovered.unreadable->first, recovered.unreadable->second);
}

std::vector<Offset> LogRepair::toRemember() const {
  std::vector<Offset> offsets;
  for (const auto& [first, damage] : damaged_) offsets.push_back(first);
  if (isUnreadable()) offsets.push_back(*unreadable_);
  return offsets;
}

void LogRepair::damageFound(const Damage& damage) {
  // The scrubber has read the segment up to here, so only the rest is still presumed to be damaged.
  const auto presumed = std::ranges::find_if(damaged_, [&](const auto& row) {
    return row.second.isPresumed && row.first < damage.offsets.end && row.second.offsets.end > damage.offsets.first;
  });
  if (presumed != damaged_.end()) {
    Damage rest = damaged_.extract(presumed).mapped();
    rest.offsets.first = damage.offsets.end;
    if (rest.offsets.first < rest.offsets.end) damaged_.emplace(rest.offsets.first, rest);
  }
  if (!damaged_.emplace(damage.offsets.first, damage).second) return;
  ++log_.home->figures.damagedBatches;
  log_.cleaning.cancel();
  Segment& segment = *log_.segments.holding(damage.offsets.first)->second.segment;
  segment.forgetReaders();
  log_.home->shard.log().error("batch-damaged", "{} {}: offsets [{}, {}) are no longer served", segment.path(),
                               damage.problem, damage.offsets.first, damage.offsets.end);
  // A start does not scan a sealed segment, its damage cannot grow, and a trim can delete it. The log reports a
  // failure.
  if (damage.offsets.first >= log_.segments.active().segment->base()) std::ignore = log_.appender.roll();
  if (segment.badIndex()) log_.reads.startCheck(segment);  // a start knows the segment by the checksum of its indexes
  log_.derived.storeChecksums();
  if (log_.observer != nullptr && damage.offsets.end > log_.start.offset()) log_.observer->foundDamage(damage.offsets);
}

// The error may pass, so the segment is read again after growing pauses.
void LogRepair::unreadableFound(Offset segment, const std::string& why) {
  const bool isNew = !isUnreadable();
  if (!isNew && segment != *unreadable_) return;
  unreadable_ = segment;
  rereadAfter_ = isNew ? kRetryPauseMin : std::min(2 * rereadAfter_, kRetryPauseMax);
  if (!std::exchange(awaitsReread_, true)) {
    log_.tasks.add(log_.home->shard.after(rereadAfter_).then([this] {
      awaitsReread_ = false;
      if (isUnreadable() && !log_.unusable()) log_.home->suspectSegment(log_.name, *unreadable_);
    }));
  }
  if (!isNew) return;
  log_.home->shard.log().error(
      "segment-unreadable",
      "{}. Check the disk. If the partition has other replicas, this one is copied again from them", why);
  log_.derived.storeChecksums();
  if (log_.observer != nullptr) log_.observer->foundDamage({segment, segment});
}

void LogRepair::wasRead(Offset segment) {
  const auto isDisproved = [&](const auto& row) {
    return row.second.isPresumed && log_.segments.holding(row.first)->first == segment;
  };
  if (std::erase_if(damaged_, isDisproved) == 0 && unreadable_ != segment) return;
  if (unreadable_ == segment) unreadable_.reset();
  log_.cleaning.resume();
  log_.derived.storeChecksums();
}

bool LogRepair::isUnreadable() const { return unreadable_ && log_.segments.contains(*unreadable_); }

std::vector<OffsetRange> LogRepair::damage() const {
  std::vector<OffsetRange> ranges;
  for (const auto& [first, damage] : damaged_)
    if (damage.offsets.end > log_.start.offset()) ranges.push_back(damage.offsets);
  return ranges;
}

std::optional<OffsetRange> LogRepair::damageFrom(Offset offset) const {
  offset = std::max(offset, log_.start.offset());
  auto next = damaged_.upper_bound(offset);
  if (next != damaged_.begin() && std::prev(next)->second.offsets.end > offset) --next;
  return next == damaged_.end() ? std::nullopt : std::optional(next->second.offsets);
}

uint64_t LogRepair::behindDamage(Offset base, Offset offset) const {
  const auto next = damaged_.upper_bound(offset);
  if (next == damaged_.begin()) return 0;
  const Damage& last = std::prev(next)->second;
  // Damage without offsets may lie at the end of an earlier segment.
  const auto [first, end] = last.offsets;
  return base <= first && first < end && end <= offset ? last.endPosition : 0;
}

std::optional<SegmentPlace> LogRepair::nextDamage(const SegmentFacts& segment, Offset offset) const {
  const auto next = damaged_.upper_bound(offset);
  if (next == damaged_.end() || next->second.isPresumed) return std::nullopt;
  const auto [first, end] = next->second.offsets;
  if (first < segment.base || first >= std::min(end, segment.end)) return std::nullopt;
  return SegmentPlace{next->second.position, first};
}

std::vector<uint64_t> LogRepair::damagedPositions(const SegmentFacts& segment) const {
  std::vector<uint64_t> positions;
  for (auto at = damaged_.lower_bound(segment.base); at != damaged_.end() && at->first < segment.end; ++at) {
    const Damage& damage = at->second;
    if (!damage.isPresumed && damage.offsets.end > std::max(at->first, log_.start.offset()))
      positions.push_back(damage.position);
  }
  return positions;
}

void LogRepair::forgetBelow(Offset end) {
  while (!damaged_.empty() && damaged_.begin()->second.offsets.end <= end) damaged_.erase(damaged_.begin());
}

void LogRepair::forgetFrom(Offset end) {
  damaged_.erase(damaged_.lower_bound(end), damaged_.end());
  for (auto& [first, damage] : damaged_) {
    if (damage.offsets.end <= end) continue;
    damage.offsets.end = end;
    damage.endPosition = 0;  // other batches will lie there
  }
}

void LogRepair::forgetSegmentsFrom(Offset base) {
  if (unreadable_ >= base) unreadable_.reset();
}

kj::Promise<Mended> LogRepair::mend(Offset first, Buffer copy) {
  auto paf = kj::newPromiseAndFulfiller<Mended>();
  log_.tasks.add(
      mendNow(first, std::make_shared<const Buffer>(std::move(copy)))
          .then([answer = kj::mv(paf.fulfiller)](Mended outcome) mutable { answer->fulfill(kj::mv(outcome)); }));
  return kj::mv(paf.promise);
}

// The bytes are those that were there before, so a crash half-way leaves no more damage than there was.
Co<Mended> LogRepair::mendNow(Offset first, std::shared_ptr<const Buffer> copy) {
  const auto target = scrubTarget(first);
  if (!target || !damaged_.contains(first) || !log_.locks.admits(LogOp::repair, oneSegment(target->facts.base)))
    co_return Mended::later;
  const Damage damage = damaged_.at(first);
  const LogLock lock = log_.locks.begin(LogOp::repair, oneSegment(target->facts.base));
  try {
    log_.segments.at(target->facts.base).segment->endTail();
    FileRef file = log_.home->shard.files().open(target->path, OpenMode::readWrite);
    const auto patch = co_await log_.home->shard.run(
        Pool::read, [file, facts = target->facts, damage, copy] { return fitPatch(*file, facts, damage, *copy); });
    if (lock.isCancelled() || !isUnchanged(*target)) co_return Mended::later;
    if (!patch) co_return Mended::unfit;
    if (patch->end > log_.offsets.highWatermark()) co_return Mended::later;  // above it replicas may differ
    file->write(damage.position, Bytes(*copy).first(patch->bytes));
    HeldSegment& held = log_.segments.at(target->facts.base);
    held.replacement = log_.segments.nextReplacement();
    held.segment->forgetReaders();
    damaged_.erase(damaged_.lower_bound(first), damaged_.lower_bound(patch->end));
    log_.cleaning.resume();
    co_await log_.home->shard.run(Pool::sync, [file] { file->sync(); });
    log_.derived.storeChecksums();
    ++log_.home->figures.mendedBatches;
    log_.home->shard.log().info("batch-mended", "{}: offsets [{}, {}) at byte {} were copied from another replica",
                                target->path, first, patch->end, damage.position);
  } catch (...) {
    log_.ioFailed("repairing " + target->path, caughtException());
    co_return Mended::later;
  }
  if (log_.observer != nullptr) log_.observer->readable();
  co_return Mended::done;
}

}  // namespace mq::storage
