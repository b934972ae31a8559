// DescribeAcls (KIP-140): the ACLs that match a filter, grouped by resource pattern.
#include "admin/acls.h"
#include "kafka/handlers/acl_messages.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"

namespace mq::kafka {

wire::DescribeAclsResponse describeAcls(Request& request, wire::DescribeAclsRequest asked) {
  const auto acls = admin::describeAcls(request.server, request.session.principal, aclFilterOf(std::move(asked)));
  wire::DescribeAclsResponse response;
  response.errorCode = acls.errorCode();
  response.errorMessage = messageOf(acls);
  if (!acls) return response;
  const metadata::Acl* previous = nullptr;
  for (const metadata::Acl& acl : *acls) {
    if (previous == nullptr || previous->resource != acl.resource || previous->pattern != acl.pattern ||
        previous->name != acl.name) {
      response.resources.push_back({.resourceType = static_cast<int8_t>(acl.resource),
                                    .resourceName = acl.name,
                                    .patternType = static_cast<int8_t>(acl.pattern)});
    }
    previous = &acl;
    response.resources.back().acls.push_back({.principal = acl.principal,
                                              .host = acl.host,
                                              .operation = static_cast<int8_t>(acl.operation),
                                              .permissionType = static_cast<int8_t>(acl.permission)});
  }
  return response;
}

}  // namespace mq::kafka
