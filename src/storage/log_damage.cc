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
                     .rules = rulesOf(segment.facts()),
                     .tail = segment.tail()};
}

BatchRules LogRepair::rulesOf(const SegmentFacts& segment) {
  return {segment.base >= log_.segments.gapsEnd(), epochsOf({segment.base, segment.end})};
}

std::vector<EpochStart> LogRepair::epochsOf(OffsetRange offsets) const {
  if (epochsFall_) return {};
  const std::vector<EpochStart>& all = log_.appender.epochs().entries();
  const auto above = std::ranges::upper_bound(all, offsets.first, {}, &EpochStart::start);
  const auto first = above == all.begin() ? above : std::prev(above);
  return {first, std::ranges::lower_bound(first, all.end(), offsets.end, {}, &EpochStart::start)};
}

void LogRepair::noteFallenEpoch() {
  if (!std::exchange(epochsFall_, true)) log_.derived.storeChecksums();
}

std::optional<LastBatch> LogRepair::unconfirmedBatch() const {
  const bool isLast = unconfirmed_ && unconfirmed_->offsets.end == log_.appender.end() &&
                      unconfirmed_->offsets.first >= log_.start.offset();
  return isLast ? unconfirmed_ : std::nullopt;
}

// The batch then counts for the epoch before it, and fails its next check.
void LogRepair::limitLastEpoch(LeaderEpoch current) {
  const auto last = unconfirmedBatch();
  LeaderEpochs& epochs = log_.appender.epochs();
  if (!last || epochs.latest() <= current || !epochs.truncateFromEnd(last->offsets.first)) return;
  if (!epochs.latest()) epochs.assign(LeaderEpoch(0), last->offsets.first);
  log_.derived.noteEpochsChanged();
  log_.reads.checkAgain(last->offsets.first);
}

bool LogRepair::isUnchanged(const ScrubTarget& target) {
  const auto now = log_.segments.find(target.facts.base);
  return !log_.unusable() && now != log_.segments.end() && now->second.replacement == target.replacement &&
         log_.locks.admits(LogOp::scan, oneSegment(target.facts.base));
}

void LogRepair::adopt(const RecoveredLog& recovered) {
  epochsFall_ = recovered.epochsFall;
  // A committed batch is the same at every replica.
  if (const auto& last = recovered.lastBatch;
      last && !epochsFall_ && (recovered.doubtsLastEpoch || last->offsets.end > recovered.stored.highWatermark))
    unconfirmed_ = last;
  for (const Damage& damage : recovered.damagedBatches) {
    damaged_.emplace(damage.offsets.first, damage);
    if (damage.offsets.end <= log_.start.offset()) continue;
    if (std::ranges::count(recovered.damagedBefore, damage.offsets.first) == 0) {
      report(damage);
      continue;
    }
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

void LogRepair::report(const Damage& damage) {
  ++log_.home->figures.damagedBatches;
  log_.home->shard.log().error("batch-damaged", "{} {}: offsets [{}, {}) are no longer served",
                               log_.segments.holding(damage.offsets.first)->second.segment->path(), damage.problem,
                               damage.offsets.first, damage.offsets.end);
}

void LogRepair::damageFound(const Damage& damage) {
  if (!damaged_.emplace(damage.offsets.first, damage).second) return;
  report(damage);
  log_.cleaning.cancel();
  Segment& segment = *log_.segments.holding(damage.offsets.first)->second.segment;
  segment.forgetReaders();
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
  if (unreadable_ != segment) return;
  unreadable_.reset();
  log_.cleaning.resume();
  log_.derived.storeChecksums();
}

// Known damage explains the failure, and its repair may end it.
void LogRepair::readFailed(Offset segment, const kj::Exception& reason) {
  constexpr Duration kLastingWithin = 60s;
  if (isNoSpace(reason) || log_.unusable()) return;
  const Instant now = log_.home->shard.now();
  const auto before = std::exchange(lastFailure_, {{segment, now}});
  if (!before || before->first != segment || now - before->second > kLastingWithin || damageFrom(Offset(0)))
    return log_.home->suspectSegment(log_.name, segment);
  log_.tasks.add(kj::Promise<void>(log_.home->checkDisk()).then([this, segment, why = describe(reason)] {
    if (!log_.unusable() && log_.segments.contains(segment)) unreadableFound(segment, why);
  }));
}

Failure LogRepair::stateUnknown(Offset damaged) {
  log_.home->suspect(log_.name, damaged);
  return failure(Error::kafkaStorageError, "the batch at offset {} of {} is damaged", damaged, log_.name);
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
  if (next == damaged_.end()) return std::nullopt;
  const auto [first, end] = next->second.offsets;
  if (first < segment.base || first >= std::min(end, segment.end)) return std::nullopt;
  return SegmentPlace{next->second.position, first};
}

void LogRepair::forgetBelow(Offset end) {
  while (!damaged_.empty() && damaged_.begin()->second.offsets.end <= end) damaged_.erase(damaged_.begin());
}

void LogRepair::forgetFrom(Offset end) {
  unconfirmed_.reset();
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
    const auto patch = co_await log_.home->shard.run(Pool::read, [file, target = *target, damage, copy] {
      return fitPatch(*file, target.facts, damage, *copy, target.rules.epochs);
    });
    if (lock.isCancelled() || !isUnchanged(*target)) co_return Mended::later;
    if (!patch) co_return Mended::unfit;
    // Above the high watermark, only its leader epoch shows that another replica's batch is the same.
    if (patch->end > log_.offsets.highWatermark() && target->rules.epochs.empty()) co_return Mended::later;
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
