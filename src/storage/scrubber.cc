#include "storage/scrubber.h"

#include <algorithm>

#include "storage/damage.h"
#include "storage/log.h"
#include "storage/shard_logs.h"
#include "storage/uncached_file.h"

namespace mq::storage {
namespace {

constexpr uint32_t kPieceBytes = 1_MiB;
constexpr Duration kSuspectEvery = 100ms;
constexpr Duration kSegmentPause = 200ms;  // bounds the CPU of a pass over many small segments
constexpr size_t kSegmentsUnpaced = 200;   // of each pass
constexpr Duration kStorePositionEvery = 1s;
constexpr int kPausesPerStep = 9;  // while the disk is at its limit
constexpr int kReadAttempts = 3;

// An error: the file is missing, or the disk has refused it several times.
Result<CheckedPiece> checkPatiently(FileSystem& files, const ScrubTarget& target, SegmentPlace at, uint64_t bytes) {
  for (int attempt = 1;; ++attempt) {
    try {
      const UncachedFile log(target.tail ? target.tail : files.open(target.path, OpenMode::read), at.position + bytes);
      return checkPiece(files, target.directory, log, target.facts, at, bytes, target.rules);
    } catch (const kj::Exception& reason) {
      if (isShortage(reason)) throw;
      if (attempt == kReadAttempts) return Failure(Error::kafkaStorageError, describe(reason));
    }
  }
}

}  // namespace

Scrubber::Scrubber(ShardLogs& logs)
    : logs_(logs), passes_(logs.shard.log(), "scrub-failed"), looks_(logs.shard.log(), "scrub-failed") {
  restart();
}

void Scrubber::restart() {
  passes_.cancelAll();
  logs_.scrubPaidAt() = Instant();
  if (logs_.tuning.scrubBytesPerSecond > 0) passes_.add(run());
}

void Scrubber::stop() {
  passes_.cancelAll();
  looks_.cancelAll();
}

Log* Scrubber::find(const TopicPartition& name) {
  auto found = logs_.logs.find(name);
  return found == logs_.logs.end() ? nullptr : found->second.get();
}

// The next log by name that may have something to scrub.
std::optional<TopicPartition> Scrubber::logAfter(const TopicPartition& name, bool active) const {
  if (active) {
    auto at = logs_.logs.upper_bound(name);
    return at == logs_.logs.end() ? std::nullopt : std::optional(at->first);
  }
  auto at = logs_.rolledLogs.upper_bound(name);
  return at == logs_.rolledLogs.end() ? std::nullopt : std::optional(*at);
}

Scrubber::Place Scrubber::storedPlace() const {
  Place place;
  for (const auto& [name, log] : logs_.logs)
    if (const ScrubPosition stored = log->parts().derived.scrubPosition(); stored.number > place.position.number)
      place = {name, stored};
  return place;
}

Co<void> Scrubber::run() {
  Instant activeAt = logs_.shard.now() + logs_.options.scrubActiveEvery;
  while (logs_.logs.empty() || logs_.isOpeningLogs())
    co_await logs_.shard.after(std::max<Duration>(logs_.options.scrubPassMin, 100ms));
  const Place stored = storedPlace();
  lastNumber_ = stored.position.number;
  if (lastNumber_ > 0) co_await pass(stored, logs_.shard.now());  // that pass may have taken active segments
  while (true) {
    const Instant began = logs_.shard.now();
    co_await pass(Place(), activeAt);
    if (began >= activeAt) activeAt = logs_.shard.now() + logs_.options.scrubActiveEvery;
    co_await logs_.shard.after(std::max<Duration>(logs_.options.scrubPassMin - (logs_.shard.now() - began), 100ms));
  }
}

// From `activeAt` on it takes the active segments along.
Co<void> Scrubber::pass(Place from, Instant activeAt) {
  const auto takesActive = [&] { return logs_.shard.now() >= activeAt; };
  Instant storedAt = logs_.shard.now();
  size_t scrubbed = 0;
  // Logs and segments come and go while this goes on: always the next by name.
  for (std::optional next = from.name; next; next = logAfter(*next, takesActive())) {
    const TopicPartition name = *next;
    const Offset after = std::exchange(from.position.after, Offset(-1));
    if (find(name) == nullptr) continue;  // it is not open
    for (auto base = find(name)->parts().segments.after(after, takesActive()); base;) {
      const Instant due = logs_.shard.now() + kSegmentPause;
      try {
        co_await scrub(name, *base, Pace::bounded);
      } catch (...) {
        const kj::Exception reason = caughtException();
        if (isShortage(reason)) {
          logs_.noteShortage(reason);
        } else if (Log* log = find(name);
                   log && log->parts().segments.after(*base - 1, true) == base) {  // not deleted meanwhile
          logs_.shard.log().warning("scrub-failed", "{} at {}: {}", name, *base, describe(reason));
        }
      }
      if (++scrubbed > kSegmentsUnpaced && logs_.shard.now() < due) co_await logs_.shard.after(due - logs_.shard.now());
      Log* log = find(name);
      if (log == nullptr) break;
      if (logs_.shard.now() - storedAt >= kStorePositionEvery) {
        storedAt = logs_.shard.now();
        DerivedFiles& derived = log->parts().derived;
        lastNumber_ = std::max(lastNumber_, derived.scrubPosition().number) + 1;  // it may come from another disk
        derived.storeScrubPosition({lastNumber_, *base});
      }
      base = log->parts().segments.after(*base, takesActive());
    }
  }
}

// The segment that holds the offset, as long as it is now.
Co<void> Scrubber::scrub(TopicPartition name, Offset offset, Pace pace) {
  Log* log = find(name);
  auto target = log ? log->parts().repair.scrubTarget(offset) : std::nullopt;
  if (!target) co_return;
  if (pace == Pace::bounded) log->parts().reads.startCheck(*log->parts().segments.at(target->facts.base).segment, true);
  LogLock lock = log->parts().locks.begin(LogOp::scan, oneSegment(target->facts.base));
  auto isUnchanged = [&] {
    return !lock.isCancelled() && (log = find(name)) != nullptr && log->parts().repair.isUnchanged(*target);
  };
  lock.pause();
  for (SegmentPlace at{0, target->facts.base}; at.position < target->facts.size;) {
    const Instant began = logs_.shard.now();
    const uint64_t wanted = std::min<uint64_t>(std::max<uint64_t>(kPieceBytes, logs_.scheduler.seekBytes()),
                                               target->facts.size - at.position);
    DiskTurnRef turn = co_await logs_.scheduler.turn(logs_.shard, DiskWork::scrub, wanted);
    if (!isUnchanged() || !lock.resume()) co_return;
    auto check = [&system = logs_.shard.files(), target = *target, at, bytes = turn->bytes()] {
      return checkPatiently(system, target, at, bytes);
    };
    auto piece = co_await runStep(logs_.shard, Pool::background, std::move(turn), std::move(check));
    lock.pause();
    if (!piece) co_await logs_.checkDisk();
    if (!isUnchanged()) co_return;
    if (!piece) co_return log->parts().repair.unreadableFound(target->facts.base, piece.failure().message);
    if (piece->epochsFall) {
      log->parts().repair.noteFallenEpoch();
      target->rules.epochs.clear();
    }
    for (const Damage& damage : piece->damage) log->parts().repair.damageFound(damage);
    const uint64_t bytes = piece->next.position - at.position;
    logs_.figures.scrubbedBytes += bytes;
    at = piece->next;
    if (at.position >= target->facts.size) log->parts().repair.wasRead(target->facts.base);
    if (pace == Pace::atOnce) continue;
    Duration due(static_cast<int64_t>(bytes * 1'000'000'000 / logs_.tuning.scrubBytesPerSecond));
    if (logs_.scheduler.isScarce())
      due = std::max(due, std::min<Duration>(kPausesPerStep * (logs_.shard.now() - began), 1s));
    std::atomic<Instant>& paidAt = logs_.scrubPaidAt();
    Instant from = paidAt;
    while (!paidAt.compare_exchange_weak(from, std::max(from, began) + due)) {
    }
    if (const Duration wait = std::max(from, began) + due - logs_.shard.now(); wait > 0s)
      co_await logs_.shard.after(wait);
  }
}

// --- suspects

// A reader that keeps failing at known damage must not have its segment read again and again.
void Scrubber::suspect(const TopicPartition& name, Offset offset, bool isAnywhere) {
  Log* log = find(name);
  if (log == nullptr || log->parts().segments.empty()) return;
  Segment& holder = *log->parts().segments.holding(offset)->second.segment;
  if (isAnywhere) holder.forgetReaders();  // that reader may have loaded evicted pages
  const SegmentFacts& segment = holder.facts();
  const auto known = log->parts().repair.damageFrom(isAnywhere ? segment.base : offset);
  const bool isExplained = known && (isAnywhere ? known->first < segment.end : known->first <= offset);
  if (log->isUnreadable() ? !isAnywhere : isExplained) return;
  if (suspects_.emplace(name, segment.base).second && suspects_.size() == 1) looks_.add(lookAtSuspects());
}

Co<void> Scrubber::lookAtSuspects() {
  for (auto at = suspects_.begin(); !suspects_.empty(); at = suspects_.erase(at)) {
    co_await logs_.shard.after(kSuspectEvery);
    if (at == suspects_.end()) at = suspects_.begin();
    try {
      co_await scrub(at->first, at->second, Pace::atOnce);
    } catch (...) {
      logs_.shard.log().warning("scrub-failed", "{} at {}: {}", at->first, at->second, describe(caughtException()));
    }
  }
}

}  // namespace mq::storage
