// The response to either form of AlterConfigs.
#pragma once
#include "planner/requests.h"

namespace mq::kafka {

template <class WireResponse>
WireResponse toldPerResource(const planner::AlterConfigsResponse& altered) {
  WireResponse response;
  for (const auto& resource : altered.resources) {
    auto& into = response.responses.emplace_back();
    into.resourceType = static_cast<int8_t>(resource.resource.type);
    into.resourceName = resource.resource.name;
    into.errorCode = resource.result.errorCode();
    into.errorMessage.reset();
    if (!resource.result) into.errorMessage = resource.result.failure().message;
  }
  return response;
}

}  // namespace mq::kafka
