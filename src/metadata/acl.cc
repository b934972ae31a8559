#include "metadata/acl.h"

#include <initializer_list>

#include <fmt/format.h>

namespace mq::metadata {
namespace {

// `names` begins with the value 1.
template <class Enum>
std::string_view aclEnumName(Enum value, std::initializer_list<std::string_view> names) {
  const int number = static_cast<int>(value);
  return number >= 1 && static_cast<size_t>(number) <= names.size() ? names.begin()[number - 1] : std::string_view();
}

}  // namespace

std::string_view nameOf(AclResource resource) {
  return aclEnumName(resource, {"Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"});
}

std::string_view nameOf(AclPattern pattern) { return aclEnumName(pattern, {"Any", "Match", "Literal", "Prefixed"}); }

std::string_view nameOf(AclPermission permission) { return aclEnumName(permission, {"Any", "Deny", "Allow"}); }

std::string_view nameOf(AclOperation operation) {
  return aclEnumName(operation, {"Any", "All", "Read", "Write", "Create", "Delete", "Alter", "Describe",
                                 "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "CreateTokens",
                                 "DescribeTokens", "TwoPhaseCommit"});
}

bool Acl::coversName(std::string_view resourceName) const {
  return pattern == AclPattern::prefixed ? resourceName.starts_with(name)
                                         : name == resourceName || name == kAclWildcard;
}

std::string Acl::toString() const {
  return fmt::format("{} {} {} on {}{}{}{}", nameOf(permission), principal, nameOf(operation), nameOf(resource),
                     pattern == AclPattern::prefixed ? " prefix " : ":", name,
                     host == kAclWildcard ? "" : " from " + host);
}

bool AclFilter::matches(const Acl& acl) const {
  if (resource != AclResource::any && resource != acl.resource) return false;
  if (operation != AclOperation::any && operation != acl.operation) return false;
  if (permission != AclPermission::any && permission != acl.permission) return false;
  if ((principal && *principal != acl.principal) || (host && *host != acl.host)) return false;
  if (pattern == AclPattern::match) return !name || acl.coversName(*name);
  return (pattern == AclPattern::any || pattern == acl.pattern) && (!name || *name == acl.name);
}

}  // namespace mq::metadata
