// UpdateFeatures (KIP-584): finalized levels of what a cluster can be told to do otherwise, all that are asked for or
// none. A feature of admin::kFixedFeatures can only be set to its level.
#include "admin/cluster.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/update_features_request.h"
#include "wire/update_features_response.h"

namespace mq::kafka {

Co<wire::UpdateFeaturesResponse> updateFeatures(Request& request, wire::UpdateFeaturesRequest asked) {
  using Kind = planner::UpdateFeaturesRequest::Kind;
  planner::UpdateFeaturesRequest wish{.features = {}, .validateOnly = asked.validateOnly};
  std::vector<std::string> names;
  for (auto& update : asked.featureUpdates) {
    Kind kind = static_cast<Kind>(update.upgradeType);
    if (request.version == 0) kind = update.allowDowngrade ? Kind::safeDowngrade : Kind::upgrade;
    names.push_back(update.feature);
    wish.features.push_back({std::move(update.feature), update.maxVersionLevel, kind});
  }
  const auto updated =
      co_await admin::updateFeatures(request.server, request.session.principal, std::move(wish), asked.timeoutMs);
  wire::UpdateFeaturesResponse response;
  response.errorCode = updated.errorCode();
  response.errorMessage = messageOf(updated);
  if (request.version <= 1) {
    for (auto& name : names)
      response.results.push_back(
          {.feature = std::move(name), .errorCode = response.errorCode, .errorMessage = response.errorMessage});
  }
  co_return response;
}

}  // namespace mq::kafka
