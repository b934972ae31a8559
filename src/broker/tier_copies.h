// TierCopies: connects one shard's group coordinator to the copier of tier/, which may not know of coordinators.
#pragma once
#include "coordinator/coordinator_shard.h"
#include "tier/restore/cluster_copier.h"

namespace mq::broker {

class TierCopies final : private tier::OffsetsSource {
 public:
  TierCopies(tier::StoreClient& store, controller::MetadataFeed& feed, coordinator::CoordinatorShard coordinator,
             const config::BrokerSettings& settings);
  KJ_DISALLOW_COPY(TierCopies);

  tier::ClusterCopier& copier() { return copier_; }

 private:
  std::vector<Led> led() override;
  Co<Result<tier::OffsetsCopy>> read(int32_t partition) override;

  controller::MetadataFeed& feed_;
  const coordinator::CoordinatorShard coordinator_;
  tier::ClusterCopier copier_;
};

}  // namespace mq::broker
