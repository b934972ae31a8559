// `mq txn list|describe|producers|hanging`: looking at transactions. txn_change.cc ends them.
#include <algorithm>

#include "cli/client/offset_range.h"
#include "cli/client/txn_admin.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

// "3 m 2 s", or "-" for a moment that is none.
std::string ageText(int64_t since, int64_t now) {
  return since < 0 ? "-" : humanDuration(static_cast<uint64_t>(std::max<int64_t>(now - since, 0)));
}

std::vector<TopicSelection> selectionsOf(const Arguments& arguments) {
  std::vector<TopicSelection> selections;
  for (const std::string& word : arguments.positionals()) selections.push_back(parseSelection(word, "TOPIC"));
  return selections;
}

OutputJson producerJson(const ProducerView& producer, const OutputJson& more) {
  const auto& [at, leader, state] = producer;
  OutputJson json = {{"topic", at.topic},
                     {"partition", at.partition},
                     {"producer", state.producerId},
                     {"epoch", state.producerEpoch},
                     {"lastMs", nullIfNegative(state.lastTimestamp)},
                     {"openFrom", nullIfNegative(state.currentTxnStartOffset)}};
  json.update(more);
  return json;
}

int runList(const Arguments& arguments) {
  wire::ListTransactionsRequest filter;
  filter.stateFilters = arguments.all("state");
  if (auto age = secondsFlag(arguments, "older-than")) filter.durationFilter = age->count();
  filter.transactionalIdPattern = arguments.text("pattern");
  Client client(clientOptions(arguments));
  Table table({"ID", "STATE", "PRODUCER", "COORDINATOR"}, {false, false, true, true});
  for (const ListedTransaction& row : listTransactions(client, filter)) {
    // Brokers count an id that has begun no transaction as one that began in 1970.
    if (filter.durationFilter >= 0 && row.state == "Empty") continue;
    table.row(
        {row.id, row.state, std::to_string(row.producerId), std::to_string(row.coordinator)},
        jsonLine(
            {{"id", row.id}, {"state", row.state}, {"producer", row.producerId}, {"coordinator", row.coordinator}}));
  }
  return printTable(table, arguments);
}

int runDescribe(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Output out;
  std::map<std::string, std::expected<std::optional<TransactionView>, CommandError>> views;
  client.forEach(arguments.positionals(), [&](const std::string& id) {
    try {
      views.emplace(id, findTransaction(client, id));
    } catch (const CommandError& error) {
      views.emplace(id, std::unexpected(error));
    }
  });
  for (const std::string& id : arguments.positionals()) {
    if (!views.at(id)) throw views.at(id).error();
    const auto& view = *views.at(id);
    if (!view) noSuchTransaction(client, id);
    if (arguments.has("json")) {
      OutputJson partitions = OutputJson::array();
      for (const auto& at : view->partitions) partitions.push_back({{"topic", at.topic}, {"partition", at.partition}});
      out.write(jsonLine({{"id", id},
                          {"state", view->state},
                          {"producer", view->producerId},
                          {"epoch", view->epoch},
                          {"timeoutMs", view->timeoutMs},
                          {"startedMs", nullIfNegative(view->startedMs)},
                          {"coordinator", view->coordinator},
                          {"partitions", partitions}}));
      continue;
    }
    out.line("id:          {}", id);
    out.line("state:       {}", view->state);
    out.line("producer:    {} epoch {}", view->producerId, view->epoch);
    out.line("coordinator: {}", view->coordinator);
    const bool isOpen = view->isOngoing() && view->startedMs >= 0;
    out.line("open:        {} (timeout {})", isOpen ? ageText(view->startedMs, wallClockMs()) : "no",
             humanDuration(static_cast<uint64_t>(std::max(view->timeoutMs, 0))));
    out.line("partitions:  {}{}", fmt::join(view->partitions, " "), view->partitions.empty() ? "none" : "");
  }
  out.flush();
  return exitDone;
}

int runProducers(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Outcome outcome;
  Table table({"TOPIC", "PARTITION", "PRODUCER", "EPOCH", "SEQUENCE", "LAST", "OPEN FROM"},
              {false, true, true, true, true, true, true});
  const int64_t now = wallClockMs();
  for (const ProducerView& producer : listProducers(client, selectionsOf(arguments), outcome)) {
    const auto& state = producer.state;
    if (arguments.has("open") && !producer.isOpen()) continue;
    table.row({producer.at.topic, std::to_string(producer.at.partition), std::to_string(state.producerId),
               std::to_string(state.producerEpoch), numberCell(state.lastSequence), ageText(state.lastTimestamp, now),
               numberCell(state.currentTxnStartOffset)},
              jsonLine(producerJson(producer, {{"lastSequence", nullIfNegative(state.lastSequence)},
                                               {"coordinatorEpoch", nullIfNegative(state.coordinatorEpoch)}})));
  }
  printTable(table, arguments);
  return outcome.exitCode();
}

int runHanging(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Outcome outcome;
  const int64_t olderThan =
      secondsFlag(arguments, "older-than").value_or(std::chrono::seconds(admin::kHangingAfterSeconds)).count();
  auto open = listProducers(client, selectionsOf(arguments), outcome);
  std::erase_if(open, [&](const ProducerView& one) {
    return !one.isOpen() || (olderThan > 0 && one.state.lastTimestamp > wallClockMs() - olderThan);
  });
  auto hanging = judgeTransactions(client, open);
  if (const auto unknown = std::ranges::count(hanging, admin::TransactionFate::unknown, &JudgedTransaction::fate))
    outcome.add("cannot check " + counted(unknown, "open transaction"), Error::coordinatorNotAvailable,
                std::string(kJudgingNeeds));
  std::erase_if(hanging, [](const JudgedTransaction& one) { return one.fate != admin::TransactionFate::hanging; });
  Table table({"TOPIC", "PARTITION", "PRODUCER", "EPOCH", "LAST", "OPEN FROM", "ID"},
              {false, true, true, true, true, true, false});
  const int64_t now = wallClockMs();
  for (const JudgedTransaction& row : hanging) {
    const auto& [at, leader, state] = row.producer;
    table.row(
        {at.topic, std::to_string(at.partition), std::to_string(state.producerId), std::to_string(state.producerEpoch),
         ageText(state.lastTimestamp, now), std::to_string(state.currentTxnStartOffset), row.id.empty() ? "-" : row.id},
        jsonLine(producerJson(row.producer, {{"id", nullIfEmpty(row.id)}})));
  }
  if (!hanging.empty()) printTable(table, arguments);
  if (hanging.empty() && outcome.exitCode() == exitDone) printNote("no hanging transactions found");
  if (!hanging.empty()) {
    const auto& [at, leader, state] = hanging.front().producer;
    printNote("to abort the first one: {}",
              client.suggest(fmt::format("txn abort --producer {} {}:{}", state.producerId, at.topic, at.partition)));
  }
  return outcome.exitCode() != exitDone ? outcome.exitCode() : hanging.empty() ? exitDone : exitUnhealthy;
}

const Positional kIds = {.name = "ID", .help = "one or more transactional ids", .repeats = true};
const Positional kSelections = {.name = "TOPIC[:N,...]",
                                .help = "show only these topics or partitions (default: all)",
                                .required = false,
                                .repeats = true};

}  // namespace

std::vector<Command> txnCommands() {
  return {
      {.path = "txn", .summary = "Inspect and abort transactions"},
      {.path = "txn list",
       .summary = "List transactional ids and their states",
       .flags =
           withBrokerFlags(withTableFlags({{.name = "state",
                                            .value = "STATE",
                                            .help = "list only ids in this state: Ongoing, CompleteCommit, ...",
                                            .repeats = true},
                                           {.name = "older-than",
                                            .value = "TIME",
                                            .help = "list only transactions older than this; a bare number is seconds"},
                                           {.name = "pattern",
                                            .value = "REGEX",
                                            .help = "list only ids that match this regular expression completely"}})),
       .examples = {{"mq txn list --state Ongoing --older-than 60",
                     "list transactions that have been open for more than a minute"}},
       .run = runList,
       .aliases = "ls"},
      {.path = "txn describe",
       .summary = "Show the producer, state and partitions of a transactional id",
       .positionals = {kIds},
       .flags = withBrokerFlags({kJson}),
       .run = runDescribe},
      {.path = "txn producers",
       .summary = "Show the active producers of partitions and their open transactions",
       .details =
           "OPEN FROM is the first offset of the producer's open transaction. Consumers with read_committed cannot "
           "read past the lowest such offset of a partition. LAST is the time since the producer's last write.",
       .positionals = {kSelections},
       .flags =
           withBrokerFlags(withTableFlags({{.name = "open", .help = "show only producers with an open transaction"}})),
       .examples = {{"mq txn producers --open orders",
                     "find the producers that block read_committed consumers of orders"}},
       .run = runProducers},
      {.path = "txn hanging",
       .summary = "Find hanging transactions",
       .details = "A hanging transaction is open on a partition but unknown to its coordinator, so it never times out. "
                  "It blocks read_committed consumers until it is aborted. The command checks producers that have not "
                  "written for --older-than. Exits with 10 if it finds any.",
       .positionals = {kSelections},
       .flags = withBrokerFlags(withTableFlags({{.name = "older-than",
                                                 .value = "TIME",
                                                 .help = "minimum time since the last write; a bare number is seconds "
                                                         "(default 900, the longest transaction timeout)"}})),
       .run = runHanging},
  };
}

}  // namespace mq::cli
