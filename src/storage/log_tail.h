// LogTail: decides when the active segment of a log collects its appends in a TailFile.
//
// Only small appends of a busy log go there, and only those whose acknowledgement waits for the journal or for a sync.
// The shard writes the tail before any other append, when it is full, and after a second.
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
