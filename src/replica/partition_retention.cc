// What a topic's retention.policy means for a replica. Retention deletes only what the policy has released on the
// leader. A follower has no decision, so it only follows the leader's log start.
#include "replica/partition.h"

namespace mq::replica {

std::vector<storage::SegmentInfo> Partition::segments() const {
  return log_ ? log_->segments() : std::vector<storage::SegmentInfo>();
}

Offset Partition::retentionKeepFrom() const {
  return settings_.retentionPolicy.empty() ? Offset(INT64_MAX) : policyKeepFrom_;
}

void Partition::setPolicyKeepFrom(Offset offset) {
  policyKeepFrom_ = offset;
  if (log_ == nullptr) return;
  // Local retention of a tiered partition deletes only copies. There the policy limits the start of the tier.
  log_->limitRetention(storage::RetentionOwner::policy,
                       {.keepFrom = settings_.remoteStorage ? Offset(INT64_MAX) : retentionKeepFrom()});
}

}  // namespace mq::replica
