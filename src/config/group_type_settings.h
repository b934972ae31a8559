// The rows of share groups and streams groups, in the group table and in the broker table, and their checks.
#pragma once
#include "config/group_settings.h"

namespace mq::config {

std::span<const Setting> groupTypeRows();
std::span<const Setting> groupTypeBrokerRows();

struct GroupViolation {
  std::string setting;
  std::string text;
};
// Values outside the broker's bounds come first. `prefix` goes before the names in the texts.
std::vector<GroupViolation> groupTypeViolations(const GroupLimits& limits, const AllGroupSettings& settings,
                                                std::string_view prefix = "");
void checkGroupTypeDefaults(const BrokerSettings& broker, std::vector<std::string>& problems);

}  // namespace mq::config
