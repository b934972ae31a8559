// `mq acl add`, `remove`, `list`, `export` and `import`.
#include <algorithm>

#include "cli/admin/acl_file.h"
#include "cli/admin/acl_flags.h"
#include "cli/admin/route_client.h"
#include "cli/client/acl_admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "security/acl/acl_advice.h"

namespace mq::cli {
namespace {

constexpr size_t kAclFileBytesMax = 256 << 20;
constexpr size_t kAclLineBytesMax = 1 << 20;

AclList storedAcls(Client& client, const std::vector<metadata::AclFilter>& filters) {
  Result<AclList> acls = describeAcls(client, filters);
  if (!acls) fail(exitFailed, "{}", acls.failure().message);
  return std::move(*acls);
}

// Both lists are sorted.
AclList aclsWithout(const AclList& acls, const AclList& others) {
  AclList rest;
  std::ranges::set_difference(acls, others, std::back_inserter(rest));
  return rest;
}

void printAcls(std::string_view verb, const AclList& acls) {
  Output out;
  for (const metadata::Acl& acl : acls) out.line("{}: {}", verb, acl.toString());
  out.flush();
}

void confirmAclRemoval(const Arguments& arguments, const AclList& acls) {
  if (acls.empty() || arguments.has("yes")) return;
  for (const metadata::Acl& acl : acls) printNote("to be removed: {}", acl.toString());
  confirm(arguments, fmt::format("remove {}?", counted(acls.size(), "ACL")));
}

// As the API takes them. Only those of the cluster grant the right to change ACLs.
OutputJson clusterAclsJson(const AclList& acls) {
  OutputJson list = OutputJson::array();
  for (const metadata::Acl& acl : acls) {
    if (acl.resource != metadata::AclResource::cluster) continue;
    list.push_back({{"permission", nameOf(acl.permission)},
                    {"principal", acl.principal},
                    {"host", acl.host},
                    {"operation", nameOf(acl.operation)},
                    {"resource_type", nameOf(acl.resource)},
                    {"pattern_type", nameOf(acl.pattern)},
                    {"resource_name", acl.name}});
  }
  return list;
}

void warnOfAclChange(Client& client, const AclList& added, const AclList& removed) {
  std::set<std::string> warnings = security::aclWarnings(added);
  for (const std::string& warning : warnings) printNote("warning: {}", warning);
  const OutputJson change = {{"add", clusterAclsJson(added)}, {"remove", clusterAclsJson(removed)}};
  if (!change.at("add").empty() || !change.at("remove").empty())
    printNewWarnings(tryAccessChange(client, "acls.change", change), warnings);
}

// Adds before it removes, so that a client keeps the access that both the old and the new ACLs grant.
int changeAcls(Client& client, const Arguments& arguments, const AclList& added, const AclList& removed) {
  warnOfAclChange(client, added, removed);
  if (arguments.has("dry-run")) {
    printAcls("would add", added);
    printAcls("would remove", removed);
    return exitDone;
  }
  confirmAclRemoval(arguments, removed);
  Outcome outcome;
  printAcls("added", createAcls(client, added, outcome));
  printAcls("removed", deleteAcls(client, removed, outcome));
  return outcome.exitCode();
}

int runAclAdd(const Arguments& arguments) {
  const AclList acls = aclsOf(arguments);
  if (arguments.has("consumer") && !arguments.has("group"))
    printNote("without --group, the consumer can read the topic but cannot join a group or commit offsets");
  Client client(clientOptions(arguments));
  return changeAcls(client, arguments, acls, {});
}

int runAclRemove(const Arguments& arguments) {
  const auto filters = aclFiltersOf(arguments, metadata::AclPattern::literal);
  if (!filters.front().principal && !filters.front().name)
    fail(exitUsage, "name a principal or a resource whose ACLs are to be removed");
  Client client(clientOptions(arguments));
  const AclList acls = storedAcls(client, filters);
  if (acls.empty()) fail(exitNothing, "no ACL matches; see: {}", client.suggest("acl list"));
  return changeAcls(client, arguments, {}, acls);
}

int writeAclLines(const AclList& acls) {
  Output out;
  for (const metadata::Acl& acl : acls) out.write(aclLine(acl));
  out.flush();
  return exitDone;
}

int runAclList(const Arguments& arguments) {
  const auto filters = aclFiltersOf(arguments, metadata::AclPattern::match);
  Client client(clientOptions(arguments));
  const AclList acls = storedAcls(client, filters);
  if (arguments.has("json")) return writeAclLines(acls);
  Table table({"PERMISSION", "PRINCIPAL", "HOST", "OPERATION", "RESOURCE", "PATTERN", "NAME"});
  for (const metadata::Acl& acl : acls) {
    table.row({std::string(nameOf(acl.permission)), acl.principal, acl.host, std::string(nameOf(acl.operation)),
               std::string(nameOf(acl.resource)), std::string(nameOf(acl.pattern)), acl.name});
  }
  return printTable(table, arguments);
}

int runAclExport(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  return writeAclLines(storedAcls(client, {metadata::AclFilter()}));
}

int runAclImport(const Arguments& arguments) {
  const std::string path = arguments.positional(0).value_or("-");
  const std::string text = readTextFile(path, kAclFileBytesMax, kAclLineBytesMax);
  Client client(clientOptions(arguments));
  const AclList stored = storedAcls(client, {metadata::AclFilter()});
  // Other clients can store an ACL without effect, and the cluster's own export must stay valid.
  const auto wanted = parseAclFile(text, [&](const metadata::Acl& acl) {
    return std::ranges::binary_search(stored, acl) ? Result<void>() : security::checkAclHasEffect(acl);
  });
  if (!wanted) fail(exitFailed, "{}: {}; nothing was changed", path == "-" ? "stdin" : path, wanted.failure().message);
  if (wanted->empty() && arguments.has("replace"))
    fail(exitFailed, "the input has no ACLs, so --replace would remove all of them; nothing was changed");
  const AclList added = aclsWithout(*wanted, stored);
  const AclList removed = arguments.has("replace") ? aclsWithout(stored, *wanted) : AclList();
  if (added.empty() && removed.empty())
    printNote("nothing to change: the cluster has {}", counted(stored.size(), "ACL"));
  return changeAcls(client, arguments, added, removed);
}

constexpr Flag kAclPrincipal = {.name = "principal",
                                .value = "USER",
                                .help = "the principal of rules of both kinds",
                                .repeats = true,
                                .aliases = "user"};
constexpr Flag kAclAllowed = {.name = "principal",
                              .value = "USER",
                              .help = "the same as --allow-principal, from any address",
                              .repeats = true,
                              .aliases = "user"};

}  // namespace

std::vector<Command> aclCommands() {
  return {
      {.path = "acl", .summary = "Manage who may do what"},
      {.path = "acl add",
       .summary = "Allow or deny operations",
       .details = "Adds one ACL for each combination of principal, host, resource and operation. A Deny wins over an "
                  "Allow. The "
                  "name '*' stands for all resources of its type. 'mq help security' lists what each request needs.",
       .flags = withBrokerFlags(withRuleFlags({kAclAllowed, kDryRun})),
       .examples = {{"mq acl add --allow-principal app --producer --topic orders", "let app write to a topic"},
                    {"mq acl add --allow-principal billing --consumer --topic orders --group billing",
                     "let billing read it in a group"},
                    {"mq acl add --deny-principal '*' --operation Delete --prefix --topic prod.",
                     "protect the topics that begin with prod."}},
       .run = runAclAdd,
       .aliases = "create"},
      {.path = "acl remove",
       .summary = "Remove ACLs",
       .details = "Takes the flags of 'mq acl add'; a flag that is left out matches everything. The command lists the "
                  "matching "
                  "ACLs and asks before it removes them. It exits with 3 if none matches.",
       .flags = withBrokerFlags(withRuleFlags({kAclPrincipal, kYes, kDryRun})),
       .examples = {{"mq acl remove --allow-principal app --producer --topic orders", "undo an 'mq acl add'"},
                    {"mq acl remove --principal app --yes", "remove all ACLs of a user"}},
       .run = runAclRemove,
       .aliases = "delete rm"},
      {.path = "acl list",
       .summary = "List ACLs",
       .details = "With a resource, the list has every ACL that applies to it: by its name, by a prefix or by '*'.",
       .flags = withBrokerFlags(withTableFlags(withRuleFlags({kAclPrincipal}))),
       .examples = {{"mq acl list --topic orders", "show who may use a topic"}},
       .run = runAclList,
       .aliases = "ls"},
      {.path = "acl export",
       .summary = "Print all ACLs as JSON lines",
       .flags = withBrokerFlags({}),
       .examples = {{"mq acl export > acls.jsonl", "save them for 'mq acl import'"}},
       .run = runAclExport},
      {.path = "acl import",
       .summary = "Add the ACLs of a file",
       .details =
           "Each line is a JSON object with permission, principal, operation, resourceType and resourceName. The field "
           "host defaults to *, and patternType to Literal. Each new ACL is checked as by 'mq acl add' before anything "
           "changes.",
       .positionals = {{.name = "FILE", .help = "the output of 'mq acl export' (default: stdin)", .required = false}},
       .flags = withBrokerFlags(
           {{.name = "replace", .help = "also remove the ACLs that are not in the file"}, kYes, kDryRun}),
       .examples = {{"mq acl import acls.jsonl --replace --dry-run", "show how the cluster differs from the file"}},
       .run = runAclImport},
      aclCheckCommand(),
  };
}

}  // namespace mq::cli
