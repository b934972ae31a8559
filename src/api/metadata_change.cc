#include "api/metadata_change.h"

#include "admin/settings.h"
#include "api/key_store_trial.h"
#include "api/routes/tables.h"

namespace mq::api {
namespace {

constexpr std::string_view kCatchUpRoute = "cluster.catch-up";

// Shows nothing, so it checks no access.
Reply catchUp(Call& call) {
  co_await call.context.feed().reached(call.integer("offset"));
  co_await call.context.whenOpened();
  co_return Json::object();
}

constexpr Route kMetadataChangeRoutes[] = {{.name = kCatchUpRoute, .handle = catchUp},
                                           {.name = kTryKeyStoresRoute, .handle = tryKeyStoresHere}};

}  // namespace

Co<void> whenBrokersCaughtUp(Call& call) {
  if (call.isDryRun()) co_return;
  Json arguments = Json::object();
  arguments["offset"] = call.context.image().offset();
  co_await call.askBrokers(kCatchUpRoute, std::move(arguments));
}

Co<Result<void>> changeSettings(Call& call, metadata::ConfigResource resource,
                                std::vector<config::Alteration> changes) {
  planner::AlterConfigsRequest request{.validateOnly = call.isDryRun()};
  request.resources.push_back({std::move(resource), std::move(changes)});
  const auto response = co_await admin::alterConfigs(call.context, call.principal, std::move(request));
  Result<void> changed = response.resources.at(0).result;
  if (changed) co_await whenBrokersCaughtUp(call);
  co_return changed;
}

std::span<const Route> metadataChangeRoutes() { return kMetadataChangeRoutes; }

}  // namespace mq::api
