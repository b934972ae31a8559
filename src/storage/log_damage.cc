// Log: what the scrubber looks at, what it finds, and mending that with another replica's bytes.
#include <algorithm>

#include "storage/shard_logs.h"

namespace mq::storage {

std::optional<Offset> Log::segmentAfter(Offset base, bool orActive) const {
  auto at = segments_.upper_bound(base);
  if (at == segments_.end() || (!orActive && std::next(at) == segments_.end())) return std::nullopt;
  return at->first;
}

std::optional<Log::ScrubTarget> Log::scrubTarget(Offset offset) {
  if (unusable() || exclusive_ || replacing_ || segments_.empty()) return std::nullopt;
  auto at = segmentOf(offset);
  const Segment& segment = *at->second.segment;
  return ScrubTarget{.version = {cleanEpoch_, at->second.replacement},
                     .path = segment.path(),
                     .directory = context_.directory,
                     .facts = segment.facts(),
                     .indexInterval = context_.indexIntervalBytes,
                     // Those of the active segment are being written.
                     .checksIndexes = !segment.indexesChecked() && std::next(at) != segments_.end()};
}

bool Log::isUnchanged(const ScrubTarget& target) {
  auto now = scrubTarget(target.facts.base);
  return now && now->facts.base == target.facts.base && now->version == target.version;
}

void Log::indexesScrubbed(const SegmentFacts& facts, const IndexCounts& counts) {
  auto at = segments_.find(facts.base);
  if (at == segments_.end() || at->second.segment->indexesChecked() || at->second.segment->size() != facts.size) return;
  if (!counts.mended.empty()) {
    home_.shard.log().warning("index-mended", "the indexes of {} were rebuilt: {}", at->second.segment->path(),
                              counts.mended);
  }
  at->second.segment->adoptIndexes(counts);
}

void Log::damageFound(const ScrubTarget& target, const Damage& damage) {
  if (damage.offsets.end <= start_ || !damaged_.emplace(damage.offsets.first, damage).second) return;
  ++home_.figures.damagedBatches;
  home_.shard.log().error("batch-damaged", "{} {}: offsets [{}, {}) are no longer served", target.path, damage.problem,
                          damage.offsets.first, damage.offsets.end);
  if (observer_ != nullptr) observer_->foundDamage(damage.offsets);
}

void Log::unreadableFound(const ScrubTarget& target, const std::string& why) {
  if (isUnreadable()) return;
  unreadable_ = target.facts.base;
  home_.shard.log().error("segment-unreadable",
                          "{}. Check the disk. If the partition has other replicas, this one is copied again from them",
                          why);
  if (observer_ != nullptr) observer_->foundDamage({target.facts.base, target.facts.end});
}

bool Log::isUnreadable() const { return unreadable_ && segments_.contains(*unreadable_); }

void Log::suspect(Offset offset) { home_.suspect(name_, offset); }

std::vector<OffsetRange> Log::damage() const {
  std::vector<OffsetRange> ranges;
  for (const auto& [first, damage] : damaged_) ranges.push_back(damage.offsets);
  return ranges;
}

kj::Promise<Mended> Log::mend(Offset first, Buffer copy) {
  auto paf = kj::newPromiseAndFulfiller<Mended>();
  tasks_.add(mendNow(first, std::make_shared<const Buffer>(std::move(copy)))
                 .then([answer = kj::mv(paf.fulfiller)](Mended outcome) mutable { answer->fulfill(kj::mv(outcome)); }));
  return kj::mv(paf.promise);
}

// The bytes are those that were there before, so a crash half-way leaves no more damage than there was.
Co<Mended> Log::mendNow(Offset first, std::shared_ptr<const Buffer> copy) {
  const auto target = scrubTarget(first);
  if (!target || !damaged_.contains(first)) co_return Mended::later;
  const Damage damage = damaged_.at(first);
  ++jobs_;
  KJ_DEFER({
    --jobs_;
    checkIdle();
  });
  try {
    FileRef file = home_.shard.files().open(target->path, OpenMode::readWrite);
    const auto patch = co_await home_.shard.run(
        Pool::read, [file, facts = target->facts, damage, copy] { return fitPatch(*file, facts, damage, *copy); });
    if (!isUnchanged(*target)) co_return Mended::later;
    if (!patch) co_return Mended::unfit;
    if (patch->end > highWatermark_) co_return Mended::later;  // above it replicas may differ
    file->write(damage.position, Bytes(*copy).first(patch->bytes));
    Held& held = segments_.at(target->facts.base);
    held.replacement = ++replacements_;
    held.segment->forgetReaders();
    damaged_.erase(damaged_.lower_bound(first), damaged_.lower_bound(patch->end));
    uncleanable_.reset();
    co_await home_.shard.run(Pool::sync, [file] { file->sync(); });
    ++home_.figures.mendedBatches;
    home_.shard.log().info("batch-mended", "{}: offsets [{}, {}) at byte {} were copied from another replica",
                           target->path, first, patch->end, damage.position);
  } catch (...) {
    ioFailed("repairing " + target->path, caughtException());
    co_return Mended::later;
  }
  if (observer_ != nullptr) observer_->readable();
  co_return Mended::done;
}

}  // namespace mq::storage
