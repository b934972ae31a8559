#include "admin/acls.h"

#include "security/acl/acl_checks.h"

namespace mq::admin {
namespace {

Result<void> authorizeAclAccess(Context& context, const Principal& principal, Operation operation) {
  if (context.authorizer().policy().isOn) return context.authorize(principal, security::onCluster(operation));
  return failure(Error::securityDisabled,
                 "No Authorizer is configured on the broker. Set authorizer.class.name; see: mq help security");
}

// The results of a request that is refused as a whole. Only the first carries the message, which is long.
template <class T>
std::vector<Result<T>> refuseAclItems(size_t count, const Failure& refusal) {
  std::vector<Result<T>> results(count, Result<T>(refusal.error));
  if (count > 0) results.front() = refusal;
  return results;
}

void auditAcl(Context& context, const Principal& principal, std::string_view action, const metadata::Acl& acl,
              Error outcome) {
  context.audit().changed(principal, action, security::Resource{acl.resource, acl.name}.toString(), outcome,
                          acl.toString());
}

}  // namespace

Result<std::vector<metadata::Acl>> describeAcls(Context& context, const Principal& principal,
                                                const metadata::AclFilter& filter) {
  if (auto allowed = authorizeAclAccess(context, principal, Operation::describe); !allowed) return allowed.failure();
  if (auto valid = security::checkFilter(filter); !valid) return valid.failure();
  std::vector<metadata::Acl> found;
  for (const auto& [acl, nothing] : *context.image().security().acls)
    if (filter.matches(acl)) found.push_back(acl);
  return found;
}

Co<std::vector<Result<void>>> createAcls(Context& context, const Principal& principal, std::vector<metadata::Acl> acls,
                                         bool validateOnly) {
  if (auto allowed = authorizeAclAccess(context, principal, Operation::alter); !allowed)
    co_return refuseAclItems<void>(acls.size(), allowed.failure());
  std::vector<Result<void>> results;
  planner::AlterSecurityRequest request{.validateOnly = validateOnly};
  for (const metadata::Acl& acl : acls)
    if (results.emplace_back(security::checkAcl(acl))) request.createAcls.push_back(acl);

  Result<planner::AlterSecurityResponse> stored;
  if (!request.createAcls.empty()) stored = co_await context.controllerFor(principal).alterSecurity(std::move(request));
  for (size_t i = 0; i < acls.size(); ++i) {
    if (results[i] && !stored) results[i] = stored.failure();
    if (!validateOnly) auditAcl(context, principal, "CreateAcls", acls[i], results[i].errorCode());
  }
  co_return results;
}

Co<std::vector<Result<std::vector<metadata::Acl>>>> deleteAcls(Context& context, const Principal& principal,
                                                               std::vector<metadata::AclFilter> filters,
                                                               bool validateOnly) {
  using Deleted = std::vector<metadata::Acl>;
  if (auto allowed = authorizeAclAccess(context, principal, Operation::alter); !allowed)
    co_return refuseAclItems<Deleted>(filters.size(), allowed.failure());
  std::vector<Result<Deleted>> results(filters.size());
  planner::AlterSecurityRequest request{.validateOnly = validateOnly};
  for (size_t i = 0; i < filters.size(); ++i) {
    if (auto valid = security::checkFilter(filters[i]); valid)
      request.deleteAcls.push_back(std::move(filters[i]));
    else
      results[i] = valid.failure();
  }
  if (request.deleteAcls.empty()) co_return results;

  auto stored = co_await context.controllerFor(principal).alterSecurity(std::move(request));
  if (!stored && !validateOnly)
    context.audit().changed(principal, "DeleteAcls", security::Resource::cluster().toString(), stored.errorCode());
  size_t next = 0;
  for (Result<Deleted>& result : results) {
    if (!result) continue;
    if (!stored) {
      result = stored.failure();
      continue;
    }
    result = std::move(stored->deletedAcls.at(next++));
    for (const metadata::Acl& acl : *result)
      if (!validateOnly) auditAcl(context, principal, "DeleteAcls", acl, Error::none);
  }
  co_return results;
}

}  // namespace mq::admin
