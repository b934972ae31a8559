// LocalRetention: deletes one replica's local copies of tiered records.
//
// It reads the objects back right before each deletion. It also reads back new objects, and those that the local log
// has at a start, so that a loss is reported early and a full disk knows which segments it may delete.
#pragma once
#include "replica/partition.h"
#include "tier/plans.h"
#include "tier/work_context.h"

namespace mq::tier {

class LocalRetention {
 public:
  LocalRetention(WorkContext& context, replica::Partition& partition);

  void tick();
  // `segments` are those of the log, and not empty. Records below the result's start go whatever their age.
  storage::RetentionRules rules(const storage::Log& log, Segments segments, Offset keepFrom = Offset(INT64_MAX)) const;
  const std::optional<std::string>& problem() const { return problem_; }

 private:
  const metadata::TierHead& head() const { return *partition_.tierHead(); }
  storage::Log* log() const;  // null: there is nothing to do
  Offset dueStart(Offset keepFrom) const;
  void deleteBelow(Offset keepFrom);
  std::optional<OffsetRange> dueForReadBack() const;
  Co<void> readBackAndDelete();
  void noteFailure(const Failure& why);

  WorkContext& context_;
  Shard& shard_;
  replica::Partition& partition_;
  bool isReading_ = false;
  bool hasFailed_ = false;
  Instant retryAt_;
  Backoff backoff_;
  std::optional<std::string> problem_;
  Tasks tasks_;
};

}  // namespace mq::tier
