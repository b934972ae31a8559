// JournalThreshold: from which size of commits a log syncs its own segment, while the disk is short of throughput. The
// journal writes each byte twice, but saves operations. Pure.
#pragma once
#include "runtime/disk_meter.h"

namespace mq {

class JournalThreshold {
 public:
  explicit JournalThreshold(DiskSizes sizes) : bytesMin_(sizes.ownSyncBytesMin) {}

  void move(const DiskReading& reading, Instant now);
  uint64_t bytes() const { return bytes_; }
  bool isLowered() const { return bytes_ != UINT64_MAX; }
  // The disk's operations in a second, while they are known to be too few for syncs outside the journal.
  std::optional<double> operationsMax(Instant now) const {
    return now < staysInJournalUntil_ ? std::optional(operationsMax_) : std::nullopt;
  }

 private:
  const uint64_t bytesMin_;
  uint64_t bytes_ = UINT64_MAX;
  double operationsMax_ = 0;        // per second; 0: they were not short since the disk last had room
  double operationsInJournal_ = 0;  // per second, when the disk was last at its limit with all logs in the journal
  Instant staysInJournalUntil_;
};

}  // namespace mq
