// Tells from the brokers' conditions that the quorum is lost, so that a survey need not wait for it. Pure.
#pragma once
#include <algorithm>
#include <optional>
#include <string>

#include "admin/diagnosis.h"

namespace mq::admin {

// Set if every reachable broker knows that it has no quorum. DescribeQuorum would only time out then.
inline std::optional<std::string> reportedQuorumLoss(const Facts& facts) {
  std::optional<std::string> reason;
  for (const NodeFacts& node : facts.nodes) {
    if (node.unreachable) continue;
    auto lost = std::ranges::find(node.conditions, kNoQuorumCondition, &metrics::Condition::name);
    if (lost == node.conditions.end() || lost->items.empty()) return std::nullopt;
    if (!reason) reason = lost->items.front();
  }
  return reason;
}

}  // namespace mq::admin
