// `mq link verify`, `promote` and `return`. The brokers do the work; the command repeats its request until it is done.
#include <map>
#include <set>
#include <thread>

#include "cli/admin/tier_client.h"
#include "cli/client/admin.h"
#include "cli/client/confirmation.h"
#include "cli/client/kafka_client.h"
#include "cli/flag_values.h"
#include "cli/link/link_client.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

OutputJson cutoverRequest(const Arguments& arguments, std::initializer_list<const char*> switches) {
  const std::vector<std::string>& topics = arguments.positionals();
  if (arguments.command().flag("all") != nullptr && arguments.has("all") != topics.empty())
    fail(exitUsage, "name the topics, or pass --all");
  OutputJson request = {{"all", topics.empty()}};
  for (const std::string& topic : topics) request["topics"].push_back(checkedTopicName(topic));
  if (arguments.has("link")) request["link"] = arguments.text("link", "");
  for (const char* flag : switches) {
    std::string name = flag;
    std::ranges::replace(name, '-', '_');
    request[name] = arguments.has(flag);
  }
  return request;
}

class CutoverLoop {
 public:
  explicit CutoverLoop(const Arguments& arguments)
      : verb_(arguments.command().name()),
        timeout_(secondsFlag(arguments, "timeout").value_or(std::chrono::minutes(2))),
        links_(arguments) {}

  // Returns the last report.
  OutputJson run(OutputJson request) {
    links_.client().brokers();  // so that another one can take over
    const Interrupts interrupts;
    for (auto advanced = Clock::now();;) {
      if (std::optional<OutputJson> report = attempt(request)) {
        if (report->at("done").get<bool>()) return std::move(*report);
        request["cursor"] = report->at("cursor");
        waiting_ = fmt::format("{}: {}", textIn(*report, "step"), textIn(*report, "waiting"));
        if (hasAdvanced(*report)) advanced = Clock::now();
      }
      const auto idle = Clock::now() - advanced;
      if (Interrupts::any()) giveUp(request, Interrupts::exitCode(), "interrupted");
      if (idle >= timeout_)
        giveUp(request, exitNothing, "no progress for " + humanDuration(static_cast<uint64_t>(timeout_.count())));
      line_.show(waiting_);
      std::this_thread::sleep_for(std::chrono::milliseconds(idle < std::chrono::seconds(3) ? 100 : 500));
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kUndoWithin{15};

  std::optional<OutputJson> attempt(const OutputJson& request) try {
    if (std::exchange(hasLostBroker_, false)) links_.client().brokers();
    Result<OutputJson> report = tryLinkRoute(links_.client(), verb_, request);
    if (report) printWarnings(*report);
    if (report) return std::optional<OutputJson>(std::in_place, std::move(*report));
    if (report.errorCode() != Error::requestTimedOut && report.errorCode() != Error::brokerNotAvailable)
      failRoute(report.failure());
    waiting_ = report.failure().message;
    return std::nullopt;
  } catch (const TransientError& error) {
    hasLostBroker_ = true;
    waiting_ = error.message + ".";
    return std::nullopt;
  }

  // A step has begun, or has read more than ever before.
  bool hasAdvanced(const OutputJson& report) {
    const auto progress = report.at("progress").get<int64_t>();
    int64_t& furthest = furthest_.try_emplace(textIn(report, "step"), -1).first->second;
    return std::exchange(furthest, std::max(furthest, progress)) < progress;
  }

  void printWarnings(const OutputJson& report) {
    for (const OutputJson& warning : report.at("warnings")) {
      if (!printed_.insert(warning.get<std::string>()).second) continue;
      line_.clear();
      complain(warning.get<std::string>());
    }
  }

  // Whether one of the clusters takes writes afterwards.
  bool undo(OutputJson request) try {
    const bool refusesProducers = verb_ == "promote" ? !request.value("force", false) : verb_ == "return";
    if (!refusesProducers || request.value("dry_run", false) || request.value("cancel", false)) return true;
    request["give_up"] = true;
    for (const auto limit = Clock::now() + kUndoWithin; Clock::now() < limit;) {
      if (const auto report = attempt(request); report && report->at("done").get<bool>()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
    return false;
  } catch (const CommandError& error) {
    complain(error.message);
    return false;
  }

  [[noreturn]] void giveUp(const OutputJson& request, int exitCode, std::string_view reason) {
    line_.clear();
    const std::string waiting = waiting_;
    if (undo(request)) fail(exitCode, "{}; {} Repeat the command to try again.", reason, waiting);
    fail(exitCode, "{}; {} It could not be undone, so both clusters may refuse writes until you repeat the command.",
         reason, waiting);
  }

  const std::string_view verb_;
  const std::chrono::milliseconds timeout_;
  LinkClient links_;
  StepProgress line_;
  std::string waiting_;
  std::set<std::string> printed_;
  std::map<std::string, int64_t> furthest_;  // by step
  bool hasLostBroker_ = false;
};

struct CutoverColumn {
  const char* head;
  const char* field;
  const char* ifNull = "-";
};

// The last column is text.
void printCutover(const Arguments& arguments, const OutputJson& report, std::vector<CutoverColumn> columns) {
  columns.insert(columns.begin(), {{"TOPIC", "topic"}, {"PARTITION", "partition"}});
  std::vector<std::string> head;
  head.reserve(columns.size());
  for (const CutoverColumn& column : columns) head.emplace_back(column.head);
  std::vector<bool> numeric(columns.size(), true);
  numeric.front() = numeric.back() = false;
  Table table(std::move(head), std::move(numeric));
  for (const OutputJson& partition : report.at("partitions")) {
    std::vector<std::string> cells;
    cells.reserve(columns.size());
    for (const CutoverColumn& column : columns) cells.push_back(textIn(partition, column.field, column.ifNull));
    table.row(std::move(cells), jsonLine(partition));
  }
  printTable(table, arguments);
  if (report.at("dry_run").get<bool>())
    complain(report.at("warnings").empty() ? "the checks passed, and nothing was changed"
                                           : "nothing was changed; read the warnings before you go on");
}

int runLinkVerify(const Arguments& arguments) {
  const OutputJson request = cutoverRequest(arguments, {"full"});
  const OutputJson report = CutoverLoop(arguments).run(request);
  printCutover(arguments, report, {{"VERIFIED", "end"}, {"RESULT", "difference", "equal"}});
  for (const OutputJson& partition : report.at("partitions"))
    if (!partition.at("difference").is_null()) return exitUnhealthy;
  return exitDone;
}

std::string forcedLosses(const OutputJson& report) {
  uint64_t lost = 0, unknown = 0, aborted = 0, ageMs = 0;
  for (const OutputJson& partition : report.at("partitions")) {
    aborted += partition.at("aborted").size();
    if (partition.at("lost").is_null() || partition.at("contact_age_ms").is_null()) {
      ++unknown;
      continue;
    }
    lost += partition.at("lost").get<uint64_t>();
    ageMs = std::max(ageMs, partition.at("contact_age_ms").get<uint64_t>());
  }
  if (unknown == report.at("partitions").size() && aborted == 0)
    return "an unknown number of records. The leaders log each aborted transaction as link-transaction-aborted";
  return fmt::format("at least {}, {}, and what the source accepted after the last contact, {}",
                     counted(lost, "record"), counted(aborted, "open transaction"),
                     unknown > 0 ? "whose time is unknown" : "up to " + humanDuration(ageMs) + " ago");
}

// The copy may go on during the question, so a smaller loss is accepted.
bool losesMore(const OutputJson& now, const OutputJson& shown) {
  const auto lostIn = [](const OutputJson& row) {
    return row.at("lost").is_null() ? INT64_MAX : row.at("lost").get<int64_t>();
  };
  const auto isCovered = [&](const OutputJson& row, const OutputJson& before) {
    return row.at("topic") == before.at("topic") && row.at("partition") == before.at("partition") &&
           lostIn(row) <= lostIn(before) && row.at("aborted").size() <= before.at("aborted").size();
  };
  return !std::ranges::equal(now.at("partitions"), shown.at("partitions"), isCovered);
}

int promoteByForce(const Arguments& arguments, const OutputJson& request) {
  CutoverLoop loop(arguments);
  const bool isDryRun = arguments.has("dry-run");
  if (!isDryRun && !arguments.has("yes")) {
    OutputJson preview = request;
    preview["dry_run"] = true;
    const OutputJson shown = loop.run(preview);
    confirm(arguments, fmt::format("Promote without the source? That loses {}.", forcedLosses(shown)));
    if (losesMore(loop.run(preview), shown)) failChanged("the partitions or their losses");
  }
  const OutputJson report = loop.run(request);
  printCutover(arguments, report, {{"END", "end"}, {"LOST", "lost", "unknown"}, {"STATE", "state"}});
  for (const OutputJson& partition : report.at("partitions"))
    for (const OutputJson& transaction : partition.at("aborted"))
      printNote("{} the transaction of producer {} in {}-{} from offset {}; it may have committed in other partitions",
                isDryRun ? "would abort" : "aborted", textIn(transaction, "producer"), textIn(partition, "topic"),
                textIn(partition, "partition"), textIn(transaction, "first"));
  printNote("{}: {}", isDryRun ? "would lose" : "lost", forcedLosses(report));
  return exitDone;
}

int runLinkPromote(const Arguments& arguments) {
  atMostOneOf(arguments, {"force", "unfenced", "allow-everyone"});
  OutputJson request = cutoverRequest(arguments, {"unfenced", "force", "dry-run"});
  if (arguments.has("force")) return promoteByForce(arguments, request);
  if (arguments.has("allow-everyone"))
    request["allow_everyone"] = choiceFlag(arguments, "allow-everyone", {"true", "false"}) == "true";
  printCutover(arguments, CutoverLoop(arguments).run(request), {{"END", "end"}, {"STATE", "state"}});
  return exitDone;
}

int runLinkReturn(const Arguments& arguments) {
  atMostOneOf(arguments, {"cancel", "as-producer"});
  const OutputJson request = cutoverRequest(arguments, {"as-producer", "force", "cancel", "dry-run"});
  const OutputJson report = CutoverLoop(arguments).run(request);
  printCutover(arguments, report, {{"END", "end"}, {"SOURCE END", "source_end"}, {"STATE", "state"}});
  if (!report.at("groups").empty())
    printNote("the source has the offsets of {}", counted(report.at("groups").size(), "group"));
  return exitDone;
}

std::vector<Flag> withCutoverFlags(std::vector<Flag> own) {
  own.push_back({.name = "link", .value = "LINK", .help = "the link whose topics to take, if the cluster has several"});
  own.push_back({.name = "timeout",
                 .value = "TIME",
                 .help = "exit with 3 after this long without progress (default 2m; a bare number is seconds)"});
  return withBrokerFlags(withTableFlags(std::move(own)));
}

constexpr Positional kCutoverTopicNames = {
    .name = "TOPIC", .help = "topics of one link", .required = false, .repeats = true};
constexpr Flag kAllLinkedTopics = {.name = "all", .help = "take all topics of the link"};

}  // namespace

std::vector<Command> linkCutoverCommands() {
  return {
      {.path = "link verify",
       .summary = "Compare linked topics with their source",
       .details =
           "Each leader reads both clusters, and compares the SHA-256 of every batch that both still have. In a "
           "compacted "
           "topic it compares the committed records, and the last value of each key. The next run continues where this "
           "one ended.\n\n"
           "Without topics, the command takes all that are not promoted. It exits with 10 if it finds a difference.",
       .positionals = {kCutoverTopicNames},
       .flags = withCutoverFlags({{.name = "full", .help = "also compare the records that were verified before"}}),
       .examples = {{"mq link verify", "compare what is new in all topics"},
                    {"mq link verify orders --full", "compare one topic from its start"}},
       .run = withRouteResponses<runLinkVerify>},
      {.path = "link promote",
       .summary = "Move the writing of linked topics to this cluster",
       .details =
           "The command verifies the copy, compares the access rules, denies writes at the source with an ACL (the "
           "fence), waits for open "
           "transactions and the "
           "last records, verifies those, "
           "and makes all the topics writable at once. It refuses if the lag is over 10 s. Promote topics "
           "together if they share transactions.\n\n"
           "If it gives up or is interrupted, it lifts the fence. After a kill, repeat it, or lift the fence with "
           "'mq link return'. For a promoted topic, it restores a fence that was removed.",
       .positionals = {kCutoverTopicNames},
       .flags =
           withCutoverFlags({kAllLinkedTopics,
                             {.name = "unfenced", .help = "do not deny writes at the source; stop its producers first"},
                             {.name = "force", .help = "promote without the source, and lose what was not copied"},
                             {.name = "allow-everyone",
                              .value = "true|false",
                              .help = "the source's allow.everyone.if.no.acl.found, if it hides that setting"},
                             kYes,
                             kDryRun}),
       .examples = {{"mq link promote --all --force --dry-run", "show what a failover would lose"},
                    {"mq link promote orders payments", "switch two topics together"}},
       .run = withRouteResponses<runLinkPromote>},
      {.path = "link return",
       .summary = "Give promoted topics back to their source",
       .details =
           "The command waits until the topics' groups have no members, makes the topics read-only, and sends the new "
           "records and the group offsets "
           "to the source. Kafka gets the committed records from a producer, so their offsets can shift. A source that "
           "is mq, and has a table "
           "[link.NAME] for this cluster, copies them exactly; this cluster then follows it again.\n\n"
           "If it gives up or is interrupted, the topics become writable here again; a repetition sends only the rest. "
           "For a topic that is not promoted, it only allows writes at the source again.",
       .positionals = {kCutoverTopicNames},
       .flags = withCutoverFlags(
           {kAllLinkedTopics,
            {.name = "as-producer", .help = "treat the source as Kafka"},
            {.name = "force",
             .help = "accept missing tombstones, records that are sent twice, and late writes; a source that is not "
                     "Kafka sets those aside"},
            {.name = "cancel",
             .help = "make returning topics writable again, and deny writes at the source unless --force is given"},
            kDryRun}),
       .run = withRouteResponses<runLinkReturn>},
  };
}

}  // namespace mq::cli
