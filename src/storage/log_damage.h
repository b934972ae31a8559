// LogRepair: the known damage of one log, and its repair with another replica's bytes. Readers tell the Scrubber where
// they have failed, and only the Scrubber and the recovery say what is damaged.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/coro.h"
#include "storage/damage.h"
#include "storage/log.h"
#include "storage/recovery.h"

namespace mq::storage {

struct ScrubTarget {
  uint64_t replacement = 0;  // as in HeldSegment
  std::string path;
  std::string directory;
  SegmentFacts facts;
  BatchRules rules;
  FileRef tail;  // if not null, it is read instead of the file at `path`
};

class LogRepair {
 public:
  explicit LogRepair(LogParts& log) : log_(log) {}

  void adopt(const RecoveredLog& recovered);
  std::vector<Offset> toRemember() const;  // for the next start

  // As in Log.
  std::vector<OffsetRange> damage() const;
  bool isUnreadable() const;
  std::optional<Offset> unreadableSegment() const { return isUnreadable() ? unreadable_ : std::nullopt; }
  kj::Promise<Mended> mend(Offset first, Buffer copy);
  std::optional<LastBatch> unconfirmedBatch() const;
  void confirmLastBatch() { unconfirmed_.reset(); }
  void limitLastEpoch(LeaderEpoch current);
  // The damaged batch that holds the offset, or else the next one.
  std::optional<OffsetRange> damageFrom(Offset offset) const;

  // The position after the last damage before the offset, in the segment with that base; 0: there is none.
  uint64_t behindDamage(Offset base, Offset offset) const;
  // Where the first damage above the offset begins, if that is a known place in this segment.
  std::optional<SegmentPlace> nextDamage(const SegmentFacts& segment, Offset offset) const;

  BatchRules rulesOf(const SegmentFacts& segment);  // it may throw, as SegmentList::gapsEnd()
  std::vector<EpochStart> epochsOf(OffsetRange offsets) const;
  // A link's source, or a controller from a backup, can give a batch a lower epoch than an earlier one has.
  void noteFallenEpoch();
  bool epochsFall() const { return epochsFall_; }

  std::optional<ScrubTarget> scrubTarget(Offset offset);  // the segment that holds it; nullopt: not now
  bool isUnchanged(const ScrubTarget& target);            // but for appends and what cancels a lock
  void damageFound(const Damage& damage);
  void unreadableFound(Offset segment, const std::string& why);
  void wasRead(Offset segment);  // to its end
  // A job has failed on some file of the segment. If that happens again soon, the segment counts as unreadable.
  void readFailed(Offset segment, const kj::Exception& reason);
  Failure stateUnknown(Offset damaged);  // a replay of producers has met damage there

  void forgetBelow(Offset end);  // of a segment that is deleted or rewritten
  void forgetFrom(Offset end);
  void forgetSegmentsFrom(Offset base);

 private:
  void report(const Damage& damage);
  Co<Mended> mendNow(Offset first, std::shared_ptr<const Buffer> copy);

  LogParts& log_;
  std::map<Offset, Damage> damaged_;  // by first offset; also below the log start, for behindDamage()
  std::optional<Offset> unreadable_;  // base of a segment that could not be read
  Duration rereadAfter_{0};
  bool awaitsReread_ = false;
  std::optional<std::pair<Offset, Instant>> lastFailure_;  // of readFailed()
  std::optional<LastBatch> unconfirmed_;
  bool epochsFall_ = false;
};

}  // namespace mq::storage
