#include "security/acl_advice.h"

#include <algorithm>

#include "base/escape.h"
#include "base/wording.h"
#include "security/acl_checks.h"
#include "security/host_range.h"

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
  std::vector<std::string> commands;
  for (;;) {
    const Decision decision = decide(policy, acls, principal, access);
    if (decision.isAllowed()) return commands;
    if (!decision.rule) break;
    commands.push_back("acl remove " + aclFlagsText(*decision.rule) + " --yes");
    acls.erase(*decision.rule);
  }
  const metadata::Acl allow{.resource = access.resource.type,
                            .name = std::string(access.resource.name),
                            .principal = principal.name,
                            .operation = access.operation};
  commands.push_back("acl add " + aclFlagsText(allow));
  return commands;
}

}  // namespace mq::security
