#include "security/access.h"

#include <algorithm>
#include <tuple>

#include "base/wording.h"
#include "config/security_settings.h"
#include "metadata/fence_acl.h"
#include "security/acl/host_range.h"

namespace mq::security {
namespace {

using metadata::Acl;
using metadata::AclPattern;
using metadata::AclPermission;
using metadata::Acls;

constexpr Operations kEveryOperation = ~Operations{0};

// The leading members of an Acl, to search the sorted ACLs without copying a string.
struct AclKey {
  ResourceType resource;
  AclPattern pattern;
  std::string_view name;
  std::string_view principal = {};

  bool hasPatternOf(const Acl& acl) const { return acl.resource == resource && acl.pattern == pattern; }
  bool hasNameOf(const Acl& acl) const { return hasPatternOf(acl) && acl.name == name; }
  friend bool operator<(const Acl& acl, const AclKey& key) {
    return std::tie(acl.resource, acl.pattern, acl.name, acl.principal) <
           std::tie(key.resource, key.pattern, key.name, key.principal);
  }
};

// Calls visit(key) for each pattern that has ACLs and covers the resource.
template <class Visit>
void forEachCoveringPattern(const Acls& acls, const Resource& resource, Visit visit) {
  for (const std::string_view name : {resource.name, metadata::kAclWildcard}) {
    const AclKey key{resource.type, AclPattern::literal, name};
    if (auto first = acls.lowerBound(key); first != acls.end() && key.hasNameOf(first->first)) visit(key);
  }
  // The first stored prefix at or after name[0, length) shows which lengths can be skipped: a prefix that is no longer
  // than their common part would have been sorted before it.
  for (size_t length = 1; length <= resource.name.size();) {
    AclKey key{resource.type, AclPattern::prefixed, resource.name.substr(0, length)};
    const auto next = acls.lowerBound(key);
    if (next == acls.end() || !key.hasPatternOf(next->first)) return;
    key.name = next->first.name;
    const auto common = static_cast<size_t>(std::ranges::mismatch(key.name, resource.name).in1 - key.name.begin());
    if (common < length) return;
    if (common == key.name.size()) visit(key);
    length = common + 1;
  }
}

// Calls visit(acl) for each ACL about this principal, address and resource. False: no ACL at all covers the resource.
template <class Visit>
bool forEachMatchingAcl(const Acls& acls, const Principal& principal, const Resource& resource, Visit visit) {
  bool isCovered = false;
  forEachCoveringPattern(acls, resource, [&](AclKey key) {
    isCovered = true;
    for (const std::string_view name :
         {std::string_view(principal.name), std::string_view(principal.alias), metadata::kEveryUser}) {
      if (name.empty()) continue;
      key.principal = name;
      for (auto at = acls.lowerBound(key); at != acls.end(); ++at) {
        const Acl& acl = at->first;
        if (!key.hasNameOf(acl) || acl.principal != name) break;
        if (hostMatches(acl.host, principal.host)) visit(acl);
      }
    }
  });
  return isCovered;
}

bool isSuperUser(const AccessPolicy& policy, const Principal& principal) {
  return std::ranges::any_of(policy.superUsers, [&](const std::string& name) { return principal.isNamed(name); });
}

}  // namespace

Operations operationsGovernedBy(const Acl& acl) {
  if (acl.operation == Operation::all) return kEveryOperation;
  const Operations named = bitOf(acl.operation);
  if (acl.permission != AclPermission::allow) return named;
  switch (acl.operation) {
    case Operation::read:
    case Operation::write:
    case Operation::delete_:
    case Operation::alter: return named | bitOf(Operation::describe);
    case Operation::alterConfigs: return named | bitOf(Operation::describeConfigs);
    default: return named;
  }
}

std::string Resource::toString() const { return fmt::format("{}:{}", metadata::nameOf(type), name); }

Operations operationsOf(ResourceType type) {
  using enum metadata::AclOperation;
  const Operations configs = bitOf(describeConfigs) | bitOf(alterConfigs);
  switch (type) {
    case ResourceType::topic:
      return bitOf(read) | bitOf(write) | bitOf(create) | bitOf(delete_) | bitOf(alter) | bitOf(describe) | configs;
    case ResourceType::group: return bitOf(read) | bitOf(delete_) | bitOf(describe) | configs;
    case ResourceType::cluster:
      return bitOf(create) | bitOf(alter) | bitOf(describe) | bitOf(clusterAction) | bitOf(idempotentWrite) | configs;
    case ResourceType::transactionalId: return bitOf(write) | bitOf(describe) | bitOf(twoPhaseCommit);
    case ResourceType::delegationToken: return bitOf(describe);
    case ResourceType::user: return bitOf(createTokens) | bitOf(describeTokens);
    case ResourceType::any: break;
  }
  return 0;
}

AccessPolicy AccessPolicy::of(const config::SecuritySettings& settings) {
  return {settings.hasAuthorizer(), settings.superUsers.items, settings.allowEveryoneIfNoAcl};
}

std::string Decision::toString() const {
  switch (reason) {
    case Reason::noAuthorizer: return "ACLs are off (authorizer.class.name is not set)";
    case Reason::superUser: return "the principal is in super.users";
    case Reason::noAclOnResource: return "no ACL covers the resource, and allow.everyone.if.no.acl.found is true";
    case Reason::noAllowRule: return "no ACL allows it";
    case Reason::allowRule:
    case Reason::denyRule: break;
  }
  if (rule && mayBeFence(*rule)) return fmt::format("ACL: {}, which {}", rule->toString(), metadata::kFenceWarning);
  return rule ? "ACL: " + rule->toString() : "ACL";
}

Decision decide(const AccessPolicy& policy, const Acls& acls, const Principal& principal, const Access& access) {
  using Reason = Decision::Reason;
  if (!policy.isOn) return {Reason::noAuthorizer};
  if (isSuperUser(policy, principal)) return {Reason::superUser};
  const Acl* allow = nullptr;
  const Acl* deny = nullptr;
  const bool isCovered = forEachMatchingAcl(acls, principal, access.resource, [&](const Acl& acl) {
    const Acl*& first = acl.permission == AclPermission::allow ? allow : deny;
    if (first == nullptr && (operationsGovernedBy(acl) & bitOf(access.operation)) != 0) first = &acl;
  });
  if (deny != nullptr) return {Reason::denyRule, *deny};
  if (allow != nullptr) return {Reason::allowRule, *allow};
  return {!isCovered && policy.allowEveryoneIfNoAcl ? Reason::noAclOnResource : Reason::noAllowRule};
}

Operations allowedOperations(const AccessPolicy& policy, const Acls& acls, const Principal& principal,
                             const Resource& resource) {
  if (!policy.isOn || isSuperUser(policy, principal)) return kEveryOperation;
  Operations allowed = 0;
  Operations denied = 0;
  const bool isCovered = forEachMatchingAcl(acls, principal, resource, [&](const Acl& acl) {
    (acl.permission == AclPermission::allow ? allowed : denied) |= operationsGovernedBy(acl);
  });
  return !isCovered && policy.allowEveryoneIfNoAcl ? kEveryOperation : allowed & ~denied;
}

bool mayWriteSomeTopic(const AccessPolicy& policy, const Acls& acls, const Principal& principal) {
  // No topic name has a NUL, so a name that ends in one stands for all names with that prefix.
  auto mayWrite = [&](std::string name, bool isPrefix) {
    if (isPrefix) name.push_back('\0');
    return (allowedOperations(policy, acls, principal, Resource::topic(name)) & bitOf(Operation::write)) != 0;
  };
  if (mayWrite("", true)) return true;
  return std::ranges::any_of(acls, [&](const auto& entry) {
    const Acl& acl = entry.first;
    return acl.resource == ResourceType::topic && acl.permission == AclPermission::allow &&
           (principal.isNamed(acl.principal) || acl.principal == metadata::kEveryUser) &&
           mayWrite(acl.name, acl.pattern == AclPattern::prefixed);
  });
}

std::string flagsOf(const Resource& resource) {
  switch (resource.type) {
    case ResourceType::topic: return "--topic " + shellWord(resource.name);
    case ResourceType::group: return "--group " + shellWord(resource.name);
    case ResourceType::transactionalId: return "--transactional-id " + shellWord(resource.name);
    default: return "--cluster";
  }
}

}  // namespace mq::security
