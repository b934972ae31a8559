#include "cli/admin/acl_flags.h"

#include <algorithm>

#include "cli/output.h"
#include "security/acl/acl_advice.h"
#include "security/acl/acl_checks.h"

namespace mq::cli {
namespace {

using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclPermission;
using metadata::AclResource;

std::string checkedAclText(const std::string& text, std::string_view what) {
  if (text.empty()) fail(exitUsage, "{} is empty", what);
  if (text.size() > INT16_MAX) fail(exitUsage, "{} is longer than {} bytes", what, INT16_MAX);
  return text;
}

template <class Enum>
Enum aclEnumFlag(std::string_view flag, std::string_view text) {
  const Result<Enum> value = security::parseAclName<Enum>(text);
  if (!value) fail(exitUsage, "--{}: {}", flag, value.failure().message);
  return *value;
}

std::vector<AclOperation> namedOperations(const Arguments& arguments) {
  std::vector<AclOperation> operations;
  for (std::string_view list : arguments.all("operation")) {
    for (size_t begin = 0, end = 0; begin <= list.size(); begin = end + 1) {
      end = std::min(list.find(',', begin), list.size());
      operations.push_back(aclEnumFlag<AclOperation>("operation", list.substr(begin, end - begin)));
    }
  }
  return operations;
}

// With the operation `any`.
std::vector<NamedAccess> namedResources(const Arguments& arguments) {
  std::vector<NamedAccess> resources;
  for (const auto& [flag, type] : {std::pair("topic", AclResource::topic), std::pair("group", AclResource::group),
                                   std::pair("transactional-id", AclResource::transactionalId)}) {
    for (const std::string& name : arguments.all(flag))
      resources.push_back({type, checkedAclText(name, fmt::format("the value of --{}", flag)), AclOperation::any});
  }
  if (arguments.has("cluster"))
    resources.push_back({AclResource::cluster, std::string(metadata::kClusterResourceName), AclOperation::any});
  return resources;
}

bool hasBundle(const Arguments& arguments) { return arguments.has("producer") || arguments.has("consumer"); }

AclPattern patternFlag(const Arguments& arguments, AclPattern otherwise) {
  const auto named = arguments.text("resource-pattern-type");
  const AclPattern pattern = named ? aclEnumFlag<AclPattern>("resource-pattern-type", *named) : otherwise;
  if (!arguments.has("prefix")) return pattern;
  if (named && pattern != AclPattern::prefixed)
    fail(exitUsage, "--prefix contradicts --resource-pattern-type {}", *named);
  return AclPattern::prefixed;
}

// The cluster has one name, so --prefix is not about it.
AclPattern patternFor(AclResource type, AclPattern pattern) {
  return type == AclResource::cluster && pattern == AclPattern::prefixed ? AclPattern::literal : pattern;
}

// Each combination of permission, principal and host that the flags name, as a filter on any resource.
std::vector<metadata::AclFilter> namedSubjects(const Arguments& arguments) {
  std::vector<metadata::AclFilter> subjects;
  for (const auto& [prefix, permission] :
       {std::pair("allow", AclPermission::allow), std::pair("deny", AclPermission::deny)}) {
    const auto& principals = arguments.all(fmt::format("{}-principal", prefix));
    const auto& hosts = arguments.all(fmt::format("{}-host", prefix));
    if (principals.empty() && !hosts.empty()) fail(exitUsage, "--{0}-host needs --{0}-principal", prefix);
    for (const std::string& principal : principals) {
      metadata::AclFilter subject{.principal = principalName(principal), .permission = permission};
      if (hosts.empty()) subjects.push_back(subject);
      for (const std::string& host : hosts) {
        subject.host = checkedAclText(host, "the host");
        subjects.push_back(subject);
      }
    }
  }
  return subjects;
}

}  // namespace

std::vector<Flag> withAccessFlags(std::vector<Flag> own) {
  own.insert(own.end(),
             {{.name = "topic", .shortNames = "t", .value = "NAME", .help = "a topic", .repeats = true},
              {.name = "group", .shortNames = "g", .value = "ID", .help = "a consumer group", .repeats = true},
              {.name = "transactional-id", .value = "ID", .help = "a transactional id", .repeats = true},
              {.name = "cluster", .help = "the cluster"},
              {.name = "operation",
               .value = "NAME,...",
               .help = "Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs, ClusterAction, "
                       "IdempotentWrite or All",
               .repeats = true,
               .aliases = "op"},
              {.name = "producer",
               .help = "Write, Describe and Create on the topics; Write and Describe on the transactional ids"},
              {.name = "consumer", .help = "Read and Describe on the topics; Read on the groups"}});
  return own;
}

std::vector<Flag> withRuleFlags(std::vector<Flag> own) {
  own.insert(own.end(), {{.name = "allow-principal",
                          .value = "USER",
                          .help = "the principal of Allow rules: app, User:app, or '*' for all",
                          .repeats = true,
                          .aliases = "allow"},
                         {.name = "deny-principal",
                          .value = "USER",
                          .help = "the principal of Deny rules",
                          .repeats = true,
                          .aliases = "deny"},
                         {.name = "allow-host",
                          .value = "ADDRESS",
                          .help = "the client address of the Allow rules, or a range such as 10.0.0.0/24",
                          .repeats = true},
                         {.name = "deny-host",
                          .value = "ADDRESS",
                          .help = "the client address or range of the Deny rules",
                          .repeats = true},
                         {.name = "prefix", .help = "the names of the resources are prefixes"},
                         {.name = "resource-pattern-type",
                          .value = "TYPE",
                          .help = "literal or prefixed; to select ACLs, also any or match"}});
  return withAccessFlags(std::move(own));
}

std::string principalName(const std::string& word) {
  const std::string name = security::withPrincipalType(checkedAclText(word, "the principal"));
  if (name == security::kUserPrefix) fail(exitUsage, "the principal {} has no name", name);
  return checkedAclText(name, "the principal");
}

std::vector<NamedAccess> accessesOf(const Arguments& arguments) {
  const std::vector<NamedAccess> resources = namedResources(arguments);
  const std::vector<AclOperation> named = namedOperations(arguments);
  if (hasBundle(arguments) && !arguments.has("topic")) fail(exitUsage, "--producer and --consumer need --topic");
  if (resources.empty()) fail(exitUsage, "name a resource with --topic, --group, --transactional-id or --cluster");
  if (named.empty() && !hasBundle(arguments))
    fail(exitUsage, "name the access with --operation, --producer or --consumer");
  std::vector<NamedAccess> accesses;
  for (const NamedAccess& resource : resources) {
    const auto operations =
        security::chosenOperations({named, arguments.has("producer"), arguments.has("consumer")}, resource.resource);
    if (!operations) fail(exitUsage, "{}", operations.failure().message);
    if (operations->empty())
      fail(exitUsage, "the bundle has no operation on {} {}; add --operation", nameOf(resource.resource),
           quoteShort(resource.name));
    for (const AclOperation operation : *operations) accesses.push_back({resource.resource, resource.name, operation});
  }
  return accesses;
}

std::vector<metadata::Acl> aclsOf(const Arguments& arguments) {
  std::vector<metadata::AclFilter> subjects = namedSubjects(arguments);
  for (const std::string& principal : arguments.all("principal"))
    subjects.push_back({.principal = principalName(principal), .permission = AclPermission::allow});
  if (subjects.empty()) fail(exitUsage, "name a principal with --allow-principal or --deny-principal");
  const AclPattern pattern = patternFlag(arguments, AclPattern::literal);
  std::vector<metadata::Acl> acls;
  for (const NamedAccess& access : accessesOf(arguments)) {
    for (const metadata::AclFilter& subject : subjects) {
      acls.push_back({access.resource, patternFor(access.resource, pattern), access.name,
                      subject.principal.value_or(""), subject.host.value_or(std::string(metadata::kAclWildcard)),
                      access.operation, subject.permission});
      if (auto valid = security::checkAclHasEffect(acls.back()); !valid) fail(exitUsage, "{}", valid.failure().message);
    }
  }
  std::ranges::sort(acls);
  acls.erase(std::ranges::unique(acls).begin(), acls.end());
  return acls;
}

std::vector<metadata::AclFilter> aclFiltersOf(const Arguments& arguments, AclPattern pattern) {
  std::vector<metadata::AclFilter> subjects = namedSubjects(arguments);
  for (const std::string& principal : arguments.all("principal"))
    subjects.push_back({.principal = principalName(principal)});
  if (subjects.empty()) subjects.emplace_back();

  std::vector<NamedAccess> accesses = hasBundle(arguments) ? accessesOf(arguments) : namedResources(arguments);
  pattern = patternFlag(arguments, accesses.empty() ? AclPattern::any : pattern);
  if (accesses.empty()) accesses.push_back({AclResource::any, "", AclOperation::any});
  const std::vector<AclOperation> named =
      hasBundle(arguments) ? std::vector<AclOperation>() : namedOperations(arguments);

  std::vector<metadata::AclFilter> filters;
  for (metadata::AclFilter filter : subjects) {
    for (const NamedAccess& access : accesses) {
      filter.resource = access.resource;
      filter.pattern = patternFor(access.resource, pattern);
      if (!access.name.empty()) filter.name = access.name;
      for (const AclOperation operation : named.empty() ? std::vector{access.operation} : named) {
        filter.operation = operation;
        filters.push_back(filter);
      }
    }
  }
  return filters;
}

}  // namespace mq::cli
