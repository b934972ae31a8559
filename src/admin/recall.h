// The progress of a recall from tiered storage. Pure.
#pragma once
#include <string>
#include <vector>

#include "wire/tier_response.h"

namespace mq::admin {

// What the recall of these partitions has achieved and what it waits for; empty when it is complete.
std::string recallProgress(const std::vector<wire::TierResponse::TierPartition>& rows);

}  // namespace mq::admin
