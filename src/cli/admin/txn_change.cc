// `mq txn abort`: ending a transaction that nobody else ends.
#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/client/txn_admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/write_txn_markers_request.h"
#include "wire/write_txn_markers_response.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds kPause{50};

// Another InitProducerId of the id: the coordinator aborts what is open, and its producer is fenced.
void fence(Client& client, const TransactionView& view, std::chrono::milliseconds timeout, Outcome& outcome) {
  wire::InitProducerIdRequest request;
  request.transactionalId = view.id;
  request.transactionTimeoutMs = view.timeoutMs;
  const Clock::time_point deadline = Clock::now() + timeout;
  for (;;) {
    auto answer = client.callCoordinator(
        view.id, request, [](const auto& response) { return response.errorCode; }, 5, Client::Kind::transaction);
    // Its markers are being written.
    if (answer.errorCode != Error::concurrentTransactions || Clock::now() >= deadline)
      return outcome.add(fmt::format("transactional id {}", quoteShort(view.id)), answer.errorCode, std::nullopt);
    std::this_thread::sleep_for(kPause);
  }
}

int abortIds(const Arguments& arguments) {
  const ClientOptions options = clientOptions(arguments);
  Client client(options);
  std::vector<TransactionView> views;
  std::string text;
  for (const std::string& id : arguments.positionals()) {
    auto view = findTransaction(client, id);
    if (!view) noSuchTransaction(client, id);
    if (!view->isOngoing())
      fail(exitConflict, "transactional id {} has no open transaction; its state is {}", quoteShort(id), view->state);
    text += fmt::format("{}{} ({})", text.empty() ? "" : ", ", quoteShort(id),
                        counted(view->partitions.size(), "partition"));
    views.push_back(std::move(*view));
  }
  if (arguments.has("dry-run")) {
    printNote("would abort the transactions of {} and fence their producers", text);
    return exitDone;
  }
  confirm(arguments, fmt::format("abort the transactions of {} and fence their producers?", text));
  Outcome outcome;
  for (const TransactionView& view : views) fence(client, view, options.timeout, outcome);
  return outcome.exitCode();
}

// The leader epoch of each partition of __transaction_state. Nothing if one has no leader, or if that is unknown.
std::optional<std::map<int32_t, int32_t>> coordinatorEpochs(Client& client) {
  const std::vector<std::string> names = {"__transaction_state"};
  std::map<int32_t, int32_t> epochs;
  for (const auto& topic : client.metadata(&names).topics) {
    if (topic.errorCode != Error::none && topic.errorCode != Error::unknownTopicOrPartition) return std::nullopt;
    for (const auto& partition : topic.partitions) {
      if (partition.leaderId < 0) return std::nullopt;
      epochs[partition.partitionIndex] = partition.leaderEpoch;
    }
  }
  return epochs;
}

// On the partitions alone, past the coordinator: for what no coordinator knows of.
int abortOnPartitions(const Arguments& arguments, int64_t producerId) {
  Client client(clientOptions(arguments));
  Outcome outcome;
  std::vector<TopicSelection> selections;
  for (const std::string& word : arguments.positionals()) selections.push_back(parseSelection(word, "TOPIC:N"));
  if (selections.empty())
    fail(exitUsage, "--producer also needs the partitions, as TOPIC:N; see: {}",
         client.suggest("txn producers --open"));
  auto producers = listProducers(client, selections, outcome);
  std::erase_if(producers, [&](const ProducerView& producer) {
    return producer.state.producerId != producerId || !producer.isOpen();
  });
  if (outcome.exitCode() != exitDone) return outcome.exitCode();
  if (producers.empty()) fail(exitNothing, "producer {} has no open transaction on these partitions", producerId);
  // What a coordinator still knows is its to end: a marker from elsewhere could tear the transaction.
  if (!arguments.has("force")) {
    const auto coordinators = coordinatorEpochs(client);
    wire::ListTransactionsRequest filter;
    filter.producerIdFilters = {producerId};
    for (const ListedTransaction& listed : listTransactions(client, filter)) {
      auto view = findTransaction(client, listed.id);
      if (!view) continue;
      for (const ProducerView& producer : producers) {
        if (view->includes(producer.at))
          fail(exitConflict,
               "{} is part of a transaction of {} that the coordinator still tracks (--force overrides this check); "
               "abort it with: {}",
               fmt::to_string(producer.at), quoteShort(view->id), client.suggest("txn abort " + shellWord(view->id)));
      }
    }
    // The list lacks the transactions of a coordinator that is down or has just moved.
    if (!coordinators || coordinators != coordinatorEpochs(client))
      fail(exitConflict,
           "a transaction coordinator may be missing, so the transaction of producer {} may still commit. Every "
           "partition of __transaction_state needs a leader, and this user needs Describe on that topic (--force "
           "overrides this check)",
           producerId);
  }
  std::string text;
  for (const ProducerView& producer : producers)
    text += fmt::format("{}{} from offset {}", text.empty() ? "" : ", ", fmt::to_string(producer.at),
                        producer.state.currentTxnStartOffset);
  if (arguments.has("dry-run")) {
    printNote("would write abort markers for producer {} to {}", producerId, text);
    return exitDone;
  }
  confirm(arguments, fmt::format("write abort markers for producer {} to {}?", producerId, text));
  for (const ProducerView& producer : producers) {
    const auto request = admin::abortMarkerRequest(producer.at, producerId, producer.state.producerEpoch,
                                                   producer.state.coordinatorEpoch);
    for (const auto& told : client.call(request, producer.leader, 1).markers)
      for (const auto& topic : told.topics)
        for (const auto& partition : topic.partitions)
          outcome.add(fmt::to_string(producer.at), partition.errorCode, std::nullopt);
  }
  return outcome.exitCode();
}

int runAbort(const Arguments& arguments) {
  if (auto producer = arguments.number("producer", 0, INT64_MAX)) return abortOnPartitions(arguments, *producer);
  if (arguments.positionals().empty())
    fail(exitUsage, "pass transactional ids, or --producer N and partitions as TOPIC:N");
  return abortIds(arguments);
}

}  // namespace

std::vector<Command> txnChangeCommands() {
  return {
      {.path = "txn abort",
       .summary = "Abort an open transaction",
       .details = "With a transactional id, the coordinator aborts the transaction on all its partitions and fences "
                  "the producer.\n\nWith --producer, the command bypasses the coordinator and writes abort markers to "
                  "the given partitions only. Use this for the transactions that 'mq txn hanging' finds.",
       .positionals = {{.name = "ID|TOPIC:N",
                        .help = "transactional ids; with --producer, partitions",
                        .required = false,
                        .repeats = true}},
       .flags = withBrokerFlags(
           {{.name = "producer", .value = "N", .help = "the producer id of a hanging transaction"},
            {.name = "force", .help = "with --producer: abort even if a coordinator tracks the transaction"},
            kYes,
            kDryRun}),
       .examples = {{"mq txn abort billing-1", "abort the open transaction of billing-1 and fence its producer"},
                    {"mq txn abort --producer 1042 orders:3 --yes", "abort a hanging transaction on one partition"}},
       .run = runAbort}};
}

}  // namespace mq::cli
