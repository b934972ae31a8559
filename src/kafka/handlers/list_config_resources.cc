// ListConfigResources (KIP-1142): what has, or can have, a configuration. Version 0 was a list of client metrics alone.
#include <set>

#include "admin/settings.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/list_config_resources_request.h"
#include "wire/list_config_resources_response.h"

namespace mq::kafka {

wire::ListConfigResourcesResponse listConfigResources(Request& request, wire::ListConfigResourcesRequest asked) {
  using metadata::ResourceType;
  wire::ListConfigResourcesResponse response;

  std::set<ResourceType> types;
  for (int8_t number : asked.resourceTypes) {
    auto type = admin::configResourceType(number);
    if (!type) {
      response.errorCode = Error::unsupportedVersion;
      return response;
    }
    types.insert(*type);
  }
  if (request.version == 0) types = {ResourceType::clientMetrics};
  if (types.empty()) {  // without limits, whose type Kafka's clients do not know
    types = {ResourceType::topic, ResourceType::broker, ResourceType::brokerLogger, ResourceType::clientMetrics,
             ResourceType::group};
  }
  auto resources = admin::listConfigResources(request.server, request.session.principal, types);
  response.errorCode = resources.errorCode();
  if (!resources) return response;
  for (metadata::ConfigResource& resource : *resources)
    response.configResources.push_back(
        {.resourceName = std::move(resource.name), .resourceType = static_cast<int8_t>(resource.type)});
  return response;
}

}  // namespace mq::kafka
