// DeleteAcls (KIP-140): deletes the ACLs that match each filter, and lists them.
#include "admin/acls.h"
#include "kafka/handlers/acl_messages.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/delete_acls_request.h"
#include "wire/delete_acls_response.h"

namespace mq::kafka {

Co<wire::DeleteAclsResponse> deleteAcls(Request& request, wire::DeleteAclsRequest asked) {
  std::vector<metadata::AclFilter> filters;
  filters.reserve(asked.filters.size());
  for (auto& filter : asked.filters) filters.push_back(aclFilterOf(std::move(filter)));
  const auto results = co_await admin::deleteAcls(request.server, request.session.principal, std::move(filters));
  wire::DeleteAclsResponse response;
  for (const auto& deleted : results) {
    auto& into = response.filterResults.emplace_back();
    into.errorCode = deleted.errorCode();
    into.errorMessage = messageOf(deleted);
    if (!deleted) continue;
    for (const metadata::Acl& acl : *deleted) {
      into.matchingAcls.push_back({.errorMessage = std::nullopt,
                                   .resourceType = static_cast<int8_t>(acl.resource),
                                   .resourceName = acl.name,
                                   .patternType = static_cast<int8_t>(acl.pattern),
                                   .principal = acl.principal,
                                   .host = acl.host,
                                   .operation = static_cast<int8_t>(acl.operation),
                                   .permissionType = static_cast<int8_t>(acl.permission)});
    }
  }
  co_return response;
}

}  // namespace mq::kafka
