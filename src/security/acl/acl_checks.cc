#include "security/acl/acl_checks.h"

#include "base/escape.h"
#include "security/acl/host_range.h"

namespace mq::security {
namespace {

// `least`: the lowest value that is allowed; the lower ones are for filters.
template <class Enum>
Result<void> checkAclEnum(std::string_view field, Enum value, Enum least) {
  const std::string_view name = metadata::nameOf(value);
  if (name.empty()) return failure(Error::invalidRequest, "The {} {} is unknown.", field, static_cast<int>(value));
  if (value < least) return failure(Error::invalidRequest, "The {} {} is valid only in a filter.", field, name);
  return {};
}

// `Rule` is an Acl or an AclFilter. `least` holds the lowest allowed value of each enum.
template <class Rule>
Result<void> checkAclEnums(const Rule& rule, const Rule& least) {
  if (auto valid = checkAclEnum("resource type", rule.resource, least.resource); !valid) return valid;
  if (auto valid = checkAclEnum("pattern type", rule.pattern, least.pattern); !valid) return valid;
  if (auto valid = checkAclEnum("operation", rule.operation, least.operation); !valid) return valid;
  return checkAclEnum("permission type", rule.permission, least.permission);
}

std::string foldedAclName(std::string_view text) {
  std::string folded;
  for (const char c : text)
    if (c != '-' && c != '_') folded += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return folded;
}

}  // namespace

template <class Enum>
Result<Enum> parseAclName(std::string_view text) {
  std::string names;
  for (auto value = Enum::any; !metadata::nameOf(value).empty();
       value = static_cast<Enum>(static_cast<int>(value) + 1)) {
    if (foldedAclName(metadata::nameOf(value)) == foldedAclName(text)) return value;
    if (value != Enum::any) names += fmt::format("{}{}", names.empty() ? "" : ", ", metadata::nameOf(value));
  }
  return failure(Error::invalidRequest, "{} is not one of {}", quoteShort(text), names);
}
template Result<metadata::AclResource> parseAclName(std::string_view);
template Result<metadata::AclPattern> parseAclName(std::string_view);
template Result<metadata::AclOperation> parseAclName(std::string_view);
template Result<metadata::AclPermission> parseAclName(std::string_view);

Result<void> checkAcl(const metadata::Acl& acl) {
  const metadata::Acl least{.resource = metadata::AclResource::topic,
                            .pattern = metadata::AclPattern::literal,
                            .operation = metadata::AclOperation::all,
                            .permission = metadata::AclPermission::deny};
  if (auto valid = checkAclEnums(acl, least); !valid) return valid;
  if (acl.name.empty()) return failure(Error::invalidRequest, "The resource name is empty.");
  if (acl.resource == metadata::AclResource::cluster && acl.name != metadata::kClusterResourceName) {
    return failure(Error::invalidRequest, "The only name of the cluster resource is {}, not {}.",
                   metadata::kClusterResourceName, quoteShort(acl.name));
  }
  if (!acl.principal.contains(':')) {
    return failure(Error::invalidRequest, "The principal {} has no type; write it as User:NAME.",
                   quoteShort(acl.principal));
  }
  if (acl.host.contains('/') && !isAddressOrRange(acl.host)) {
    return failure(Error::invalidRequest, "The host {} is not a valid address range; write it like 10.0.0.0/24.",
                   quoteShort(acl.host));
  }
  return {};
}

Result<void> checkFilter(const metadata::AclFilter& filter) { return checkAclEnums(filter, metadata::AclFilter()); }

}  // namespace mq::security
