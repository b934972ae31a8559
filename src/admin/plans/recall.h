// The next step of a recall from tiered storage. The caller applies it, and plans again until it is complete.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "wire/tier_response.h"

namespace mq::admin {

struct Recall {
  std::map<std::string, std::optional<std::string>> settings;  // of the topic, to set or unset; none: it is not tiered
  std::string progress;  // what the recall has achieved and waits for; empty when it is complete
  uint64_t tieredBytes = 0;
};
Recall planRecall(const std::vector<wire::TierResponse::TierPartition>& rows);

}  // namespace mq::admin
