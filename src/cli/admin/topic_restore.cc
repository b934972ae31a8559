// `mq topic list --deleted`, `restore` and `erase-deleted`. The broker decides (api/routes/restore.cc, deleted.cc).
#include "cli/admin/topic_restore.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/ranges.h>

#include "cli/admin/route_client.h"
#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "formats/time_text.h"

namespace mq::cli {
namespace {

constexpr size_t kRestoreNotesMax = 10;
constexpr std::chrono::seconds kRestoreTimeout{90};  // a broker may have to recover the logs of a deleted topic

class DeletedClient : public RouteClient {
 public:
  explicit DeletedClient(const Arguments& arguments)
      : RouteClient(arguments, "deleted",
                    "keeps nothing that was deleted: it is Apache Kafka or another kind of broker", kRestoreTimeout) {
    const OutputJson probe = {{"contains", " "}};  // no topic matches, so no other broker is asked
    if (tryRoute(client(), "deleted.list", probe).errorCode() == Error::invalidRequest)
      fail(exitFailed, "{} keeps nothing that was deleted: it runs an older release of mq", client().where());
  }
};

int64_t integerIn(const OutputJson& row, const char* name) {
  return row.at(name).is_null() ? -1 : row.at(name).get<int64_t>();
}

std::string spanOfMs(int64_t ms) {
  constexpr int64_t kSecondMs = 1000;
  return humanDuration(static_cast<uint64_t>(std::max(ms / kSecondMs * kSecondMs, kSecondMs)));
}

OutputJson namedKeptTopic(const Arguments& arguments) {
  OutputJson request = {{"topic", checkedTopicName(arguments.positionals().front())}};
  if (const auto id = arguments.text("id")) request["id"] = *id;
  return request;
}

// Ends the command on a refusal, with the flag that helps.
OutputJson callOrAdvise(RouteClient& routes, std::string route, OutputJson request, bool isDryRun) {
  request["dry_run"] = isDryRun;
  Result<OutputJson> result = tryRoute(routes.client(), std::move(route), request);
  if (result) return std::move(*result);
  const std::string& message = result.failure().message;
  switch (result.errorCode()) {
    case Error::policyViolation: fail(exitConflict, "{} Nothing was changed; --partial restores the rest.", message);
    case Error::operationNotAttempted:
    case Error::offsetOutOfRange: fail(exitConflict, "{}", message);
    case Error::topicAlreadyExists:
      fail(exitConflict, "{} Pass --as NAME for the deleted topic, or --since TIME for records of the present one.",
           message);
    case Error::duplicateResource: fail(exitConflict, "{} Pass it with --id.", message);
    case Error::invalidRequest: fail(exitUsage, "{} See: mq help topic restore", message);
    case Error::resourceNotFound: fail(exitNothing, "{}", message);
    case Error::unknownTopicOrPartition:
      fail(exitNotFound, "{} See: {}", message, routes.client().suggest("topic list --deleted"));
    default: failRoute(result.failure());
  }
}

// --- restoring

OutputJson restoreRequestOf(const Arguments& arguments) {
  OutputJson request = namedKeptTopic(arguments);
  if (const auto since = arguments.text("since")) {
    const std::string time = since->starts_with('@') ? since->substr(1) : *since;
    const std::optional<int64_t> ms = parseTimeMs(time, wallClockMs());
    if (!ms || time.starts_with('+'))
      fail(exitUsage, "--since takes a time in the past, such as -10m or 2026-11-30T08:00:00Z, not {}",
           quoteShort(*since));
    request["since_ms"] = std::max<int64_t>(*ms, 0);
  }
  if (const auto name = arguments.text("as")) request["as"] = checkedTopicName(*name);
  request["keep_all"] = arguments.has("keep-all");
  request["partial"] = arguments.has("partial");
  request["if_deleted"] = arguments.has("if-deleted");
  return request;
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
    return fmt::format("topic {} with {}", textIn(result, "topic"), counted(rows.size(), "partition"));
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

void printRestoredPartitions(const Arguments& arguments, const OutputJson& result) {
  const bool isTopic = result.at("kind") == "topic";
  Table table({"PARTITION", isTopic ? "START" : "OLD START", isTopic ? "END" : "NEW START"}, {true, true, true});
  for (const OutputJson& row : result.at("partitions")) {
    table.row({textIn(row, "partition"), textIn(row, isTopic ? "new_start" : "old_start"),
               textIn(row, isTopic ? "end" : "new_start")},
              jsonLine(row));
  }
  if (!result.at("partitions").empty()) printTable(table, arguments);
}

int runRestoreTopic(const Arguments& arguments) {
  OutputJson request = restoreRequestOf(arguments);
  DeletedClient routes(arguments);
  const bool isDryRun = arguments.has("dry-run"), asks = canAsk() && !arguments.has("yes");
  if (isDryRun || asks) {
    const OutputJson plan = callOrAdvise(routes, "deleted.restore", request, /*isDryRun=*/true);
    if (isDryRun) printRestoredPartitions(arguments, plan);
    warnOfRestore(plan);
    if (plan.at("complete") == false && !arguments.has("partial"))
      fail(exitConflict, "the restore would be incomplete, so nothing was changed; --partial restores the rest");
    if (isDryRun) {
      printNote("would restore {}; nothing was changed (--dry-run).{}", restoredText(plan), readersText(plan));
      return exitDone;
    }
    request["seen"] = plan.at("seen");
    if (!plan.at("partitions").empty())
      confirm(arguments, fmt::format("restore {}?{}", restoredText(plan), readersText(plan)));
  }
  const OutputJson result = callOrAdvise(routes, "deleted.restore", request, /*isDryRun=*/false);
  if (isForPeople(arguments)) printLine("restored " + restoredText(result));
  printRestoredPartitions(arguments, result);
  warnOfRestore(result);
  if (result.at("kind") == "records" && !result.at("partitions").empty())
    printNote("groups that have skipped these records do not go back by themselves; see: mq help group reset");
  return exitDone;
}

// --- erasing

std::string erasedText(const OutputJson& item) {
  if (item.at("kind") == "records") return "the deleted records of topic " + textIn(item, "topic");
  return fmt::format("the deleted topic {} with id {}", textIn(item, "topic"), textIn(item, "id"));
}

int runEraseDeleted(const Arguments& arguments) {
  OutputJson request = namedKeptTopic(arguments);
  DeletedClient routes(arguments);
  const bool isDryRun = arguments.has("dry-run");
  if (!isDryRun && !arguments.has("yes")) {
    const OutputJson plan = callOrAdvise(routes, "deleted.erase", request, /*isDryRun=*/true);
    request["seen"] = plan.at("seen");
    std::vector<std::string> items;
    for (const OutputJson& item : plan.at("items")) items.push_back(erasedText(item));
    if (items.empty()) items.push_back("whatever is left of the deletions from " + textIn(request, "topic"));
    confirm(arguments, fmt::format("erase {}? That cannot be undone.", fmt::join(items, " and ")));
  }
  const OutputJson result = callOrAdvise(routes, "deleted.erase", request, isDryRun);
  Output out;
  for (const OutputJson& item : result.at("items")) {
    if (arguments.has("json"))
      out.write(jsonLine(item));
    else
      out.line("{} {}", isDryRun ? "would erase" : "erased", erasedText(item));
  }
  out.flush();
  if (result.at("items").empty()) printNote("nothing that was deleted from {} is kept", textIn(request, "topic"));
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

std::vector<Command> restoreCommands() {
  const Positional topic = {.name = "TOPIC", .help = "the name that the topic has, or had when it was deleted"};
  const Flag id = {.name = "id", .value = "ID", .help = "choose among topics of this name ('mq topic list --deleted')"};
  return {
      {.path = "topic restore",
       .summary = "Bring back a deleted topic, or deleted records",
       .details =
           "A deleted topic returns with its id, its settings, its records at their offsets, and the offsets of its "
           "groups. Transactions that were open in it are aborted.\n\nIn a topic that exists, --since takes back the "
           "trims from that time on, and what a lowered retention or an added delete policy has deleted. Correct the "
           "setting first. Clients keep running.\n\nIf records or offsets are missing, the command names them, changes "
           "nothing and exits with 6. It needs Alter on the cluster, and asks only on a terminal. See: mq help deleted",
       .positionals = {topic},
       .flags = withBrokerFlags(
           withTableFlags({{.name = "since",
                            .value = "TIME",
                            .help = "take back the deletions from this time on: -10m, a date, RFC 3339"},
                           id,
                           {.name = "as", .value = "NAME", .help = "give a deleted topic another name"},
                           {.name = "keep-all", .help = "turn the retention of a deleted topic off"},
                           {.name = "partial", .help = "restore what is left, although records or offsets are missing"},
                           {.name = "if-deleted", .help = "succeed if no records were deleted since that time"},
                           kYes,
                           kDryRun})),
       .run = withRouteResponses<runRestoreTopic>},
      {.path = "topic erase-deleted",
       .summary = "Erase deleted topics and records now, so that nobody can restore them",
       .details =
           "It erases the deleted topics of this name, and the deleted records of the topic that has the name "
           "now. The records that clients can read stay.\n\nThe command waits until every broker has removed its "
           "files. If one does not answer, the command names it and fails; that broker removes them when it "
           "returns. Tiered objects follow in the background, and copies in quarantine/ stay. It needs Alter on the "
           "cluster. See: mq help deleted",
       .positionals = {topic},
       .flags = withBrokerFlags({id, kYes, kDryRun, kJson}),
       .examples = {{"mq topic erase-deleted orders --yes", "make the deletions from orders final"}},
       .run = withRouteResponses<runEraseDeleted>},
  };
}

}  // namespace mq::cli
