#include "cli/apply/apply_commands.h"

#include <algorithm>

#include "admin/declarations/export.h"
#include "cli/apply/access_guards.h"
#include "cli/apply/cluster_contents.h"
#include "cli/apply/declaration_files.h"
#include "cli/apply/plan_runner.h"
#include "cli/client/admin.h"
#include "cli/client/failover.h"
#include "cli/client/guard.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "security/login/scram.h"
#include "security/principal.h"

namespace mq::cli {
namespace {

std::string checkedPattern(const std::string& pattern) {
  if (pattern.empty() || pattern.find('*') < pattern.size() - 1)
    fail(exitUsage, "the pattern {} is not a name, PREFIX* or *", quoteShort(pattern));
  return pattern;
}

admin::PruneScope pruneScopeOf(const Arguments& arguments) {
  admin::PruneScope scope;
  const std::map<std::string, admin::NamePatterns*> kinds = {{"topics", &scope.topics}, {"settings", &scope.settings},
                                                             {"users", &scope.users},   {"acls", &scope.acls},
                                                             {"quotas", &scope.quotas}, {"limits", &scope.limits}};
  for (const std::string& word : arguments.all("prune")) {
    const size_t equals = word.find('=');
    const auto kind = kinds.find(word.substr(0, equals));
    if (equals == std::string::npos || kind == kinds.end())
      fail(exitUsage,
           "--prune takes a scope such as 'topics=shop.*', not {}; the kinds are topics, settings, users, acls, "
           "quotas and limits",
           quoteShort(word));
    const std::string pattern = word.substr(equals + 1);
    if (kind->second == &scope.acls && pattern == metadata::kEveryUser)
      scope.acls.push_back(pattern);
    else
      kind->second->push_back(checkedPattern(std::string(security::withoutUserPrefix(pattern))));
  }
  return scope;
}

bool acceptsLogin(ClientOptions options, const std::string& user, const std::string& password) {
  options.security.user = user;
  options.security.password = password;
  try {
    Client(options).versions();
    return true;
  } catch (const CommandError& error) {
    if (error.exitCode != exitDenied) throw;
    return false;
  }
}

// No request reads a password, so only a login can compare it. PLAIN would not do, because a plugin may check that.
void comparePasswords(const ClientOptions& options, bool setsAll, const admin::Declarations& declared,
                      admin::ClusterContents& cluster) {
  const security::ScramMechanism* mechanism =
      options.security.logsIn() ? security::findScramMechanism(options.security.mechanism) : nullptr;
  size_t unknown = 0;
  for (const auto& [name, wanted] : declared.users) {
    if (wanted.password.empty() || !cluster.users.contains(name)) continue;
    admin::ClusterContents::User& user = cluster.users.at(name);
    if (setsAll)
      user.needsPassword = true;
    else if (mechanism != nullptr && user.iterations.contains(mechanism->id))
      user.needsPassword = !acceptsLogin(options, name, wanted.password);
    else
      ++unknown;
  }
  if (unknown > 0)
    printNote("{} not compared: that needs a login with the user's SCRAM mechanism; --set-passwords sets all",
              counted(unknown, "password was", "passwords were"));
}

std::string_view verbOf(const admin::Difference& change) {
  constexpr std::string_view kVerbs[] = {"create", "change", "delete", "keep"};
  return kVerbs[static_cast<size_t>(change.action)];
}

std::string plannedText(const admin::Difference& change) {
  return fmt::format("would {} {}{}", verbOf(change), change.toString(),
                     change.deletesRecords ? ", which can delete records" : "");
}

OutputJson jsonOfDifference(const admin::Difference& change) {
  return {{"action", verbOf(change)},
          {"kind", change.kind},
          {"name", change.name},
          {"details", change.details},
          {"deletesRecords", change.deletesRecords},
          {"origin", nullIfEmpty(change.origin)}};
}

// A dry run prints it as a difference, and another run as a warning.
void printDrift(const Arguments& arguments, const admin::Drift& drift) {
  const std::string text = fmt::format("{}, which {} does not declare; to delete it, add --prune {}", drift.toString(),
                                       drift.origin, shellWord(drift.scope));
  if (!arguments.has("dry-run")) return printNote("warning: kept {}", text);
  OutputJson line = jsonOfDifference(drift);
  line["prune"] = drift.scope;
  Output out;
  if (arguments.has("json"))
    out.write(jsonLine(line));
  else
    out.line("would keep {}", text);
  out.flush();
}

void printDifference(const Arguments& arguments, const admin::Difference& change) {
  Output out;
  if (arguments.has("json"))
    out.write(jsonLine(jsonOfDifference(change)));
  else if (arguments.has("dry-run"))
    out.line("{}", plannedText(change));
  else
    out.line("{}d {}", verbOf(change), change.toString());
  out.flush();
}

std::vector<admin::Effect> effectsOfPlan(Client& client, const admin::ApplyPlan& plan) {
  std::vector<admin::Effect> effects;
  for (const admin::Difference* change : plan.differences()) {
    std::vector<admin::Effect> own = change->effects;
    addWayBack(client, change->name, own);
    std::ranges::move(own, std::back_inserter(effects));
  }
  return effects;
}

std::string wayBackOfPrunedTopics(Client& client, const std::vector<const admin::Difference*>& changes) {
  std::vector<std::string> topics;
  for (const admin::Difference* change : changes)
    if (change->kind == "topic" && change->action == admin::Difference::Action::remove) topics.push_back(change->name);
  return topics.empty() ? "" : fmt::format(" (it deletes topics; {})", askRestoreWindow(client, topics).toString());
}

// A deletion needs --yes in a script too.
void confirmPlan(const Arguments& arguments, Client& client, const admin::ApplyPlan& plan) {
  std::vector<const admin::Difference*> changes = plan.differences();
  std::erase_if(changes, [](const admin::Difference* change) {
    return !change->deletesRecords && !change->deletesPart && change->action != admin::Difference::Action::remove;
  });
  warnOf(effectsOfPlan(client, plan));
  if (changes.empty() || arguments.has("yes")) return;
  for (const admin::Difference* change : changes) complain(plannedText(*change));
  confirm(arguments, fmt::format("make {}?{}", counted(changes.size(), "change that deletes", "changes that delete"),
                                 wayBackOfPrunedTopics(client, changes)));
}

// Without a declaration of its kind, the scope * probably means that a file was forgotten.
void refusePruningAll(const admin::Declarations& declared, const admin::PruneScope& scope,
                      const admin::ApplyPlan& plan) {
  const std::vector<const admin::Difference*> changes = plan.differences();
  const auto check = [&](std::string_view kind, const admin::NamePatterns& patterns, bool isDeclared) {
    if (isDeclared || std::ranges::count(patterns, "*") == 0 ||
        std::ranges::count(changes, kind, &admin::Difference::kind) == 0)
      return;
    fail(exitUsage,
         "no {0} is declared, so --prune '{0}s=*' would delete every one; add the missing file, or name whose {0}s to "
         "delete",
         kind);
  };
  check("user", scope.users, !declared.users.empty());
  check("acl", scope.acls, !declared.acls.empty());
  check("quota", scope.quotas, !declared.quotas.empty());
  check("limit", scope.limits, !declared.limits.empty());
}

// A broker learns of a change after the controller, and a second run must find nothing to do.
void awaitNoDifference(Client& client, const admin::Declarations& declared, const admin::ApplyOptions& options) {
  try {
    retryDuringFailover(client, [&] {
      const admin::ApplyPlan rest =
          admin::planApply(declared, readContents(client, declared, options.prune).contents, options);
      if (!rest.refusals.empty()) throw TransientError{{exitFailed, rest.refusals.front()}};
      if (const auto left = rest.differences(); !left.empty())
        throw TransientError{
            {exitFailed, fmt::format("the changes were accepted, but {} still shows a difference in {}", client.where(),
                                     left.front()->toString())}};
    });
  } catch (const CommandError& error) {
    if (error.exitCode != exitDenied) throw;
    printNote("warning: the changes were made, and have taken a right from you: {}", error.message);
  }
}

int runApplyFiles(const Arguments& arguments) {
  const ClientOptions login = clientOptions(arguments);
  const admin::ApplyOptions options{.prune = pruneScopeOf(arguments), .ownUser = login.security.user};
  const auto [declared, notices, emptyFile] =
      loadDeclarations(arguments.positionals(),
                       static_cast<int32_t>(arguments.number("max-replicas", 1, INT16_MAX).value_or(INT32_MAX)));
  std::ranges::for_each(notices, complain);
  if (!emptyFile.empty() && arguments.has("prune"))
    fail(exitUsage, "{} declares nothing, so --prune could delete too much; nothing was changed",
         quoteShort(emptyFile));
  if (declared->topics.empty() && !options.prune.topics.empty())
    fail(exitUsage, "no topic is declared, so --prune would delete its whole scope; see: mq help topic delete");

  Client client(login);
  client.brokers();
  const std::string firstBroker = client.where();
  ContentsRead read = readContents(client, *declared, options.prune);
  comparePasswords(login, arguments.has("set-passwords"), *declared, read.contents);
  admin::ApplyPlan plan = admin::planApply(*declared, read.contents, options);
  guardAccess(client, login.security, read.contents, plan);
  for (const std::string_view kind : read.denied)
    printNote("warning: undeclared {} were not looked for, because you may not read them", kind);
  for (const std::string& warning : plan.warnings) printNote("warning: {}", warning);
  std::ranges::for_each(plan.refusals, complain);
  if (!plan.refusals.empty()) fail(exitFailed, "nothing was changed");
  refusePruningAll(*declared, options.prune, plan);
  for (const admin::Drift& drift : plan.drift) printDrift(arguments, drift);
  if (plan.differences().empty()) {
    if (plan.drift.empty()) printNote("nothing to change");
    return !plan.drift.empty() && arguments.has("dry-run") ? exitConflict : exitDone;
  }

  checkPlan(client, *declared, plan, arguments.has("dry-run"));
  if (arguments.has("dry-run")) {
    for (const admin::Difference* change : plan.differences()) printDifference(arguments, *change);
    warnOf(effectsOfPlan(client, plan));
    return exitConflict;
  }
  confirmPlan(arguments, client, plan);
  applyPlan(client, *declared, plan, read.topicIds,
            [&](const admin::Difference& change) { printDifference(arguments, change); });
  client.returnTo(firstBroker);
  awaitNoDifference(client, *declared, options);
  return exitDone;
}

int runExportCluster(const Arguments& arguments) {
  const admin::NamePatterns all = {"*"};
  const admin::NamePatterns& topics = arguments.all("topics");
  std::ranges::for_each(topics, checkedPattern);
  Client client(clientOptions(arguments));
  const ContentsRead read = readContents(
      client, {}, topics.empty() ? admin::PruneScope{all, all, all, all, all, all} : admin::PruneScope{topics, all});
  if (!topics.empty() && read.contents.topics.empty())
    fail(exitNothing, "no topic matches; see: {}", client.suggest("topic list"));
  auto [toml, omissions] = admin::declarations::exportToml(read.contents);
  for (const auto& [key, value] : read.brokerDefaults)
    omissions.insert(omissions.begin(),
                     fmt::format("{}={}: topics inherit it, so give the new brokers the same default", key, value));
  Output out;
  out.write(toml);
  if (!omissions.empty()) out.write("\n");
  for (const std::string& omission : omissions) {
    out.line("# not exported: {}", omission);
    if (!stdoutIsTerminal()) printNote("not exported: {}", omission);
  }
  out.flush();
  return exitDone;
}

}  // namespace

Command applyCommand() {
  return {
      .path = "apply",
      .summary = "Bring topics, users, ACLs, quotas and limits to what files declare",
      .details =
          "Reads TOML, Strimzi's KafkaTopic and KafkaUser, and topicctl's topics; 'mq help declarations' describes "
          "them. "
          "The command checks all changes before it makes the first one, and prints a line for each. It leaves "
          "alone what the files "
          "do not mention, unless --prune covers it. What a Strimzi object no longer declares is shown as drift. It "
          "asks before a deletion, and before a change that can "
          "delete records. It warns when it adds partitions.\n\n"
          "With --dry-run it exits with 6 if the cluster differs, and with 0 if not. An invalid file gives 2, and "
          "a change that "
          "cannot be made gives 1.",
      .positionals = {{.name = "FILE", .help = "one or more files or directories; - is stdin", .repeats = true}},
      .flags = withBrokerFlags(
          {kDryRun,
           {.name = "prune",
            .value = "KIND=PATTERN",
            .help = "delete undeclared topics, settings, users, acls, quotas or limits that match a name, PREFIX* or *",
            .repeats = true},
           {.name = "max-replicas", .value = "N", .help = "lower the declared replicas to N, as for a test cluster"},
           {.name = "set-passwords", .help = "set the declared passwords without comparing them"},
           kYes,
           kJson}),
      .examples = {{"mq apply cluster.toml", "create and change what the file declares"},
                   {"mq apply cluster.toml --dry-run", "check that the cluster has not drifted"},
                   {"mq apply cluster.toml --prune 'topics=shop.*'",
                    "also delete the other topics that begin with shop."}},
      .run = runApplyFiles};
}

Command exportCommand() {
  return {.path = "export",
          .summary = "Print topics, users, ACLs, quotas and limits as a file for mq apply",
          .details =
              "The file has the topics that you may describe, except internal ones, with the settings that are set on "
              "them. "
              "Its last lines name what it cannot hold, such as passwords. The cluster may be Apache Kafka.",
          .flags = withBrokerFlags({{.name = "topics",
                                     .value = "PATTERN",
                                     .help = "print nothing but the topics that match a name, PREFIX* or *",
                                     .repeats = true}}),
          .examples = {{"mq export > cluster.toml", "describe the cluster in one file"}},
          .run = runExportCluster};
}

}  // namespace mq::cli
