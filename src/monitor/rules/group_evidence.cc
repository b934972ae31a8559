#include "monitor/rules/group_evidence.h"

namespace mq::monitor {

std::vector<TopicPartition> GroupEvidence::uncommitted() const {
  std::vector<TopicPartition> partitions;
  const auto owners = view.owners();
  for (const auto& [partition, lag] : view.lags()) {
    if (lag.committed || !owners.contains(partition)) continue;
    const std::optional<PartitionOffsets>& offsets = view.reading.offsets.at(partition);
    if (offsets && offsets->highWatermark > offsets->start) partitions.push_back(partition);
  }
  return partitions;
}

std::vector<Finding> findingsOf(const GroupEvidence& group) {
  std::vector<Finding> findings;
  explainRebalances(group, findings);
  explainLag(group, findings);
  for (Finding& finding : findings) {
    finding.subject = {Subject::Kind::group, group.status().id};
    finding.weight = admin::totalOf(group.view.lags()).records;
  }
  return findings;
}

std::string lagCommand(const GroupEvidence& group) {
  return fmt::format("mq group lag {}", operandWords({group.status().id}));
}

std::string historyCommand(const GroupEvidence& group) {
  return fmt::format("mq group history {}", operandWords({group.status().id}));
}

std::string kickCommand(const GroupEvidence& group, const coordinator::MemberStatus& member) {
  return fmt::format("mq group kick {}", operandWords({group.status().id, member.instance.value_or(member.id)}));
}

}  // namespace mq::monitor
