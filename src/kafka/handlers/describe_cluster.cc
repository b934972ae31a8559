#include "admin/cluster.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "plugin/file_state.h"
#include "plugin/names.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_cluster_response.h"

namespace mq::kafka {

namespace {
constexpr int8_t kBrokers = 1;
constexpr int8_t kControllers = 2;
}  // namespace

Co<wire::DescribeClusterResponse> describeCluster(Request& request, wire::DescribeClusterRequest asked) {
  Server& server = request.server;
  wire::DescribeClusterResponse response;
  response.endpointType = asked.endpointType;
  if (asked.endpointType != kBrokers) {
    response.errorCode =
        asked.endpointType == kControllers ? Error::mismatchedEndpointType : Error::unsupportedEndpointType;
    response.errorMessage = fmt::format("endpoint type {} was asked for on a listener of brokers, which is type {}",
                                        asked.endpointType, kBrokers);
    co_return response;
  }
  // As in Kafka, every client may see the brokers. mq's own fields need a permission.
  if (asked.includeConditions || asked.includePlugins) {
    if (auto allowed = authorizeCluster(request); !allowed) {
      response.errorCode = allowed.errorCode();
      response.errorMessage = allowed.failure().message;
      co_return response;
    }
  }
  response.clusterId = server.image().clusterId().toString();
  for (const auto& [id, broker] : server.image().brokers()) {
    if (!server.isListed(*broker) && !asked.includeFencedBrokers) continue;
    auto endpoint = server.endpoint(*broker, request.session);
    if (!endpoint) continue;
    response.brokers.push_back({.brokerId = id.value(),
                                .host = endpoint->host,
                                .port = endpoint->port,
                                .rack = endpoint->rack,
                                .isFenced = !server.isListed(*broker)});
  }
  response.controllerId = server.brokerForAdmins(server.endpoints(request.session)).value();
  if (asked.includeClusterAuthorizedOperations)
    response.clusterAuthorizedOperations = authorizedOperations(request, security::Resource::cluster());
  if (asked.includeConditions) {
    auto conditions = co_await admin::listConditions(server, request.session.principal);
    for (metrics::Condition& condition : std::move(conditions).value_or(std::vector<metrics::Condition>()))
      response.conditions.push_back({.name = std::move(condition.name),
                                     .isProblem = condition.isProblem,
                                     .summary = std::move(condition.summary),
                                     .items = std::move(condition.items)});
  }
  if (asked.includePlugins) {
    for (const plugin::PluginInfo& info : server.plugins().describe())
      response.plugins.push_back({.name = info.name,
                                  .version = info.version,
                                  .description = info.description,
                                  .path = info.path,
                                  .provides = plugin::providedBy(info),
                                  .calls = static_cast<int64_t>(info.stats.calls),
                                  .failures = static_cast<int64_t>(info.stats.failures),
                                  .hungCalls = static_cast<int64_t>(info.stats.hung),
                                  .isFailing = info.stats.failing,
                                  .lastError = info.stats.lastError});
    for (auto& loaded : response.plugins)
      loaded.fileState =
          co_await server.shard().run(Pool::plugin, [path = loaded.path] { return plugin::stateOfFile(path); });
  }
  co_return response;
}

}  // namespace mq::kafka
