// CopyProgress: how far the copy of one partition is behind its source, and how much of it is not committed. Pure.
#pragma once
#include <algorithm>
#include <optional>
#include <vector>

#include "link/status.h"
#include "replica/rate.h"

namespace mq::link {

class CopyProgress {
 public:
  void heard(Offset sourceEnd, Instant now, WallMs wall);
  void appended(OffsetRange offsets, uint64_t bytes, WallMs lastTimestamp, Instant now);
  void committed(Offset highWatermark);

  std::optional<Offset> sourceEnd() const { return sourceEnd_; }
  Instant lastContact() const { return contact_; }
  // The copy has committed all that the source had at this time; -1: no such time is known.
  WallMs caughtUpAt() const { return caughtUpAt_; }
  void noteDeleteRetention(int64_t ms, WallMs now);
  // How long the source keeps the tombstones that it got after this time. They keep their expiry if the setting rises.
  int64_t tombstonesKeptMs(WallMs since) const {
    return since < raisedAt_ ? std::min(formerMs_, retentionMs_) : retentionMs_;
  }
  // The copy takes records that the source has compacted, and is this far behind.
  void tookCompacted(int64_t behindMs, Instant now);
  // The most that it was behind then, for as long as the settings of that time may still arrive. Otherwise 0.
  int64_t behindAtCompactedMs(Instant now) const;
  void forgetCompacted() { behindAtCompactedMs_ = 0; }
  uint64_t uncommittedBytes() const { return uncommittedBytes_; }
  Duration uncommittedFor(Instant now) const { return uncommitted_.empty() ? 0s : now - uncommitted_.front().at; }

  // Fills in the source's end, the contact and the rates, and the lag if `isCopying`. It reads the high watermark.
  void describe(PartitionStatus& status, bool isCopying, Instant now, WallMs wall) const;

 private:
  struct Append {
    Offset end;
    uint64_t bytes = 0;
    WallMs timestamp;
    Instant at;
  };
  struct Goal {  // an end that the source had at some time
    Offset end;
    WallMs at;
  };

  std::optional<Offset> sourceEnd_;
  Instant contact_;
  std::optional<Goal> goal_;
  WallMs heardAt_ = kNoTimestamp, caughtUpAt_ = kNoTimestamp, committedTimestamp_ = kNoTimestamp;
  // delete.retention.ms, when it last rose, and its lowest value between caughtUpAt_ and then.
  int64_t retentionMs_ = INT64_MAX, formerMs_ = INT64_MAX;
  WallMs raisedAt_ = kNoTimestamp;
  int64_t behindAtCompactedMs_ = 0;
  Instant tookCompactedAt_;
  std::vector<Append> uncommitted_;
  uint64_t uncommittedBytes_ = 0;
  replica::Rate bytes_, records_, sourceRecords_;
};

}  // namespace mq::link
