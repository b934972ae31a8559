#include "cli/client/acl_admin.h"

#include <algorithm>
#include <set>
#include <span>
#include <tuple>

#include "cli/client/failover.h"
#include "wire/create_acls_request.h"
#include "wire/create_acls_response.h"
#include "wire/delete_acls_request.h"
#include "wire/delete_acls_response.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"

namespace mq::cli {
namespace {

constexpr size_t kAclsPerRequest = 500;

// `Message` is a DescribeAclsRequest, or a filter of a DeleteAclsRequest.
template <class Message>
Message aclFilterMessage(const metadata::AclFilter& filter) {
  return {.resourceTypeFilter = static_cast<int8_t>(filter.resource),
          .resourceNameFilter = filter.name,
          .patternTypeFilter = static_cast<int8_t>(filter.pattern),
          .principalFilter = filter.principal,
          .hostFilter = filter.host,
          .operation = static_cast<int8_t>(filter.operation),
          .permissionType = static_cast<int8_t>(filter.permission)};
}

// send(batch) returns one result with an errorCode and an errorMessage for each ACL of the batch.
template <class Send>
AclList changeAclsInBatches(AclList acls, metadata::AclPermission first, Outcome& outcome, Send send) {
  std::ranges::sort(acls, {}, [&](const metadata::Acl& acl) {
    return std::tuple<bool, const metadata::Acl&>(acl.permission != first, acl);
  });
  AclList changed;
  for (std::span<const metadata::Acl> left(acls); !left.empty() && outcome.exitCode() == exitDone;) {
    const auto batch = left.first(std::min(left.size(), kAclsPerRequest));
    left = left.subspan(batch.size());
    const auto results = send(batch);
    if (results.size() != batch.size())
      fail(exitFailed, "the broker returned {} for {}", counted(results.size(), "result"),
           counted(batch.size(), "ACL"));
    for (size_t i = 0; i < batch.size(); ++i) {
      const Error error = results[i].errorCode;
      if (error == Error::none) changed.push_back(batch[i]);
      // An error of the whole request is the same for every ACL, so it is printed once.
      if (i == 0 || error == Error::invalidRequest || error != results[i - 1].errorCode)
        outcome.add(batch[i].toString(), error, results[i].errorMessage);
    }
  }
  return changed;
}

}  // namespace

Result<AclList> describeAcls(Client& client, const std::vector<metadata::AclFilter>& filters) {
  std::set<metadata::Acl> found;
  for (const metadata::AclFilter& filter : filters) {
    const auto response = client.call(aclFilterMessage<wire::DescribeAclsRequest>(filter));
    if (response.errorCode == Error::securityDisabled)
      return Failure(response.errorCode, describeError(response.errorCode, response.errorMessage));
    failOnError("cannot list ACLs", response.errorCode, response.errorMessage);
    for (const auto& resource : response.resources) {
      for (const auto& entry : resource.acls) {
        found.insert({.resource = static_cast<metadata::AclResource>(resource.resourceType),
                      .pattern = static_cast<metadata::AclPattern>(resource.patternType),
                      .name = resource.resourceName,
                      .principal = entry.principal,
                      .host = entry.host,
                      .operation = static_cast<metadata::AclOperation>(entry.operation),
                      .permission = static_cast<metadata::AclPermission>(entry.permissionType)});
      }
    }
  }
  return AclList(found.begin(), found.end());
}

AclList createAcls(Client& client, AclList acls, Outcome& outcome) {
  return changeAclsInBatches(std::move(acls), metadata::AclPermission::deny, outcome,
                             [&](std::span<const metadata::Acl> batch) {
                               wire::CreateAclsRequest request;
                               for (const metadata::Acl& acl : batch) {
                                 request.creations.push_back({.resourceType = static_cast<int8_t>(acl.resource),
                                                              .resourceName = acl.name,
                                                              .resourcePatternType = static_cast<int8_t>(acl.pattern),
                                                              .principal = acl.principal,
                                                              .host = acl.host,
                                                              .operation = static_cast<int8_t>(acl.operation),
                                                              .permissionType = static_cast<int8_t>(acl.permission)});
                               }
                               return callDuringFailover(client, request).results;
                             });
}

AclList deleteAcls(Client& client, AclList acls, Outcome& outcome) {
  return changeAclsInBatches(
      std::move(acls), metadata::AclPermission::allow, outcome, [&](std::span<const metadata::Acl> batch) {
        wire::DeleteAclsRequest request;
        for (const metadata::Acl& acl : batch) {
          request.filters.push_back(aclFilterMessage<wire::DeleteAclsRequest::DeleteAclsFilter>(
              {acl.resource, acl.pattern, acl.name, acl.principal, acl.host, acl.operation, acl.permission}));
        }
        return callDuringFailover(client, request).filterResults;
      });
}

}  // namespace mq::cli
