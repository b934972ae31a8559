// What only the leaders know about a share group: its locks, and the findings about its records.
#pragma once
#include "api/explain/finding.h"

namespace mq::api {

Co<void> explainShares(Call& call, std::string group, Explanation& into);  // asks all brokers
// Of all groups, for the partitions that this broker leads. A null principal sees everything.
Co<std::vector<Finding>> ownShareConcerns(Call& call, const security::Principal* principal);

std::span<const Route> shareRoutes();

}  // namespace mq::api
