// Deleted records of a live topic that can still be restored. Clients do not see them, but the replicas and tiered
// storage keep them until they are removed.
//
//   removedBelow <= removeBelow <= start
//   |  being removed  |     kept     |  visible ...
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/types.h"

namespace mq::metadata {

// The start of a partition with its hidden records. It converts to an Offset, but the start that clients see cannot
// pass for it.
struct StoredStart : Offset {
  constexpr StoredStart() = default;
  constexpr explicit StoredStart(Offset offset) : Offset(offset) {}
};

// The limits of a topic's retention. -1 is unlimited.
struct Retention {
  int64_t ms = -1;
  int64_t bytes = -1;
  friend bool operator==(const Retention&, const Retention&) = default;
};
// The larger of each limit.
Retention longerOf(Retention one, Retention other);

// The defaults that a broker was started with.
struct FileRetention {
  Retention limits;
  bool deletes = true;  // log.cleanup.policy has `delete`
  friend bool operator==(const FileRetention&, const FileRetention&) = default;
};

// The largest retention that a topic had before it was lowered. Only that removes records; the present one hides them.
struct FormerRetention {
  Retention limits;
  WallMs loweredAt = kNoTimestamp;  // most recently
  friend bool operator==(const FormerRetention&, const FormerRetention&) = default;
};

// One move of the visible start. It deleted the offsets from `from` up to those of the next step.
struct HidingStep {
  enum class Cause : int8_t { trim, retention };
  Offset from{0};
  WallMs first = kNoTimestamp;  // the step is kept for one window from this time
  WallMs last = kNoTimestamp;   // later than `first` if several moves share the step
  Cause cause = Cause::trim;
  friend bool operator==(const HidingStep&, const HidingStep&) = default;
};
inline constexpr size_t kTrimsKept = 16;  // in each partition. A further one removes the records of the oldest

// Why Hidden::removeBelow was last raised. The numbers are stored.
enum class HiddenRemoval : int8_t {
  none,
  expired,     // the window has ended
  erased,      // by an operator
  space,       // a broker needed the disk space
  notKept,     // the leader has removed them by itself
  laterTrims,  // see kTrimsKept
  unordered,   // the leader has removed them without a report, as retention does
};

// The leader that deleted had this leader epoch in its log. Logs are equal up to the end of an epoch that both have, so
// in any log with that epoch, the records below `to` and below the epoch's end are the deleted ones.
struct HiddenEpoch {
  LeaderEpoch epoch{0};
  Offset to{0};
  friend bool operator==(const HiddenEpoch&, const HiddenEpoch&) = default;
};
inline constexpr size_t kHiddenEpochsMax = 32;

// An unclean election has taken the hidden records from `from` on out of the log, and their offsets go to new records.
// A diverged replica may still have them, and must treat them as deleted.
struct CutHidden {
  Offset from{0};
  HiddenEpoch records;
  friend bool operator==(const CutHidden&, const CutHidden&) = default;
};

struct Hidden {
  Offset start{0};  // clients see nothing below it
  // An unclean election can give the same offsets to new records. So no offset here applies to a later leader epoch.
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset removeBelow{0};   // no restore goes below it, and the leader removes these records
  Offset removedBelow{0};  // the leader has reported that the in-sync replicas start here or later
  HiddenRemoval removal = HiddenRemoval::none;
  std::vector<HidingStep> steps = {};    // oldest first. Removed ones stay for a while, so a restore can name the loss
  std::vector<HiddenEpoch> epochs = {};  // oldest first. They tell the hidden records from those of a diverged log

  bool isKept() const { return removeBelow < start; }
  bool isRemoved() const { return removedBelow >= start; }
  Offset endOf(size_t step) const { return step + 1 < steps.size() ? steps[step + 1].from : start; }
  // The visible start at that time. nullopt: it has not moved since.
  std::optional<Offset> startAt(WallMs time) const;
  // Lowers all offsets to `end`, and drops the steps from there on.
  void limitTo(Offset end);
  friend bool operator==(const Hidden&, const Hidden&) = default;
};
using HiddenRef = std::shared_ptr<const Hidden>;

}  // namespace mq::metadata

template <>
struct fmt::formatter<mq::metadata::StoredStart> : fmt::formatter<mq::Offset> {};
