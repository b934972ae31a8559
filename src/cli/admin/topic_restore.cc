// `mq topic list --deleted`, `restore` and `erase-deleted`. The broker decides (api/routes/restore.cc, deleted.cc).
#include "cli/admin/topic_restore.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <thread>

#include <fmt/ranges.h>

#include "cli/admin/route_client.h"
#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "formats/time_text.h"
#include "monitor/finding.h"

namespace mq::cli {
namespace {

constexpr size_t kRestoreNotesMax = 10;
constexpr std::chrono::seconds kRestoreTimeout{90};  // a broker may have to recover the logs of a deleted topic
constexpr std::chrono::minutes kSlowBrokerAwaitedFor{10};

class DeletedClient : public RouteClient {
 public:
  explicit DeletedClient(const Arguments& arguments)
      : RouteClient(arguments, "deleted",
                    "keeps nothing that was deleted: it is Apache Kafka or another kind of broker", kRestoreTimeout) {}
};

int64_t integerIn(const OutputJson& row, const char* name) {
  return row.at(name).is_null() ? -1 : row.at(name).get<int64_t>();
}

std::string spanOfMs(int64_t ms) {
  constexpr int64_t kSecondMs = 1000;
  return humanDuration(static_cast<uint64_t>(std::max(ms / kSecondMs * kSecondMs, kSecondMs)));
}

OutputJson namedKeptTopic(const Arguments& arguments, const std::string& name) {
  OutputJson request = {{"topic", checkedTopicName(name)}};
  if (const auto id = arguments.text("id")) request["id"] = *id;
  return request;
}

// Ends the command on a refusal that restoring and erasing have in common.
[[noreturn]] void failWithAdvice(RouteClient& routes, const Failure& refusal) {
  if (refusal.error == Error::unknownTopicOrPartition)
    fail(exitNotFound, "{} See: {}", refusal.message, routes.client().suggest("topic list --deleted"));
  if (refusal.error == Error::operationNotAttempted) fail(exitConflict, "{}", refusal.message);
  failRoute(refusal);
}

// --- restoring

// Ends the command on a refusal, with the flag that helps.
OutputJson callRestore(RouteClient& routes, OutputJson request, bool isDryRun) {
  request["dry_run"] = isDryRun;
  const auto giveUpAt = std::chrono::steady_clock::now() + kSlowBrokerAwaitedFor;
  Result<OutputJson> result = tryRoute(routes.client(), "deleted.restore", request);
  while (result.errorCode() == Error::replicaNotAvailable && std::chrono::steady_clock::now() < giveUpAt) {
    printNote("waiting: {}", result.failure().message);
    std::this_thread::sleep_for(std::chrono::seconds(1));
    result = tryRoute(routes.client(), "deleted.restore", request);
  }
  if (result) return std::move(*result);
  const std::string& message = result.failure().message;
  switch (result.errorCode()) {
    case Error::policyViolation: fail(exitConflict, "{} Nothing was changed; --partial restores the rest.", message);
    case Error::topicDeletionDisabled:
    case Error::offsetOutOfRange: fail(exitConflict, "{}", message);
    case Error::topicAlreadyExists:
      if (request.contains("replace"))
        fail(exitConflict, "{} The controller runs a release without --replace.", message);
      fail(exitConflict,
           "{} Pass --replace to exchange it for the deleted topic, --as NAME to have both, or --since TIME for "
           "records of the present one.",
           message);
    case Error::duplicateResource: fail(exitConflict, "{} Pass it with --id.", message);
    case Error::invalidRequest: fail(exitUsage, "{} See: mq help topic restore", message);
    case Error::resourceNotFound: fail(exitNothing, "{}", message);
    default: failWithAdvice(routes, result.failure());
  }
}

// What the requests of all topics have in common. A broker of the previous release refuses the newer arguments.
OutputJson restoreOptionsOf(const Arguments& arguments) {
  const size_t named = arguments.positionals().size();
  if (arguments.has("all") ? named > 0 || !arguments.has("since") : named == 0)
    fail(exitUsage, "name the topics, or pass --all and --since TIME; see: mq help topic restore");
  if (named != 1 && (arguments.has("as") || arguments.has("id"))) fail(exitUsage, "--as and --id take one topic");
  OutputJson options = {{"keep_all", arguments.has("keep-all")},
                        {"partial", arguments.has("partial")},
                        {"if_deleted", arguments.has("if-deleted")}};
  if (const auto since = arguments.text("since")) {
    const std::string time = since->starts_with('@') ? since->substr(1) : *since;
    const std::optional<int64_t> ms = parseTimeMs(time, wallClockMs());
    if (!ms || time.starts_with('+'))
      fail(exitUsage, "--since takes a time in the past, such as -10m or 2026-11-30T08:00:00Z, not {}",
           quoteShort(*since));
    options["since_ms"] = std::max<int64_t>(*ms, 0);
  }
  if (const auto name = arguments.text("as")) options["as"] = checkedTopicName(*name);
  if (arguments.has("replace")) options["replace"] = true;
  if (arguments.has("all")) options["whole_topic"] = true;
  for (const std::string& name : arguments.positionals()) checkedTopicName(name);
  return options;
}

std::vector<OutputJson> restoreRequestsOf(const Arguments& arguments, const OutputJson& options, RouteClient& routes) {
  std::set<std::string> names(arguments.positionals().begin(), arguments.positionals().end());
  if (arguments.has("all")) {
    for (const OutputJson& row : routes.items("list", OutputJson::object()))
      if (row.at("kind") == "topic" && row.at("deleted_ms") >= options.at("since_ms"))
        names.insert(textIn(row, "topic"));
  }
  std::vector<OutputJson> requests;
  for (const std::string& name : names) requests.emplace_back(namedKeptTopic(arguments, name)).update(options);
  return requests;
}

// Takes one step with each topic, and drops those that are refused. An error that is no refusal ends the loop.
template <class Step>
void forEachRestore(const Arguments& arguments, std::vector<OutputJson>& requests, int& exitCode, Step step) {
  std::vector<OutputJson> passed;
  for (size_t index = 0; index < requests.size(); ++index) {
    try {
      step(requests[index]);
      passed.push_back(requests[index]);
    } catch (const CommandError& error) {
      if (arguments.positionals().size() == 1) throw;
      printNote("{} is not restored: {}", textIn(requests[index], "topic"), error.message);
      if (error.exitCode == exitNothing && arguments.has("all")) continue;
      if (exitCode == exitDone) exitCode = error.exitCode;
      if (std::set<int>{exitConflict, exitNothing, exitNotFound, exitDenied}.contains(error.exitCode)) continue;
      if (const size_t rest = requests.size() - index - 1; rest > 0)
        printNote("and {} not tried", counted(rest, "topic was", "topics were"));
      break;
    }
  }
  requests = std::move(passed);
}

void warnOfRestore(const OutputJson& result) {
  auto lines = result.value("warnings", std::vector<std::string>());
  for (const OutputJson& row : result.at("partitions")) {
    const std::string name = textIn(result, "topic") + ":" + textIn(row, "partition");
    if (!row.at("missing").is_null()) lines.push_back(name + ": " + textIn(row, "missing"));
    for (const OutputJson& producer : row.at("aborted_producers"))
      lines.push_back(fmt::format(
          "{}: the restore aborts the open transaction of producer {}, which may have committed in other topics", name,
          producer.get<int64_t>()));
  }
  for (const std::string& group : result.value("groups_without_offsets", std::vector<std::string>()))
    lines.push_back(fmt::format("the offsets of group {} were not kept; its event kept-offsets-lost has the first ones",
                                quoteShort(group)));
  for (const std::string& line : lines | std::views::take(kRestoreNotesMax)) printNote("warning: {}", line);
  if (lines.size() > kRestoreNotesMax) printNote("warning: and {} more; -J lists all", lines.size() - kRestoreNotesMax);
}

// "topic orders with 12 partitions", "500 offsets of clicks in 2 partitions"
std::string restoredText(const OutputJson& result) {
  const OutputJson& rows = result.at("partitions");
  if (result.at("kind") == "topic")
    return fmt::format("topic {} with {}{}", textIn(result, "topic"), counted(rows.size(), "partition"),
                       result.contains("replaced_id") ? " in place of the newer one" : "");
  int64_t offsets = 0;
  for (const OutputJson& row : rows) offsets += integerIn(row, "old_start") - integerIn(row, "new_start");
  return fmt::format("{} of topic {}", counted(static_cast<uint64_t>(offsets), "offset"), textIn(result, "topic"));
}

// The ACLs of a name may have changed hands since the deletion.
std::string readersText(const OutputJson& plan) {
  if (!plan.contains("readers")) return "";
  if (plan.at("readers").is_null()) return " Everyone may read it.";
  const auto readers = plan.at("readers").get<std::vector<std::string>>();
  if (readers.empty()) return " Only super users may read it.";
  return fmt::format(" ACLs allow {} to read it.", fmt::join(readers, ", "));
}

void printRestoredPartitions(const Arguments& arguments, const std::vector<OutputJson>& results) {
  if (std::ranges::all_of(results, [](const OutputJson& result) { return result.at("partitions").empty(); })) return;
  const bool isOne = arguments.positionals().size() == 1, isTopic = results.front().at("kind") == "topic";
  Table table =
      isOne ? Table({"PARTITION", isTopic ? "START" : "OLD START", isTopic ? "END" : "NEW START"}, {true, true, true})
            : Table({"TOPIC", "PARTITION", "OLD START", "NEW START", "END"}, {false, true, true, true, true});
  for (const OutputJson& result : results) {
    for (OutputJson row : result.at("partitions")) {
      if (!isOne) row["topic"] = result.at("topic");
      const std::string index = textIn(row, "partition"), old = textIn(row, "old_start"),
                        start = textIn(row, "new_start"), end = textIn(row, "end");
      table.row(!isOne    ? std::vector{textIn(row, "topic"), index, old, start, end}
                : isTopic ? std::vector{index, start, end}
                          : std::vector{index, old, start},
                jsonLine(row));
    }
  }
  printTable(table, arguments);
}

void noteAfterRestore(RouteClient& routes, const OutputJson& result) {
  warnOfRestore(result);
  if (result.at("kind") == "records" && !result.at("partitions").empty())
    printNote("groups that have skipped these records do not go back by themselves; see: mq help group reset");
  if (!result.contains("replaced_id")) return;
  const std::string undo = fmt::format("topic restore --id={} {}", textIn(result, "replaced_id"),
                                       monitor::operandWords({textIn(result, "topic")}));
  printNote("the newer topic is kept with its records; add --replace to take this back, or --as NAME to read them: {}",
            routes.client().suggest(undo));
}

// Drops the topics that cannot be restored, and ties the others to what it has shown.
void previewRestores(const Arguments& arguments, RouteClient& routes, std::vector<OutputJson>& requests,
                     int& exitCode) {
  std::vector<OutputJson> plans;
  std::vector<std::string> questions;
  forEachRestore(arguments, requests, exitCode, [&](OutputJson& request) {
    const OutputJson& plan = plans.emplace_back(callRestore(routes, request, /*isDryRun=*/true));
    if (arguments.has("dry-run") && arguments.positionals().size() == 1) printRestoredPartitions(arguments, plans);
    warnOfRestore(plan);
    if (plan.at("complete") == false && !arguments.has("partial"))
      fail(exitConflict, "the restore would be incomplete, so nothing was changed; --partial restores the rest");
    request["seen"] = plan.at("seen");
    if (arguments.has("dry-run"))
      printNote("would restore {}; nothing was changed (--dry-run).{}", restoredText(plan), readersText(plan));
    else if (!plan.at("partitions").empty())
      questions.push_back(fmt::format("restore {}?{}", restoredText(plan), readersText(plan)));
  });
  if (arguments.has("dry-run") && arguments.positionals().size() != 1) printRestoredPartitions(arguments, plans);
  if (questions.size() > 1)
    for (const std::string& question : questions) complain(question);
  if (!questions.empty())
    confirm(arguments,
            questions.size() == 1 ? questions.front() : fmt::format("restore these {} topics?", questions.size()));
}

int runRestoreTopic(const Arguments& arguments) {
  const OutputJson options = restoreOptionsOf(arguments);
  DeletedClient routes(arguments);
  std::vector<OutputJson> requests = restoreRequestsOf(arguments, options, routes), results;
  int exitCode = exitDone;
  if (arguments.has("dry-run") || (canAsk() && !arguments.has("yes")))
    previewRestores(arguments, routes, requests, exitCode);
  if (!arguments.has("dry-run")) {
    forEachRestore(arguments, requests, exitCode, [&](const OutputJson& request) {
      results.push_back(callRestore(routes, request, /*isDryRun=*/false));
      if (isForPeople(arguments)) printLine("restored " + restoredText(results.back()));
    });
  }
  printRestoredPartitions(arguments, results);
  for (const OutputJson& result : results) noteAfterRestore(routes, result);
  if (requests.empty() && exitCode == exitDone && !arguments.has("if-deleted"))
    fail(exitNothing, "no topic that was deleted since that time is left to restore");
  return exitCode;
}

// --- erasing

std::string erasedText(const OutputJson& item) {
  if (item.at("kind") == "records") return "the deleted records of topic " + textIn(item, "topic");
  return fmt::format("the deleted topic {} with id {}", textIn(item, "topic"), textIn(item, "id"));
}

OutputJson callErase(RouteClient& routes, OutputJson request, bool isDryRun) {
  request["dry_run"] = isDryRun;
  Result<OutputJson> result = tryRoute(routes.client(), "deleted.erase", request);
  if (result.errorCode() == Error::policyViolation) fail(exitConflict, "{}", result.failure().message);
  if (!result) failWithAdvice(routes, result.failure());
  return std::move(*result);
}

int runEraseDeleted(const Arguments& arguments) {
  OutputJson request = namedKeptTopic(arguments, arguments.positionals().front());
  DeletedClient routes(arguments);
  const bool isDryRun = arguments.has("dry-run");
  if (!isDryRun && !arguments.has("yes")) {
    const OutputJson plan = callErase(routes, request, /*isDryRun=*/true);
    request["seen"] = plan.at("seen");
    std::vector<std::string> items;
    for (const OutputJson& item : plan.at("items")) items.push_back(erasedText(item));
    if (items.empty()) items.push_back("whatever is left of the deletions from " + textIn(request, "topic"));
    confirm(arguments, fmt::format("erase {}? That cannot be undone.", fmt::join(items, " and ")));
  }
  const OutputJson result = callErase(routes, request, isDryRun);
  Output out;
  for (const OutputJson& item : result.at("items")) {
    if (arguments.has("json"))
      out.write(jsonLine(item));
    else
      out.line("{} {}", isDryRun ? "would erase" : "erased", erasedText(item));
  }
  out.flush();
  if (result.at("items").empty()) printNote("nothing that was deleted from {} is kept", textIn(request, "topic"));
  std::set<std::string> printed;
  printNewWarnings(result, printed);
  if (!isDryRun)
    printNote("backups, linked clusters, the versions that a store keeps, and removed disks are not erased");
  return exitDone;
}

}  // namespace

int listDeleted(const Arguments& arguments) {
  DeletedClient routes(arguments);
  const bool isText = isForPeople(arguments);
  const int64_t now = wallClockMs();
  Table table({"TOPIC", "ID", "KIND", "DELETED", "EXPIRES", "BYTES", "TIERED BYTES"},
              {false, false, false, false, false, true, true});
  std::set<int32_t> silent;
  OutputJson request = {{"limit", 1000}};
  do {
    const OutputJson page = routes.call("list", request);
    for (const OutputJson& row : page.at("items")) {
      const int64_t deleted = integerIn(row, "deleted_ms"), expires = integerIn(row, "expires_ms");
      table.row({textIn(row, "topic"), textIn(row, "id"), textIn(row, "kind"),
                 isText ? spanOfMs(now - deleted) + " ago" : isoTime(deleted),
                 isText ? "in " + spanOfMs(expires - now) : isoTime(expires),
                 bytesCell(arguments, integerIn(row, "bytes")), bytesCell(arguments, integerIn(row, "tiered_bytes"))},
                jsonLine(row));
    }
    silent.merge(page.at("unavailable_brokers").get<std::set<int32_t>>());
    request["after"] = page.at("next");
  } while (!request["after"].is_null());
  printTable(table, arguments);
  for (const int32_t broker : silent) printNote("broker {} does not respond, so BYTES lacks its copies", broker);
  return exitDone;
}

std::string warnOfKeptCopies(Client& client, const std::vector<int64_t>& brokers, std::set<std::string>& printed) {
  const Result<OutputJson> lost = tryRoute(client, "deleted.copies", {{"broker", brokers}});
  if (!lost && isUnknownRoute(lost.errorCode())) return "";
  if (lost.errorCode() == Error::clusterAuthorizationFailed) {
    const OutputJson unknown = {
        {"warnings", {"only a user with Describe on the cluster sees the copies of deleted topics"}}};
    printNewWarnings(unknown, printed);
    return "";
  }
  if (!lost) failRoute(lost.failure());
  printNewWarnings(*lost, printed);
  return textIn(*lost, "refusal", "");
}

std::vector<Command> restoreCommands() {
  const Positional topic = {.name = "TOPIC", .help = "the name that the topic has, or had when it was deleted"};
  const Flag id = {.name = "id", .value = "ID", .help = "choose among topics of this name ('mq topic list --deleted')"};
  return {
      {.path = "topic restore",
       .summary = "Bring back a deleted topic, or deleted records",
       .details =
           "A deleted topic returns with its id, its settings, its records at their offsets, and the offsets of its "
           "groups. Transactions that were open in it are aborted. If a newer topic has the name, --replace deletes "
           "that one in the same step, and keeps it. Each topic is restored by itself, and the exit code is that of "
           "the first refusal.\n\nIn a topic that exists, --since takes back the "
           "trims from that time on, and what a lowered retention or an added delete policy has deleted. Correct the "
           "setting first. Clients keep running.\n\nIf records or offsets are missing, the command names them, changes "
           "nothing and exits with 6. It needs Alter on the cluster, and asks only on a terminal. See: mq help deleted",
       .positionals = {{.name = topic.name, .help = topic.help, .required = false, .repeats = true}},
       .flags = withBrokerFlags(
           withTableFlags({{.name = "since",
                            .value = "TIME",
                            .help = "take back the deletions from this time on: -10m, a date, RFC 3339"},
                           {.name = "all", .help = "restore all topics that were deleted since that time"},
                           id,
                           {.name = "replace", .help = "exchange the topic that has the name now for the deleted one"},
                           {.name = "as", .value = "NAME", .help = "give a deleted topic another name"},
                           {.name = "keep-all", .help = "turn the retention of a deleted topic off"},
                           {.name = "partial", .help = "restore what is left, although records or offsets are missing"},
                           {.name = "if-deleted", .help = "succeed if no records were deleted since that time"},
                           kYes,
                           kDryRun})),
       .examples = {{"mq topic restore --all --since -10m --replace --if-deleted",
                     "take back what a tool has deleted and created again"}},
       .run = withRouteResponses<runRestoreTopic>},
      {.path = "topic erase-deleted",
       .summary = "Erase deleted topics and records now, so that nobody can restore them",
       .details = "It erases the deleted topics of this name, and the deleted records of the topic that has the name "
                  "now. The records that clients can read stay.\n\nThe command succeeds once the brokers and the "
                  "tiered store have removed their copies. Otherwise it names what remains. It then exits with 6 if "
                  "you have to remove something, such as later records in the same file, and with 1 if a broker or the "
                  "store needs more time. It needs Alter on the cluster. See: mq help deleted",
       .positionals = {topic},
       .flags = withBrokerFlags({id, kYes, kDryRun, kJson}),
       .examples = {{"mq topic erase-deleted orders --yes", "make the deletions from orders final"}},
       .run = withRouteResponses<runEraseDeleted>},
  };
}

}  // namespace mq::cli
