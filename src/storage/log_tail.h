// LogTail: decides when the active segment of a log collects its appends in a TailFile.
//
// Only small appends of a busy log go there, and only those whose acknowledgement waits for the journal or for a sync.
// The shard writes the tail before any other append, when it is full, and after a second.
//
// Disk space is reserved for a tail, so there are tails only on ext4 and XFS, where a reservation holds. With acks=0,
// durability=page-cache, low disk space or no memory left, an append is written at once. So it is for a while after a
// slow reservation.
//
// log.tail.bytes limits the sum of the tails. A tail keeps its file open, so that limit is lowered to a share of the
// descriptors. Several disks divide it, and each gets at least one tail. An unsent response keeps the tails that it
// reads.
#pragma once
#include "storage/segment.h"

namespace mq::storage {

class LogParts;

class LogTail {
 public:
  explicit LogTail(LogParts& log) : log_(log) {}

  // Begins, keeps or ends the tail for the next Segment::append(). Throws as that does.
  void prepare(Segment& active, bool awaitsDurability, uint64_t bytes);
  void end() { write(true); }  // before the file is opened by its path; a failure takes the directory offline

 private:
  void write(bool ends);
  bool countWrite();  // true: the log is busy

  LogParts& log_;
  Instant countedSince_;
  uint32_t writes_ = 0;
  bool wasBusy_ = false;
  bool endsSoon_ = false;
};

}  // namespace mq::storage
