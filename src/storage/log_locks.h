// LogLocks: which operations on the files of one log may overlap. README.md shows the table. Belongs to the log's
// shard.
//
// An operation counts from its request, also while it waits, so later ones cannot starve it. It waits for those that
// run and for those that were requested before it. Two operations on different segments never conflict.
#pragma once
#include <cstdint>
#include <vector>

#include "base/types.h"
#include "runtime/coro.h"
#include "storage/waiters.h"

namespace mq::storage {

enum class LogOp : uint8_t {
  // These end within the turn in which they begin.
  append,    // also a roll
  markGaps,  // a replica notes in the file `compacted` that offsets are missing
  deleteSegments,
  // These take longer.
  validate,  // a pool checks batches that are not in the log yet
  sync,      // also a step of write-back
  list,      // the log enters the list of partitions
  derive,
  storeStart,
  checkIndexes,  // and rebuild them
  scan,          // scrubbing or a producer snapshot opens segments by name
  repair,
  clean,    // compaction reads segments and writes new ones beside them
  replace,  // compaction puts them in place
  truncate,
  prepend,
  move,        // the files are copied to another disk
  switchDisk,  // the end of a move, or the choice of the first disk
  close,       // a stop or a removal
};
inline constexpr size_t kLogOpCount = static_cast<size_t>(LogOp::close) + 1;

// What a later operation does when it meets an earlier one. Of several, the last in this order counts.
enum class Conflict : uint8_t {
  runs,
  cancels,  // it runs, and the earlier one must drop its result
  waits,    // an earlier one that is between two steps is cancelled instead
  refused,
};
Conflict conflictOf(LogOp later, LogOp earlier);

// The base offsets of the segments that an operation uses.
inline constexpr OffsetRange kAllSegments{Offset(0), Offset(INT64_MAX)};
inline OffsetRange oneSegment(Offset base) { return {base, base + 1}; }

class LogLocks;

// One operation, from its request until this object is destroyed or assigned to. It may outlive the log. Only the
// log's shard may move it, so the `done` of a pool job holds it by a pointer.
class LogLock {
 public:
  LogLock() = default;
  LogLock(LogLock&& other) noexcept { *this = std::move(other); }
  LogLock& operator=(LogLock&& other) noexcept;
  ~LogLock() { release(); }

  explicit operator bool() const { return locks_ != nullptr; }
  bool isCancelled() const { return isCancelled_ || locks_ == nullptr; }  // also once the log is gone

  bool mayRun();           // whether nothing is left to wait for. It runs from then on
  Co<bool> whenRunning();  // waits for that. False: endWaits() was called first
  void pause();            // between two steps: nobody waits for it
  bool resume();           // false: it was cancelled, or must give way to another operation

  // Whether it runs, and may remove, replace or truncate this segment.
  bool mayChange(Offset segment) const;

 private:
  friend class LogLocks;
  enum class State : uint8_t { waiting, running, paused };
  void release();

  LogLocks* locks_ = nullptr;
  OffsetRange segments_;
  LogOp op_ = LogOp::append;
  State state_ = State::waiting;
  bool isCancelled_ = false;
};

class LogLocks {
 public:
  LogLocks() = default;
  ~LogLocks();
  KJ_DISALLOW_COPY(LogLocks);

  // What the operation would meet now.
  Conflict conflict(LogOp op, OffsetRange segments = kAllSegments) const;
  bool admits(LogOp op, OffsetRange segments = kAllSegments) const { return conflict(op, segments) < Conflict::waits; }
  bool refuses(LogOp op, OffsetRange segments = kAllSegments) const {
    return conflict(op, segments) == Conflict::refused;
  }
  bool has(LogOp op) const { return (held_ & bitOf(op)) != 0; }

  LogLock request(LogOp op, OffsetRange segments = kAllSegments);  // it is not refused, but may have to wait
  LogLock begin(LogOp op, OffsetRange segments = kAllSegments);    // it is admitted

  // Resolves at the next release or notify(). Whoever else changes what a waiter of this log tests calls notify().
  kj::Promise<void> changed() { return waiters_.wait(); }
  void notify() { waiters_.notify(); }
  // The log is offline, removed or closing. Only LogOp::close still waits, because running jobs refer to the log.
  void endWaits();

  static constexpr uint32_t bitOf(LogOp op) { return uint32_t{1} << static_cast<int>(op); }

 private:
  friend class LogLock;
  Conflict conflictBesides(const LogLock* own, LogOp op, OffsetRange segments) const;

  std::vector<LogLock*> locks_;  // in the order of their requests
  uint32_t held_ = 0;            // their operations
  bool areWaitsEnded_ = false;
  Waiters waiters_;
};

}  // namespace mq::storage
