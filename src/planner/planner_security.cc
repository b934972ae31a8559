// Decisions about ACLs, SCRAM users and quotas. The caller has validated the values; this file guards the log.
#include <algorithm>
#include <set>

#include "metadata/security_records.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

constexpr size_t kSecurityEntryBytesMax = 8 << 20;
constexpr size_t kSecurityTextBytesMax = 32767;  // of a string in a record
// A filter is compared with every ACL, on the loop that also sends the quorum's heartbeats.
constexpr size_t kAclComparisonsMax = 50'000'000;

bool hasOverlongText(const AlterSecurityRequest& request) {
  size_t longest = std::max(request.firstAdmin.size(), request.loginSecret.size());
  for (const metadata::Acl& acl : request.createAcls)
    longest = std::max({longest, acl.name.size(), acl.principal.size(), acl.host.size()});
  for (const auto& user : request.users) {
    longest = std::max(longest, user.name.size());
    if (const auto& keys = user.credential)
      longest = std::max({longest, keys->salt.size(), keys->storedKey.size(), keys->serverKey.size()});
  }
  for (const auto& quota : request.quotas) {
    longest = std::max(longest, quota.key.size());
    for (const auto& [type, name] : quota.entity) longest = std::max({longest, type.size(), name ? name->size() : 0});
  }
  return longest > kSecurityTextBytesMax;
}

// An ACL that several filters match is reported for the first of them.
void planAclDeletions(const metadata::Acls& acls, const std::vector<metadata::AclFilter>& filters,
                      Plan<AlterSecurityResponse>& plan) {
  plan.response.deletedAcls.resize(filters.size());
  if (filters.empty()) return;
  for (const auto& [acl, nothing] : acls) {
    const auto filter = std::ranges::find_if(filters, [&](const auto& each) { return each.matches(acl); });
    if (filter == filters.end()) continue;
    plan.response.deletedAcls[static_cast<size_t>(filter - filters.begin())].push_back(acl);
    plan.records.push_back(metadata::recordOf(acl, true));
  }
}

}  // namespace

Plan<Result<AlterSecurityResponse>> Planner::alterSecurity(Now now, const AlterSecurityRequest& request) const {
  const metadata::SecurityState& state = now.image.security();
  if (hasOverlongText(request))
    return {failure(Error::invalidRequest, "a name or value is longer than {} bytes", kSecurityTextBytesMax), {}};
  if (request.deleteAcls.size() * state.acls->size() > kAclComparisonsMax) {
    return {failure(Error::policyViolation, "{} filters are too many for {} ACLs; split the request",
                    request.deleteAcls.size(), state.acls->size()),
            {}};
  }
  if (!request.firstAdmin.empty() && !state.firstAdmin.empty())
    return {AlterSecurityResponse{.hadFirstAdmin = true}, {}};

  Plan<AlterSecurityResponse> plan;
  planAclDeletions(*state.acls, request.deleteAcls, plan);
  const bool deletesAcls = !plan.records.empty();
  for (const metadata::Acl& acl : std::set(request.createAcls.begin(), request.createAcls.end()))
    if (deletesAcls || !state.acls->find(acl)) plan.records.push_back(metadata::recordOf(acl, false));
  for (const auto& user : request.users)
    plan.records.push_back(metadata::recordOf(user.name, user.mechanism, user.credential));
  for (const auto& quota : request.quotas)
    plan.records.push_back(metadata::recordOf(quota.entity, quota.key, quota.value));
  if (!request.firstAdmin.empty()) plan.records.emplace_back(metadata::FirstAdminRecord{request.firstAdmin, {}});
  if (!request.loginSecret.empty() && state.loginSecret.empty())
    plan.records.emplace_back(metadata::LoginSecretRecord{request.loginSecret, {}});

  // These changes may use the log's reserve, so that access can be revoked while the disk is full.
  if (!plan.records.empty() && now.space == Space::none) return {noSpace(), {}};
  if (metadata::encodeRecords(plan.records).size() > kSecurityEntryBytesMax) {
    return {failure(Error::policyViolation,
                    "the request needs more than {} bytes of metadata; split it into smaller requests",
                    kSecurityEntryBytesMax),
            {}};
  }
  if (request.validateOnly) plan.records.clear();
  return {std::move(plan.response), std::move(plan.records)};
}

}  // namespace mq::planner
