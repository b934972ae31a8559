// The routes of ACLs. Their arguments follow the flags of `mq acl`.
#include "admin/acls.h"

#include <set>

#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/list_cache.h"
#include "api/metadata_change.h"
#include "api/routes/tables.h"
#include "base/escape.h"
#include "security/acl/acl_advice.h"
#include "security/acl/acl_checks.h"
#include "security/acl/host_range.h"

namespace mq::api {
namespace {

using metadata::Acl;
using metadata::AclPattern;

constexpr Type kAclText = text(1, kNameBytesMax);
constexpr Type kPermissionType = oneOf("Allow|Deny");
constexpr Type kResourceType = oneOf("Topic|Group|Cluster|TransactionalId|DelegationToken|User");
constexpr Type kOperationType = oneOf(
    "All|Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|IdempotentWrite|"
    "CreateTokens|DescribeTokens|TwoPhaseCommit");

constexpr Field kAclFields[] = {
    field("permission", kPermissionType, "A Deny wins over an Allow."),
    field("principal", text(), "User:NAME, or User:* for everyone."),
    field("host", text(), "The client's address, a range, or *."),
    field("operation", kOperationType, "The operation."),
    field("resource_type", kResourceType, "The type of the resource."),
    field("pattern_type", oneOf("Literal|Prefixed"), "Whether the name is a whole name or a prefix."),
    field("resource_name", text(), "The literal name * stands for all resources of the type."),
};
constexpr Type kAclType = object("Acl", kAclFields);

// The arguments of a filter. What it leaves out matches everything.
constexpr Field kPermissionFilter = optional("permission", kPermissionType, "Only the ACLs with this permission.");
constexpr Field kPrincipalFilter = optional("principal", kAclText, "Only the ACLs of this principal: app or User:app.");
constexpr Field kHostFilter = optional("host", kAclText, "Only the ACLs with exactly this host.");
constexpr Field kOperationFilter = optional("operation", kOperationType, "Only the ACLs of this operation.");
constexpr Field kResourceTypeFilter = optional("resource_type", kResourceType, "Only the ACLs of this type.");
constexpr Field kResourceNameFilter = optional("resource_name", kAclText, "Only the ACLs of this name.");
constexpr Field kPatternFilter =
    optional("pattern_type", oneOf("Literal|Prefixed|Match|Any"),
             "Match selects every ACL that applies to the name: by the name, by a prefix or by *. With a name, the "
             "default is Match for a list and Literal for a removal.");

// The arguments that name accesses: each resource with each of its operations.
constexpr Field kAclPrincipalArgument = field("principal", kAclText, "The principal: app or User:app.");
constexpr Field kAclTopicsArgument = optional("topics", listOf(kAclText, 0, 100), "Names of topics.", "[]");
constexpr Field kAclGroupsArgument = optional("groups", listOf(kAclText, 0, 100), "Ids of groups.", "[]");
constexpr Field kAclTransactionsArgument =
    optional("transactional_ids", listOf(kAclText, 0, 100), "Transactional ids.", "[]");
constexpr Field kAclClusterArgument = optional("cluster", boolean(), "Whether the cluster is a resource.", "false");
constexpr Field kAclOperationsArgument =
    optional("operations", listOf(kOperationType, 0, 20), "The operations on each resource.", "[]");
constexpr Field kAclProducerArgument =
    optional("producer", boolean(),
             "Write, Describe and Create on the topics; Write and Describe on the transactional ids.", "false");
constexpr Field kAclConsumerArgument =
    optional("consumer", boolean(), "Read and Describe on the topics; Read on the groups.", "false");

constexpr Field kEveryUserFilter =
    optional("every_user", boolean(), "With a principal: also the ACLs of User:*, which apply to it too.", "false");
constexpr Field kListAclsArguments[] = {kPermissionFilter, kPrincipalFilter,    kEveryUserFilter,    kHostFilter,
                                        kOperationFilter,  kResourceTypeFilter, kResourceNameFilter, kPatternFilter,
                                        kLimitArgument,    kAfterArgument};
constexpr Field kListAclsResult[] = {field("items", listOf(kAclType), "The ACLs, by resource."), kTotalResult,
                                     kNextResult};
constexpr Field kAddAclsArguments[] = {
    kAclPrincipalArgument,
    optional("permission", kPermissionType, "A Deny wins over an Allow.", "\"Allow\""),
    optional("host", kAclText, "The client's address, or a range such as 10.0.0.0/24.", "\"*\""),
    kAclTopicsArgument,
    kAclGroupsArgument,
    kAclTransactionsArgument,
    kAclClusterArgument,
    optional("prefix", boolean(), "Whether the names of the resources are prefixes.", "false"),
    kAclOperationsArgument,
    kAclProducerArgument,
    kAclConsumerArgument,
    kDryRunArgument,
};
constexpr Field kRemoveAclsArguments[] = {kPermissionFilter,   kPrincipalFilter,    kHostFilter,    kOperationFilter,
                                          kResourceTypeFilter, kResourceNameFilter, kPatternFilter, kDryRunArgument};
constexpr Field kChangedAclsResult[] = {field("acls", listOf(kAclType), "The ACLs that were added or removed."),
                                        kLocksOutResult, kInputWarningsResult, kDryRunResult};
constexpr Field kChangeAclsArguments[] = {
    optional("add", listOf(kAclType, 0, 1000), "The ACLs to add, as a list shows them.", "[]"),
    optional("remove", listOf(kAclType, 0, 1000), "The ACLs to remove after that.", "[]"),
    kDryRunArgument,
};
constexpr Field kChangeAclsResult[] = {
    field("added", listOf(kAclType), "Those that did not exist."),
    field("removed", listOf(kAclType), "Those that existed."),
    kLocksOutResult,
    kInputWarningsResult,
    kDryRunResult,
};

constexpr Field kCheckAclsArguments[] = {
    kAclPrincipalArgument,
    optional("host", kAclText, "The client's address. Without it, the ACLs that name a host do not count."),
    kAclTopicsArgument,
    kAclGroupsArgument,
    kAclTransactionsArgument,
    kAclClusterArgument,
    kAclOperationsArgument,
    kAclProducerArgument,
    kAclConsumerArgument,
};
constexpr Field kDecisionFields[] = {
    field("allowed", boolean(), "The decision."),
    field("operation", kOperationType, "The operation."),
    field("resource", text(), "The resource, as Topic:orders."),
    field("reason", text(), "What decides."),
    field("acl", kAclType.orNull(), "The ACL that decides, if one does."),
    field("commands", listOf(text()), "The commands that would allow a denied operation."),
};
constexpr Field kCheckAclsResult[] = {
    field("principal", text(), "The principal, with its type."),
    field("allowed", boolean(), "Whether all operations are allowed."),
    field("decisions", listOf(object("Decision", kDecisionFields)), "One for each resource and operation."),
    field("acls_only", boolean(),
          "Whether super.users and allow.everyone.if.no.acl.found were left out, because the caller may not see them."),
    optional("warnings", listOf(text()), "Without `host`: the ACLs that would count for some address."),
};

Json aclJson(const Acl& acl) {
  return {{"permission", nameOf(acl.permission)},
          {"principal", acl.principal},
          {"host", acl.host},
          {"operation", nameOf(acl.operation)},
          {"resource_type", nameOf(acl.resource)},
          {"pattern_type", nameOf(acl.pattern)},
          {"resource_name", acl.name}};
}

// Sorts as the ACLs do.
std::string aclKey(const Acl& acl) {
  return fmt::format("{}{}{}-{}-{}-{:02}{}", std::to_underlying(acl.resource), std::to_underlying(acl.pattern),
                     bytesKey(acl.name), bytesKey(acl.principal), bytesKey(acl.host), std::to_underlying(acl.operation),
                     std::to_underlying(acl.permission));
}

Json aclsJson(const std::vector<Acl>& acls) {
  Json list = Json::array();
  for (const Acl& acl : acls) list.push_back(aclJson(acl));
  return list;
}

// What the results of all changes have. It is the same before and after the change.
Json outcomeOfAcls(const Call& call, const std::vector<Acl>& added, const std::vector<Acl>& removed) {
  metadata::Acls after = *call.context.image().security().acls;
  for (const Acl& acl : added) after.set(acl, {});
  for (const Acl& acl : removed) after.erase(acl);
  const bool locksOut = !security::decide(call.context.authorizer().policy(), after, call.principal,
                                          security::onCluster(Operation::alter))
                             .isAllowed();
  Json result = {{"locks_out", locksOut}, {"dry_run", call.isDryRun()}};
  for (const std::string& warning : security::aclWarnings(added)) result["warnings"].push_back(warning);
  if (locksOut)
    result["warnings"].push_back("you lose your own right to change users and ACLs, so you cannot take this back");
  return result;
}

// The type of the argument allows only valid names.
template <class Enum>
Enum aclEnumArgument(const Call& call, std::string_view name, Enum otherwise = Enum::any) {
  return call.has(name) ? security::parseAclName<Enum>(call.text(name)).value() : otherwise;
}

metadata::AclFilter aclFilterOf(const Call& call, AclPattern patternOfName) {
  metadata::AclFilter filter{
      .resource = aclEnumArgument<metadata::AclResource>(call, "resource_type"),
      .pattern = aclEnumArgument(call, "pattern_type", call.has("resource_name") ? patternOfName : AclPattern::any),
      .operation = aclEnumArgument<metadata::AclOperation>(call, "operation"),
      .permission = aclEnumArgument<metadata::AclPermission>(call, "permission")};
  if (call.has("resource_name")) filter.name = call.text("resource_name");
  if (call.has("principal")) filter.principal = security::withPrincipalType(call.text("principal"));
  if (call.has("host")) filter.host = call.text("host");
  return filter;
}

// The names are views of the call's arguments.
std::vector<security::Resource> namedAclResources(const Call& call) {
  using enum metadata::AclResource;
  std::vector<security::Resource> resources;
  for (const auto& [argument, type] :
       {std::pair("topics", topic), std::pair("groups", group), std::pair("transactional_ids", transactionalId)})
    for (const Json& name : call.at(argument)) resources.push_back({type, name.get_ref<const std::string&>()});
  if (call.flag("cluster")) resources.push_back(security::Resource::cluster());
  return resources;
}

Result<std::vector<security::Access>> namedAccesses(const Call& call) {
  security::OperationChoice choice{.isProducer = call.flag("producer"), .isConsumer = call.flag("consumer")};
  for (const Json& name : call.at("operations"))
    choice.named.push_back(security::parseAclName<security::Operation>(name.get<std::string>()).value());
  std::vector<security::Access> accesses;
  for (const security::Resource& resource : namedAclResources(call)) {
    const auto operations = security::chosenOperations(choice, resource.type);
    if (!operations) return operations.failure();
    if (operations->empty())
      return failure(Error::invalidRequest, "No operation on {} is named. Set operations, producer or consumer.",
                     quoteShort(resource.toString()));
    for (const security::Operation operation : *operations) accesses.push_back({operation, resource});
  }
  if (accesses.empty())
    return failure(Error::invalidRequest, "No resource is named. Set topics, groups, transactional_ids or cluster.");
  return accesses;
}

Result<std::vector<Acl>> namedAcls(const Call& call) {
  const auto accesses = namedAccesses(call);
  if (!accesses) return accesses.failure();
  std::set<Acl> acls;
  for (const security::Access& access : *accesses) {
    const bool isPrefix = call.flag("prefix") && access.resource.type != metadata::AclResource::cluster;
    Acl acl{.resource = access.resource.type,
            .pattern = isPrefix ? AclPattern::prefixed : AclPattern::literal,
            .name = std::string(access.resource.name),
            .principal = security::withPrincipalType(call.text("principal")),
            .host = call.text("host"),
            .operation = access.operation,
            .permission = aclEnumArgument<metadata::AclPermission>(call, "permission")};
    if (auto valid = security::checkAclHasEffect(acl); !valid) return valid.failure();
    acls.insert(std::move(acl));
  }
  return std::vector(acls.begin(), acls.end());
}

Result<std::vector<Acl>> findListedAcls(Call& call) {
  metadata::AclFilter filter = aclFilterOf(call, AclPattern::match);
  const auto principal = call.flag("every_user") ? std::exchange(filter.principal, std::nullopt) : std::nullopt;
  auto acls = admin::describeAcls(call.context, call.principal, filter);
  if (!acls) return acls;
  std::erase_if(*acls, [&](const Acl& acl) {
    return principal && acl.principal != *principal && acl.principal != metadata::kEveryUser;
  });
  return acls;
}

Reply listAcls(Call& call) {
  CachedList<std::vector<Acl>> acls(call, "acls");
  if (const Result<void> found = acls.orFind(findListedAcls); !found) co_return found.failure();
  Json result;
  for (const Acl& acl : pageOf(call, *acls, aclKey, result)) result["items"].push_back(aclJson(acl));
  co_return result;
}

Reply addAcls(Call& call) {
  const auto acls = namedAcls(call);
  if (!acls) co_return acls.failure();
  const auto outcomes = co_await admin::createAcls(call.context, call.principal, *acls, call.isDryRun());
  for (const Result<void>& outcome : outcomes)
    if (!outcome) co_return outcome.failure();
  co_await whenBrokersCaughtUp(call);
  Json result = outcomeOfAcls(call, *acls, {});
  result["acls"] = aclsJson(*acls);
  co_return result;
}

Reply removeAcls(Call& call) {
  const std::vector filters = {aclFilterOf(call, AclPattern::literal)};
  if (!filters.front().principal && !filters.front().name)
    co_return failure(Error::invalidRequest,
                      "Set principal or resource_name, to name the ACLs that are to be removed.");
  const auto outcomes = co_await admin::deleteAcls(call.context, call.principal, filters, call.isDryRun());
  const Result<std::vector<Acl>>& removed = outcomes.at(0);
  if (!removed) co_return removed.failure();
  if (removed->empty()) co_return failure(Error::resourceNotFound, "No ACL matches.");
  co_await whenBrokersCaughtUp(call);
  Json result = outcomeOfAcls(call, {}, *removed);
  result["acls"] = aclsJson(*removed);
  co_return result;
}

// The ACLs of a list among the arguments, without repeats, that exist now or that do not.
std::vector<Acl> listedAcls(const Call& call, std::string_view argument, bool exists) {
  std::set<Acl> acls;
  for (const Json& json : call.at(argument)) {
    const auto textOf = [&](const char* name) { return json.at(name).get<std::string>(); };
    Acl acl{.resource = security::parseAclName<metadata::AclResource>(textOf("resource_type")).value(),
            .pattern = security::parseAclName<AclPattern>(textOf("pattern_type")).value(),
            .name = textOf("resource_name"),
            .principal = textOf("principal"),
            .host = textOf("host"),
            .operation = security::parseAclName<metadata::AclOperation>(textOf("operation")).value(),
            .permission = security::parseAclName<metadata::AclPermission>(textOf("permission")).value()};
    if ((call.context.image().security().acls->find(acl) != nullptr) == exists) acls.insert(std::move(acl));
  }
  return {acls.begin(), acls.end()};
}

Reply changeAcls(Call& call) {
  if (auto allowed = authorizeOnCluster(call, Operation::alter); !allowed) co_return allowed.failure();
  const std::vector<Acl> added = listedAcls(call, "add", false), removed = listedAcls(call, "remove", true);
  std::vector<metadata::AclFilter> filters;
  filters.reserve(removed.size());
  for (const Acl& acl : removed)
    filters.push_back({acl.resource, acl.pattern, acl.name, acl.principal, acl.host, acl.operation, acl.permission});
  for (const Acl& acl : added)  // none is added if one is invalid
    if (auto valid = security::checkAcl(acl); !valid) co_return valid.failure();
  if (!added.empty()) {
    const auto outcomes = co_await admin::createAcls(call.context, call.principal, added, call.isDryRun());
    for (const auto& outcome : outcomes)
      if (!outcome) co_return outcome.failure();
  }
  if (!removed.empty()) {
    const auto outcomes = co_await admin::deleteAcls(call.context, call.principal, filters, call.isDryRun());
    for (const auto& outcome : outcomes)
      if (!outcome) co_return outcome.failure();
  }
  co_await whenBrokersCaughtUp(call);
  Json result = outcomeOfAcls(call, added, removed);
  result["added"] = aclsJson(added);
  result["removed"] = aclsJson(removed);
  co_return result;
}

Json decisionJson(const security::AccessPolicy& policy, const metadata::Acls& acls, const security::Principal& who,
                  const security::Access& access) {
  const security::Decision decision = security::decideWithAlternatives(policy, acls, who, access);
  std::vector<std::string> commands;
  if (!decision.isAllowed()) commands = security::commandsThatAllow(policy, acls, who, access);
  for (std::string& command : commands) command.insert(0, "mq ");
  return {{"allowed", decision.isAllowed()},
          {"operation", nameOf(access.operation)},
          {"resource", access.resource.toString()},
          {"reason", decision.toString()},
          {"acl", decision.rule ? aclJson(*decision.rule) : Json()},
          {"commands", commands}};
}

// The first ACLs of these resources, or of the cluster, that apply to the principal only at some addresses.
std::vector<Acl> aclsOfSomeHost(const metadata::Acls& acls, const security::Principal& who,
                                const std::vector<security::Access>& accesses) {
  constexpr size_t kShownMax = 20;
  std::vector<Acl> found;
  for (const auto& entry : acls) {
    const Acl& acl = entry.first;
    if (acl.host == metadata::kAclWildcard || (acl.principal != who.name && acl.principal != metadata::kEveryUser))
      continue;
    const auto applies = [&](const security::Access& access) {
      const metadata::AclFilter filter{
          .resource = access.resource.type, .pattern = AclPattern::match, .name = std::string(access.resource.name)};
      return filter.matches(acl);
    };
    if (acl.resource == metadata::AclResource::cluster || std::ranges::any_of(accesses, applies)) found.push_back(acl);
    if (found.size() == kShownMax) break;
  }
  return found;
}

Reply checkAcls(Call& call) {
  using security::Operation;
  if (auto allowed = authorizeOnCluster(call, Operation::describe); !allowed) co_return allowed.failure();
  const security::Principal who{.name = security::withPrincipalType(call.text("principal")),
                                .host = call.arguments.value("host", "")};
  if (call.has("host") && (who.host.contains('/') || !security::isAddressOrRange(who.host)))
    co_return failure(Error::invalidRequest, "The host {} is not an IP address.", quoteShort(who.host));
  const auto accesses = namedAccesses(call);
  if (!accesses) co_return accesses.failure();
  if (std::ranges::count(*accesses, Operation::all, &security::Access::operation) > 0)
    co_return failure(Error::invalidRequest, "No request needs the operation All. Name the operations to check.");

  const bool seesSettings = isAllowedOnCluster(call, Operation::describeConfigs);
  const auto policy = seesSettings ? call.context.authorizer().policy() : security::AccessPolicy{.isOn = true};
  Json result = {
      {"principal", who.name}, {"allowed", true}, {"decisions", Json::array()}, {"acls_only", !seesSettings}};
  for (const security::Access& access : *accesses) {
    Json decision = decisionJson(policy, *call.context.image().security().acls, who, access);
    if (!decision.at("allowed").get<bool>()) result["allowed"] = false;
    result["decisions"].push_back(std::move(decision));
  }
  if (call.has("host") || !policy.isOn) co_return result;
  for (const Acl& acl : aclsOfSomeHost(*call.context.image().security().acls, who, *accesses))
    result["warnings"].push_back("not considered without an address: " + escapeText(acl.toString()));
  co_return result;
}

constexpr Route kAclRoutes[] = {
    {.name = "acls.list",
     .path = "/acls",
     .summary = "List ACLs.",
     .needs = "Describe on the cluster",
     .arguments = kListAclsArguments,
     .result = kListAclsResult,
     .handle = listAcls},
    {.name = "acls.add",
     .method = Method::post,
     .path = "/acls",
     .summary = "Add an ACL for each resource and operation; one that exists already is no error.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kAddAclsArguments,
     .result = kChangedAclsResult,
     .status = 201,
     .handle = addAcls},
    {.name = "acls.remove",
     .method = Method::remove,
     .path = "/acls",
     .summary = "Remove the ACLs that match a filter, which must name a principal or a resource.",
     .needs = "Alter on the cluster",
     .arguments = kRemoveAclsArguments,
     .result = kChangedAclsResult,
     .handle = removeAcls},
    {.name = "acls.change",
     .method = Method::patch,
     .path = "/acls",
     .summary = "Add and remove single ACLs, for example to take a change back.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kChangeAclsArguments,
     .result = kChangeAclsResult,
     .isOnKafkaPort = true,
     .handle = changeAcls},
    {.name = "acls.check",
     .path = "/acls/check",
     .summary = "Show whether a principal may do something, which rule decides, and what would allow it.",
     .needs = "Describe on the cluster, and DescribeConfigs on it to consider super.users",
     .arguments = kCheckAclsArguments,
     .result = kCheckAclsResult,
     .handle = checkAcls},
};

}  // namespace

std::span<const Route> aclRoutes() { return kAclRoutes; }

}  // namespace mq::api
