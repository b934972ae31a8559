// LogTail: decides when the appends of one log are deferred, that is, kept in a TailFile and written later.
//
// A log has a tail while it is busy, and ends it a second or two after that. An append is deferred only if its
// acknowledgement waits for the journal or for a sync, which writes the tail first. Any other append, and one that
// finds no memory or no reserved space, waits until the tail is written and then goes to the file at once. So a slow
// disk stops producers at the budget, and the file never has a hole.
#pragma once
#include <memory>
#include <vector>

#include "runtime/coro.h"
#include "storage/log_locks.h"
#include "storage/segment.h"

namespace mq::storage {

class LogParts;

class LogTail {
 public:
  explicit LogTail(LogParts& log);
  ~LogTail();
  KJ_DISALLOW_COPY(LogTail);

  // Before an append is queued; `bytes` includes what is queued already. After false, the appender's pump() is called
  // when it is worth asking again.
  bool admits(bool mayDefer, uint64_t bytes);
  // Writes or defers what is queued, as Segment::append().
  void append(Segment& active, bool mayDefer, std::span<const Bytes> pieces, std::span<const BatchMark> batches);
  void noteRead(const Segment& segment, uint64_t position);

  bool hasUnwritten() const;
  bool isDirect() const;  // its chunks bypass the page cache, so they need no write-back
  // For those who open a segment by its path. They call writeOut() on each file first.
  std::vector<std::shared_ptr<TailFile>> files() const;
  void writeNow();  // blocks, for rare work that blocks anyway
  void drop();      // ends all tails without writing them
  Co<void> end();   // writes and ends all tails; nothing is being appended

 private:
  struct Tails;

  bool isBusy(uint64_t bytes);
  bool isDeferrable(bool mayDefer);
  void begin(Segment& active);
  void tellUse(TailFile& file) const;
  void writeSoon(TailFile::Extent extent);
  bool isWriting() const;
  Co<void> runWrites(LogLock lock);
  Co<void> watch();
  void endWritten(bool evenActive);

  LogParts& log_;
  Instant windowStart_;
  uint64_t windowWeight_ = 0;
  uint64_t rate_ = 0;  // the weight of the last window, per second
  Instant pausedUntil_;
  std::optional<Instant> lastRead_;
  Instant readBehindUntil_;
  std::unique_ptr<Tails> tails_;  // null: the log has none
};

}  // namespace mq::storage
