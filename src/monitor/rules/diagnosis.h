// Judges the facts that any Kafka client can gather. Health, `mq doctor` and the sweep are views of the result. Pure.
#pragma once
#include <set>
#include <span>

#include "admin/conditions.h"
#include "admin/diagnosis.h"
#include "monitor/finding.h"

namespace mq::monitor {

struct UnhealthyPartition {
  std::string name, detail;
};

struct Diagnosis {
  std::vector<Finding> findings;  // problems first
  // What the findings are about.
  std::vector<UnhealthyPartition> offline, underReplicated;
  size_t underMinInSync = 0;      // so many at the start of `underReplicated` are known to reject acks=all
  std::set<int32_t> brokersDown;  // that hold replicas

  std::span<const UnhealthyPartition> rejectingWrites() const {
    return std::span(underReplicated).first(underMinInSync);
  }
  bool isHealthy() const;
  std::vector<metrics::Condition> conditions() const;
};

Diagnosis diagnose(const admin::Facts& facts);

// Set if every reachable broker knows that it has no quorum. DescribeQuorum would only time out then.
std::optional<std::string> reportedQuorumLoss(const admin::Facts& facts);

}  // namespace mq::monitor
