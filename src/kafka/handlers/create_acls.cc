// CreateAcls (KIP-140).
#include "admin/acls.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/create_acls_request.h"
#include "wire/create_acls_response.h"

namespace mq::kafka {

Co<wire::CreateAclsResponse> createAcls(Request& request, wire::CreateAclsRequest asked) {
  std::vector<metadata::Acl> acls;
  acls.reserve(asked.creations.size());
  for (auto& creation : asked.creations) {
    acls.push_back({.resource = static_cast<metadata::AclResource>(creation.resourceType),
                    .pattern = static_cast<metadata::AclPattern>(creation.resourcePatternType),
                    .name = std::move(creation.resourceName),
                    .principal = std::move(creation.principal),
                    .host = std::move(creation.host),
                    .operation = static_cast<metadata::AclOperation>(creation.operation),
                    .permission = static_cast<metadata::AclPermission>(creation.permissionType)});
  }
  const auto results = co_await admin::createAcls(request.server, request.session.principal, std::move(acls));
  wire::CreateAclsResponse response;
  for (const Result<void>& result : results)
    response.results.push_back({.errorCode = result.errorCode(), .errorMessage = messageOf(result)});
  co_return response;
}

}  // namespace mq::kafka
