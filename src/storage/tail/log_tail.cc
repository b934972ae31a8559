#include "storage/tail/log_tail.h"

#include <algorithm>

#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

using Extent = TailFile::Extent;

constexpr Duration kBusyWindow = 1s;
constexpr Duration kTailTick = 400ms;  // a deferred byte is written within two of these
constexpr Duration kTailPause = 10s;
// A reader that is behind the tail is expected back for some times the age of what it has read.
constexpr Duration kReaderRememberedMin = 2s, kReaderRememberedMax = 900s;
constexpr int kReaderAgesRemembered = 4;
// In blocks per second. A write also weighs as much as the bytes whose copying its system call could pay for.
constexpr uint64_t kBusyFrom = 1, kFastFrom = 16, kWritesPerBlock = 16;

}  // namespace

struct LogTail::Tails {
  struct Held {
    Offset segment;
    std::shared_ptr<TailFile> file;
  };
  std::vector<Held> held;  // the oldest first
  std::optional<Extent> wanted;
  Waiters allWanted;
  bool hasWrittenChunk = false;  // since the last tick
  bool wasUnwritten = false;     // at the last tick
};

LogTail::LogTail(LogParts& log) : log_(log) {}

LogTail::~LogTail() { drop(); }

void LogTail::drop() {
  for (const auto& file : files()) file->end();
  if (tails_) tails_->held.clear();
}

std::vector<std::shared_ptr<TailFile>> LogTail::files() const {
  std::vector<std::shared_ptr<TailFile>> all;
  for (size_t i = 0; tails_ && i < tails_->held.size(); ++i) all.push_back(tails_->held[i].file);
  return all;
}

bool LogTail::hasUnwritten() const {
  return tails_ && std::ranges::any_of(tails_->held, [](const auto& held) { return held.file->unwrittenBytes() > 0; });
}

bool LogTail::isDirect() const { return tails_ && !tails_->held.empty() && tails_->held.back().file->isDirect(); }

bool LogTail::isWriting() const { return log_.locks.has(LogOp::writeTail); }

// --- appending

bool LogTail::isBusy(uint64_t bytes) {
  if (!log_.home->tails) return false;  // the log has moved to a disk without a journal
  const size_t blockBytes = log_.home->tails->blockBytes();
  const Instant now = log_.home->shard.now();
  if (const Duration elapsed = now - windowStart_; elapsed >= kBusyWindow) {
    rate_ = std::exchange(windowWeight_, 0) * 1000 / static_cast<uint64_t>(elapsed / 1ms);
    windowStart_ = now;
  }
  if (bytes > 0) windowWeight_ += bytes + blockBytes / kWritesPerBlock;
  if (windowWeight_ >= kFastFrom * blockBytes) rate_ = std::max(rate_, windowWeight_);
  return now >= pausedUntil_ && rate_ >= kBusyFrom * blockBytes / (tails_ ? 2 : 1);
}

// One append that cannot be deferred is seldom the last, and each would wait for the tail.
bool LogTail::isDeferrable(bool mayDefer) {
  if (!mayDefer) pausedUntil_ = log_.home->shard.now() + kTailPause;
  return mayDefer && log_.settings().durability == config::Durability::fsync &&
         log_.home->shortage == DiskShortage::none;
}

bool LogTail::admits(bool mayDefer, uint64_t bytes) {
  if (!tails_ || log_.segments.empty()) return true;
  const bool defers = isDeferrable(mayDefer);
  TailFile* active = log_.segments.active().segment->tail();
  if (defers && (active == nullptr || active->makeRoom(bytes))) return true;
  // A write on the loop would wait for the file's lock, which a reservation in the pool may hold.
  if (defers ? active->unwrittenBytes() == 0 : !hasUnwritten()) return !isWriting();
  writeSoon(Extent::all);
  return false;
}

void LogTail::append(Segment& active, bool mayDefer, std::span<const Bytes> pieces,
                     std::span<const BatchMark> batches) {
  uint64_t bytes = 0;
  for (const Bytes piece : pieces) bytes += piece.size();
  const bool defers = log_.home->tails && isDeferrable(mayDefer) && isBusy(bytes);
  if (defers && active.tail() == nullptr) begin(active);
  TailFile* file = active.tail();
  if (file == nullptr) return active.append(pieces, batches);
  // Behind unwritten bytes, admits() has made the room.
  active.append(pieces, batches, file->unwrittenBytes() > 0 || (defers && file->makeRoom(bytes)));
  if (file->unwrittenBytes() >= log_.home->tails->chunkBytes() || (defers && file->isReservationLow()))
    writeSoon(Extent::wholeBlocks);
}

void LogTail::begin(Segment& active) {
  TailMemory& memory = *log_.home->tails;
  TailMemory::Seat seat = memory.takeSeat(rate_ >= kFastFrom * memory.blockBytes());
  if (seat == nullptr) return;
  std::shared_ptr<TailFile> file;
  try {
    file = active.beginTail(log_.home->tails, std::move(seat));
  } catch (const kj::Exception& reason) {  // the append meets any failure of the disk itself
    pausedUntil_ = log_.home->shard.now() + kTailPause;
    if (isDirectIoRefused(reason) && memory.refuseSeats()) {
      log_.home->shard.log().info("tails-off", "the file system has no direct I/O, so appends are written at once ({})",
                                  describe(reason));
    }
    return;
  }
  const bool isFirst = !tails_;
  if (isFirst) tails_ = std::make_unique<Tails>();
  tellUse(*file);
  tails_->held.push_back({active.base(), std::move(file)});
  if (isFirst) log_.tasks.add(watch());
}

void LogTail::noteRead(const Segment& segment, uint64_t position) {
  if (!log_.home->tails) return;
  const Instant now = log_.home->shard.now();
  bool isNews = !lastRead_ || now - *lastRead_ >= kReaderRememberedMin;
  lastRead_ = now;
  const uint64_t inMemoryFrom = segment.tail() != nullptr ? segment.tail()->memoryBegin() : segment.size();
  if (position + log_.home->tails->chunkBytes() < inMemoryFrom) {
    const int64_t ageMs = (log_.home->wall.now() - log_.segments.at(segment.base()).lastAppend) +
                          static_cast<int64_t>(rate_ > 0 ? (segment.size() - position) * 1000 / rate_ : 0);
    const Duration age = std::clamp<int64_t>(ageMs, 0, kReaderRememberedMax / 1ms) * 1ms;
    isNews |= now >= readBehindUntil_;
    readBehindUntil_ = std::max(
        readBehindUntil_, now + std::clamp(kReaderAgesRemembered * age, kReaderRememberedMin, kReaderRememberedMax));
  }
  if (isNews && tails_ && !tails_->held.empty()) tellUse(*tails_->held.back().file);
}

// A direct write saves CPU time, but its first reader waits for the disk. A reader that has stayed away is behind too.
void LogTail::tellUse(TailFile& file) const {
  const Instant now = log_.home->shard.now();
  const Duration sinceRead = lastRead_ ? now - *lastRead_ : kReaderRememberedMax;
  const bool isAtEnd = sinceRead < kReaderRememberedMin;
  const bool isBehind = now < readBehindUntil_ || (!isAtEnd && sinceRead < kReaderRememberedMax);
  file.setUse(isAtEnd, isBehind || !log_.home->scheduler.isFast());
}

// --- writing

void LogTail::writeSoon(Extent extent) {
  tails_->wanted = std::max(tails_->wanted.value_or(extent), extent);
  if (extent == Extent::all) tails_->allWanted.notify();
  if (log_.locks.admits(LogOp::writeTail)) log_.tasks.add(runWrites(log_.locks.begin(LogOp::writeTail)));
}

Co<void> LogTail::runWrites(LogLock lock) {
  while (tails_->wanted && !log_.home->offline && !log_.isRemoved()) {
    // A write into the page cache does not use the disk yet, and an append may be waiting for Extent::all.
    DiskTurnRef turn;
    if (tails_->wanted == Extent::wholeBlocks && isDirect() && hasUnwritten()) {
      const uint64_t bytes = tails_->held.back().file->unwrittenBytes();
      turn = co_await log_.home->scheduler.turn(log_.home->shard, DiskWork::writeBack, bytes)
                 .exclusiveJoin(tails_->allWanted.wait().then([] { return DiskTurnRef(); }));
      if (log_.home->offline || log_.isRemoved() || tails_->held.empty()) break;
    }
    const bool goesToDisk = isDirect();
    const Extent extent = *std::exchange(tails_->wanted, std::nullopt);
    const bool isActive = !log_.segments.empty() && log_.segments.active().segment->tail() != nullptr;
    const bool reserves = isActive && !log_.unusable() && isDeferrable(true) && isBusy(0);
    tails_->hasWrittenChunk |= hasUnwritten();
    try {
      const bool isReserved =
          co_await runStep(log_.home->shard, Pool::writeBack, std::move(turn), [all = files(), extent, reserves] {
            for (const auto& file : all) file->writeOut(file == all.back() ? extent : Extent::all);
            return !reserves || all.back()->reserveAhead();
          });
      if (goesToDisk && !tails_->held.empty())
        log_.durability.wroteDirectly(tails_->held.back().segment, tails_->held.back().file->fileBytes());
      if (!isReserved) pausedUntil_ = log_.home->shard.now() + kTailPause;
    } catch (const kj::Exception& reason) {
      if (!log_.isRemoved()) log_.home->diskFailed("writing a segment of " + log_.directory, reason);
    }
    for (const auto& held : tails_->held) held.file->freeWritten();
    if (tails_->held.size() > 1) endWritten(false);
    if (tails_->held.empty()) break;
    // Appends during the write have asked for another one, which may be too small now.
    const TailFile& last = *tails_->held.back().file;
    if (tails_->wanted == Extent::wholeBlocks && last.unwrittenBytes() < log_.home->tails->chunkBytes() &&
        !last.isReservationLow())
      tails_->wanted.reset();
    log_.appender.pump();
  }
  lock = {};
  tails_->wanted.reset();
  log_.appender.pump();
}

void LogTail::writeNow() {
  for (const auto& file : files()) file->writeOut(Extent::all);
}

Co<void> LogTail::watch() {
  while (!tails_->held.empty() || isWriting()) {
    co_await log_.home->shard.after(kTailTick);
    const bool isOver = !isBusy(0) || !isDeferrable(true) || log_.unusable();
    for (const auto& held : tails_->held) {
      tellUse(*held.file);
      held.file->freeWritten();
    }
    const bool isStale = std::exchange(tails_->wasUnwritten, hasUnwritten()) && !tails_->hasWrittenChunk;
    tails_->hasWrittenChunk = false;
    if (!isWriting()) endWritten(isOver);
    if (hasUnwritten() && (isStale || isOver)) {
      writeSoon(Extent::all);
      tails_->wasUnwritten = tails_->hasWrittenChunk = false;
    }
  }
  tails_ = nullptr;
}

// Also gives back the disk space that was reserved for them. No write is running.
void LogTail::endWritten(bool evenActive) {
  std::erase_if(tails_->held, [&](const Tails::Held& held) {
    const auto found = log_.segments.find(held.segment);
    Segment* segment = found != log_.segments.end() ? found->second.segment.get() : nullptr;
    const bool isHeld = segment != nullptr && segment->tail() == held.file.get();
    const bool isActive = isHeld && segment == log_.segments.active().segment.get();
    if (held.file->unwrittenBytes() > 0 || (isActive && !evenActive)) return false;
    held.file->end();
    try {
      if (isHeld) segment->endTail(!log_.offline() && !log_.isRemoved());
    } catch (const kj::Exception& reason) {
      log_.ioFailed("truncating " + segment->path(), reason);
    }
    return true;
  });
}

Co<void> LogTail::end() {
  while (tails_ && (isWriting() || (hasUnwritten() && !log_.home->offline && !log_.isRemoved()))) {
    if (hasUnwritten()) writeSoon(Extent::all);
    co_await log_.locks.changed();
  }
  if (tails_) endWritten(true);
}

}  // namespace mq::storage
