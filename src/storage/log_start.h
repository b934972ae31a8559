// LogStart: the start offset of one log, and the deletion of segments below it. DeleteRecords, retention (retention.h)
// and a full disk move the start. It is stored before any file is deleted.
#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/coro.h"
#include "storage/committed_segments.h"
#include "storage/log.h"

namespace mq::storage {

// The segments as retention sees them.
std::vector<SegmentInfo> agedSegments(const LogParts& log);

class LogStart {
 public:
  using Answer = kj::Own<kj::PromiseFulfiller<Result<Offset>>>;  // null: nobody waits
  struct Trimmable {
    WallMs lastAppend;
    uint64_t bytes;
    Offset end;
  };

  LogStart(LogParts& log, Offset start) : log_(log), start_(start), storedStart_(start) {}

  Offset offset() const { return start_; }
  bool isStored() const { return storedStart_ >= start_; }

  // As in Log.
  kj::Promise<Result<Offset>> deleteRecordsTo(Offset offset);
  void limitRetention(RetentionOwner owner, RetentionLimits limits) { limits_[static_cast<size_t>(owner)] = limits; }
  void setHiddenEnd(Offset end) { hiddenEnd_ = end; }
  Offset hiddenEnd() const { return hiddenEnd_ > start_ ? hiddenEnd_ : Offset(0); }  // 0: none of them is left
  void enforceRetention();
  RetentionRules retentionRules() const;
  bool isStalled() const;

  std::vector<SegmentInfo> committedSegments();

  std::optional<Trimmable> trimmable() const;  // the oldest segment, if a full disk may delete it early
  kj::Promise<bool> trimTo(Offset start);      // its files are unlinked at once; false: it could not be

  void storeInsideBatch(Offset base);  // the first segment begins at `base`, below the start
  void restartAt(Offset offset) { start_ = offset; }
  Co<std::optional<Failure>> storeNewStart();        // after restartAt(), once the segments are gone
  Co<std::optional<Failure>> lowerTo(Offset start);  // the segments reach back to it; throws I/O errors

  void dropSegmentsBelowStart();
  void unlinkLater(std::vector<std::string> paths, Offset first);  // of segments that begin at `first`
  bool eraseBelow(Offset below);                                   // see erasure.h

 private:
  void advanceStart(Offset start, Answer answer);
  void storeStart(Answer answer);
  Co<void> storeStartNow(Offset start, Answer answer);
  void sealIfDeleted();
  void sealIfStalled();
  void seal();
  Offset keepFrom() const;

  LogParts& log_;
  Offset start_;
  Offset storedStart_;  // what a crash would find
  Offset hiddenEnd_{0};
  bool trimming_ = false;
  std::multimap<Offset, kj::Own<kj::PromiseFulfiller<void>>> unlinks_;  // by `first`; each can end its delay
  struct Stall {
    Offset highWatermark;
    Instant since;
    bool lasts = false;  // a later check has found it too
  };
  std::optional<Stall> stall_;
  std::array<RetentionLimits, 2> limits_;  // by RetentionOwner
};

}  // namespace mq::storage
