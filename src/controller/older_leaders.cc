#include "controller/older_leaders.h"

#include <algorithm>

namespace mq::controller::older_leaders {

bool mayExist(const PartitionRules& rules) { return rules.clusterVersion < metadata::kClusterVersionEligibility; }

void dropEligible(metadata::Partition& partition, const PartitionRules& rules) {
  if (mayExist(rules) && partition.leader != kNoNode && partition.isr.size() >= rules.minInSync)
    partition.eligibleLeaders.clear();
}

void keepSecondCandidate(metadata::Partition& partition, const std::vector<NodeId>& isrBefore,
                         const PartitionRules& rules) {
  if (!mayExist(rules) || rules.clusterVersion == 0) return;  // level 0 compares no logs
  if (partition.leader == kNoNode || candidatesOf(partition).size() != 1) return;
  const auto left = std::ranges::find_if(isrBefore, [&](NodeId node) { return node != partition.leader; });
  if (left == isrBefore.end() || std::ranges::count(partition.replicas, *left) == 0) return;
  partition.eligibleLeaders = {*left};
  partition.unverified = metadata::UnverifiedReplicas({*left});
}

void settleUnverified(metadata::Partition& partition, const PartitionRules& rules) {
  for (const NodeId node : partition.unverified.nodes()) Elections::leave(partition, node);
  Elections::trimEligible(partition, rules);
}

std::vector<metadata::Record> dropAllEligible(const Elections& elections) {
  return elections.change([](const metadata::Partition& partition) { return !partition.eligibleLeaders.empty(); },
                          [](metadata::Partition& partition, const PartitionRules& rules, const TopicIdPartition&) {
                            Elections::trimEligible(partition, rules);
                          });
}

metadata::ImageRef lowerLevel(const metadata::Image& image, std::vector<metadata::Record>& records) {
  if (image.level(metadata::kClusterVersion) < metadata::kClusterVersionEligibility) return nullptr;
  const std::vector<metadata::Record> change{
      metadata::FeatureRecord{metadata::kClusterVersion, metadata::kClusterVersionEligibility - 1, {}}};
  records.push_back(change.front());
  return metadata::apply(std::make_shared<const metadata::Image>(image), change, image.offset() + 1, image.epoch())
      .image;
}

}  // namespace mq::controller::older_leaders
