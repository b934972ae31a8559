// One verdict on a cluster, from the Facts that a front end has gathered. Pure.
#pragma once
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "admin/diagnosis.h"

namespace mq::admin {

struct UnhealthyPartition {
  std::string name, detail;
};

struct ClusterHealth {
  std::string unreachable;  // why no broker could be asked
  std::vector<UnhealthyPartition> offline, underReplicated;
  std::set<int32_t> brokersDown;  // that hold replicas
  std::vector<metrics::Condition> conditions;

  bool isHealthy() const {
    return unreachable.empty() && offline.empty() && underReplicated.empty() && brokersDown.empty() &&
           std::ranges::none_of(conditions, &metrics::Condition::isProblem);
  }
};

// A fenced broker counts as down, like one that `facts.nodes` lacks.
ClusterHealth healthOf(const Facts& facts);

// Takes the place of a broker's conditions for a user who may not see them.
metrics::Condition deniedConditions();
// The brokers' conditions, each once with the items of all brokers. Leaves out those that repeat what Metadata shows.
std::vector<metrics::Condition> mergedConditions(const Facts& facts);
// By partition ("orders-3"): why it has no leader, where a broker says so.
std::map<std::string, std::string> leaderlessReasons(const Facts& facts);

}  // namespace mq::admin
