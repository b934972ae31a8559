#include "security/acl/acl_advice.h"

#include <algorithm>

#include "base/escape.h"
#include "base/wording.h"
#include "config/text.h"
#include "metadata/fence_acl.h"
#include "security/acl/acl_checks.h"
#include "security/acl/host_range.h"

namespace mq::security {
namespace {

std::vector<Operation> bundledOperations(const OperationChoice& choice, ResourceType type) {
  using enum metadata::AclOperation;
  std::vector<Operation> operations;
  if (choice.isProducer && type == ResourceType::topic) operations = {write, describe, create};
  if (choice.isProducer && type == ResourceType::transactionalId) operations = {write, describe};
  if (choice.isConsumer && type == ResourceType::topic) operations.insert(operations.end(), {read, describe});
  if (choice.isConsumer && type == ResourceType::group) operations = {read};
  return operations;
}

// The flags that name exactly this ACL, quoted for a shell.
std::string aclFlagsText(const metadata::Acl& acl) {
  const std::string_view prefix = acl.permission == metadata::AclPermission::allow ? "allow" : "deny";
  // A removal without a host would select the rules of every host.
  const bool namesHost = acl.host != metadata::kAclWildcard || acl.permission == metadata::AclPermission::deny;
  return fmt::format("--{}-principal {}{} --operation {} {}{}", prefix, shellWord(acl.principal),
                     namesHost ? fmt::format(" --{}-host {}", prefix, shellWord(acl.host)) : "", nameOf(acl.operation),
                     flagsOf({acl.resource, acl.name}),
                     acl.pattern == metadata::AclPattern::prefixed ? " --prefix" : "");
}

bool isOneName(const metadata::Acl& acl) {
  return acl.pattern == metadata::AclPattern::literal && acl.name != metadata::kAclWildcard;
}

// Whether `wide` applies to every name to which `narrow` applies.
bool coversNames(const metadata::Acl& wide, const metadata::Acl& narrow) {
  if (isOneName(wide)) return isOneName(narrow) && narrow.name == wide.name;
  return wide.pattern == metadata::AclPattern::literal || narrow.name.starts_with(wide.name);
}

// Whether `deny` keeps `allow` from granting anything besides `asked`. `deny` applies to `asked`.
bool holdsBackMore(const metadata::Acl& deny, const metadata::Acl& allow, const metadata::Acl& asked,
                   const Principal& asker) {
  if (allow.permission != metadata::AclPermission::allow || allow.resource != deny.resource) return false;
  const bool deniesEveryUser = deny.principal == metadata::kEveryUser;
  const bool allowsAsker = asker.isNamed(allow.principal);
  const bool shareUser = deniesEveryUser || allowsAsker || allow.principal == metadata::kEveryUser;
  const bool shareName = coversNames(deny, allow) || coversNames(allow, deny);
  const bool shareOperation = (operationsGovernedBy(deny) & operationsGovernedBy(allow)) != 0;
  if (!shareUser || !shareName || !shareOperation) return false;

  const bool hasOtherUser = deniesEveryUser && !allowsAsker;
  const bool hasOtherName = !isOneName(deny) && !coversNames(asked, allow);
  const bool hasOtherOperation =
      (operationsGovernedBy(deny) & operationsGovernedBy(allow) & ~operationsGovernedBy(asked)) != 0;
  return hasOtherUser || hasOtherName || hasOtherOperation;
}

}  // namespace

std::string withPrincipalType(std::string_view name) {
  return std::string(name.contains(':') ? "" : kUserPrefix).append(name);
}

Result<std::vector<Operation>> chosenOperations(const OperationChoice& choice, ResourceType type) {
  std::vector<Operation> operations = bundledOperations(choice, type);
  for (const Operation operation : choice.named) {
    if (operation != Operation::all && (operationsOf(type) & bitOf(operation)) == 0)
      return failure(Error::invalidRequest, "the operation {} does not apply to the resource type {}",
                     nameOf(operation), nameOf(type));
    operations.push_back(operation);
  }
  std::ranges::sort(operations);
  operations.erase(std::ranges::unique(operations).begin(), operations.end());
  return operations;
}

Result<void> checkAclHasEffect(const metadata::Acl& acl) {
  if (auto valid = checkAcl(acl); !valid) return valid;
  if (auto applies = chosenOperations({.named = {acl.operation}}, acl.resource);
      !applies && operationsOf(acl.resource) != 0)
    return applies.failure();
  if (!acl.principal.starts_with(kUserPrefix) && config::lowerCase(acl.principal).starts_with("user:"))
    return failure(Error::invalidRequest,
                   "the principal {} would match no user; write its type as User:", quoteShort(acl.principal));
  if (acl.host != metadata::kAclWildcard && !isAddressOrRange(acl.host))
    return failure(Error::invalidRequest,
                   "the host {} is not an IP address or range; brokers do not resolve host names in ACLs",
                   quoteShort(acl.host));
  if (acl.resource == ResourceType::topic && acl.name.contains('*') &&
      (acl.name != metadata::kAclWildcard || acl.pattern == metadata::AclPattern::prefixed))
    return failure(Error::invalidRequest,
                   "{} would match no topic. Use --topic '*' for all topics, or --prefix --topic TEXT for those that "
                   "begin with TEXT",
                   quoteShort(acl.name));
  return {};
}

std::set<std::string> aclWarnings(std::span<const metadata::Acl> acls) {
  std::set<std::string> warnings;
  const auto warn = [&](std::string_view what, std::string_view name, std::string_view predicate) {
    if (!predicate.empty()) warnings.insert(fmt::format("the {} {} {}", what, quoteShort(name), predicate));
  };
  const auto isTopicCharacter = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  for (const metadata::Acl& acl : acls) {
    if (acl.principal.starts_with(kUserPrefix))
      warn("user", withoutUserPrefix(acl.principal), invisibleEdge(withoutUserPrefix(acl.principal)));
    else
      warn("principal", acl.principal, "matches no client of mq, because its type is not User");
    if (acl.principal.ends_with('*') && acl.principal != metadata::kEveryUser)
      warn("principal", acl.principal, "is taken literally; only User:* is a wildcard");

    if (acl.pattern == metadata::AclPattern::literal && acl.name == metadata::kAclWildcard) continue;
    if (const std::string edge = invisibleEdge(acl.name); !edge.empty())
      warn("name", acl.name, edge);
    else if (acl.name.contains('*'))
      warn("name", acl.name, "is taken literally; for names that begin alike, use a prefix without *");
    else if (acl.resource == ResourceType::topic && !std::ranges::all_of(acl.name, isTopicCharacter))
      warn("name", acl.name, "matches no topic; topic names have only ASCII letters, digits, '.', '_' and '-'");
  }
  return warnings;
}

Decision decideWithAlternatives(const AccessPolicy& policy, const metadata::Acls& acls, const Principal& principal,
                                const Access& access) {
  Decision decision = decide(policy, acls, principal, access);
  const bool hasAlternative = access.resource.type == ResourceType::topic &&
                              (access.operation == Operation::create || access.operation == Operation::delete_);
  if (decision.isAllowed() || !hasAlternative) return decision;
  Decision alternative = decide(policy, acls, principal, onCluster(access.operation));
  return alternative.isAllowed() ? alternative : decision;
}

std::vector<std::string> commandsThatAllow(const AccessPolicy& policy, metadata::Acls acls, const Principal& principal,
                                           const Access& access) {
  const metadata::Acl allow{.resource = access.resource.type,
                            .name = std::string(access.resource.name),
                            .principal = principal.name,
                            .operation = access.operation};
  if (!isOneName(allow) || allow.principal == metadata::kEveryUser) return {};
  std::vector<std::string> commands;
  for (;;) {
    const Decision decision = decide(policy, acls, principal, access);
    // Without the Allow, the removals would leave the resource open to every user.
    if (decision.reason == Decision::Reason::noAclOnResource) break;
    if (decision.isAllowed()) return commands;
    if (!decision.rule) break;
    const metadata::Acl& deny = *decision.rule;
    if (mayBeFence(deny) || (policy.allowEveryoneIfNoAcl && !isOneName(deny))) return {};
    for (const auto& [other, nothing] : acls)
      if (holdsBackMore(deny, other, allow, principal)) return {};
    commands.push_back("acl remove " + aclFlagsText(deny) + " --yes");
    acls.erase(deny);
  }
  commands.push_back("acl add " + aclFlagsText(allow));
  return commands;
}

}  // namespace mq::security
