#include "storage/log_locks.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/check.h"

namespace mq::storage {
namespace {

constexpr size_t kFirstLongOp = static_cast<size_t>(LogOp::validate);

// A row is the later operation, a column the earlier one. '.': runs, C: cancels, W: waits, R: refused.
// clang-format off
constexpr std::string_view kLockTable[kLogOpCount] = {
    // validate
    // | sync
    // | | list
    // | | | derive
    // | | | | storeStart
    // | | | | | checkIndexes
    // | | | | | | scan
    // | | | | | | | repair
    // | | | | | | | | clean
    // | | | | | | | | | replace
    // | | | | | | | | | | truncate
    // | | | | | | | | | | | prepend
    // | | | | | | | | | | | | move
    // | | | | | | | | | | | | | switchDisk
    // | | | | | | | | | | | | | | close
      ". . . . . . . . . . W W . W R",  // append
      ". . . . . . . . . R W W . W R",  // markGaps
      ". . . . . W . . . W W W . W .",  // deleteSegments
      ". . . . . . . . . . . . . . R",  // validate
      ". R . . . . . . . . . . . . .",  // sync
      ". . R . . . . . . . . . . . .",  // list
      ". . . R . . . . . . . . . . .",  // derive
      ". . . . . . . . . . . . . W .",  // storeStart
      ". . . . . W . . . W W . . W .",  // checkIndexes
      ". . . . . . . . . R R R . R R",  // scan
      ". . . . . . . . . R R R R R R",  // repair
      ". . . . . . . . R . R R R R R",  // clean
      ". . . W . W W W . R R R R R R",  // replace
      ". W W W . W C C C W R R C W R",  // truncate
      ". . . . . . C . C R R R R R R",  // prepend
      ". . . . . W . C C W W W R R R",  // move
      "W W W W W W W W W W R R . R R",  // switchDisk
      "W . W W W W C W W W W W W W R",  // close
};
// clang-format on

constexpr Conflict lookUp(size_t later, size_t earlier) {
  if (earlier < kFirstLongOp) return Conflict::runs;
  return static_cast<Conflict>(std::string_view(".CWR").find(kLockTable[later][2 * (earlier - kFirstLongOp)]));
}

// For each operation, those beside which it does not simply run.
constexpr auto kConflictMasks = [] {
  std::array<uint32_t, kLogOpCount> masks{};
  for (size_t later = 0; later < kLogOpCount; ++later)
    for (size_t earlier = 0; earlier < kLogOpCount; ++earlier)
      if (lookUp(later, earlier) != Conflict::runs) masks[later] |= LogLocks::bitOf(static_cast<LogOp>(earlier));
  return masks;
}();

bool shareSegments(OffsetRange one, OffsetRange other) { return one.first < other.end && other.first < one.end; }

}  // namespace

Conflict conflictOf(LogOp later, LogOp earlier) {
  return lookUp(static_cast<size_t>(later), static_cast<size_t>(earlier));
}

// --- LogLocks

LogLocks::~LogLocks() {
  for (LogLock* lock : locks_) lock->locks_ = nullptr;
}

Conflict LogLocks::conflict(LogOp op, OffsetRange segments) const {
  if ((held_ & kConflictMasks[static_cast<size_t>(op)]) == 0) return Conflict::runs;
  return conflictBesides(nullptr, op, segments);
}

Conflict LogLocks::conflictBesides(const LogLock* own, LogOp op, OffsetRange segments) const {
  Conflict worst = Conflict::runs;
  for (const LogLock* other : locks_) {
    if (other == own || !shareSegments(segments, other->segments_)) continue;
    const Conflict found = conflictOf(op, other->op_);
    const bool isPaused = other->state_ == LogLock::State::paused;
    worst = std::max(worst, isPaused && found == Conflict::waits ? Conflict::cancels : found);
  }
  return worst;
}

LogLock LogLocks::request(LogOp op, OffsetRange segments) {
  MQ_CHECK(!refuses(op, segments), static_cast<int>(op), held_);
  for (LogLock* other : locks_)
    other->isCancelled_ |= shareSegments(segments, other->segments_) && conflictOf(op, other->op_) == Conflict::cancels;
  LogLock lock;
  lock.locks_ = this;
  lock.segments_ = segments;
  lock.op_ = op;
  locks_.push_back(&lock);  // NOLINT(clang-analyzer-core.StackAddressEscape): a move corrects the address
  held_ |= bitOf(op);
  lock.mayRun();
  return lock;
}

LogLock LogLocks::begin(LogOp op, OffsetRange segments) {
  MQ_CHECK(admits(op, segments), static_cast<int>(op), held_);
  return request(op, segments);
}

void LogLocks::endWaits() {
  areWaitsEnded_ = true;
  notify();
}

// --- LogLock

LogLock& LogLock::operator=(LogLock&& other) noexcept {
  release();
  locks_ = std::exchange(other.locks_, nullptr);
  segments_ = other.segments_;
  op_ = other.op_;
  state_ = other.state_;
  isCancelled_ = other.isCancelled_;
  if (locks_ != nullptr) *std::ranges::find(locks_->locks_, &other) = this;
  return *this;
}

void LogLock::release() {
  LogLocks* all = std::exchange(locks_, nullptr);
  if (all == nullptr) return;
  std::erase(all->locks_, this);
  all->held_ = 0;
  for (const LogLock* other : all->locks_) all->held_ |= LogLocks::bitOf(other->op_);
  all->notify();
}

bool LogLock::mayRun() {
  auto awaits = [this](const LogLock* other) {
    return other != this && shareSegments(segments_, other->segments_) &&
           conflictOf(op_, other->op_) == Conflict::waits;
  };
  bool isEarlier = true;
  for (const LogLock* other : locks_->locks_) {
    isEarlier &= other != this;
    if (awaits(other) && (other->state_ == State::running || (other->state_ == State::waiting && isEarlier)))
      return false;
  }
  for (LogLock* other : locks_->locks_) other->isCancelled_ |= other->state_ == State::paused && awaits(other);
  state_ = State::running;
  return true;
}

Co<bool> LogLock::whenRunning() {
  while (!locks_->areWaitsEnded_ || op_ == LogOp::close) {
    if (mayRun()) co_return true;
    co_await locks_->changed();
  }
  co_return false;
}

void LogLock::pause() {
  state_ = State::paused;
  if (locks_ != nullptr) locks_->notify();
}

bool LogLock::resume() {
  if (isCancelled() || locks_->conflictBesides(this, op_, segments_) >= Conflict::waits) return false;
  state_ = State::running;
  return true;
}

bool LogLock::mayChange(Offset segment) const {
  const bool changes = op_ == LogOp::deleteSegments || op_ == LogOp::replace || op_ == LogOp::truncate;
  if (!changes || isCancelled() || state_ != State::running || !shareSegments(segments_, oneSegment(segment)))
    return false;
  return std::ranges::none_of(locks_->locks_, [&](const LogLock* other) {
    const bool excludes =
        conflictOf(op_, other->op_) >= Conflict::waits && conflictOf(other->op_, op_) >= Conflict::waits;
    return other != this && other->state_ == State::running && excludes &&
           shareSegments(other->segments_, oneSegment(segment));
  });
}

}  // namespace mq::storage
