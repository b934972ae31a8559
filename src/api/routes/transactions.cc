// The routes for transactions, and for the producers of a partition.
#include "admin/transactions.h"

#include <set>

#include "admin/lookup.h"
#include "admin/partitions.h"
#include "admin/transaction_abort.h"
#include "api/body_access.h"
#include "api/common_fields.h"
#include "api/joined_page.h"
#include "api/list_cache.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "api/sorted_page.h"
#include "api/transactions/open_transactions.h"
#include "base/escape.h"

namespace mq::api {
namespace {

using admin::Operation;

constexpr std::string_view kCoordinatedTransactionsRoute = "transactions.coordinated";

bool differs(const Call& call, std::string_view argument, int64_t present) {
  return call.has(argument) && call.integer(argument) != present;
}

// --- transactional ids

Co<Result<std::vector<std::string>>> findListedTransactions(Call& call) {
  wire::ListTransactionsRequest filter;
  if (call.has("state")) filter.stateFilters = {call.text("state")};
  if (call.has("older_than_ms")) filter.durationFilter = call.integer("older_than_ms");
  const auto listed = co_await admin::listTransactions(call.context, call.principal, std::move(filter));
  if (listed.errorCode != Error::none) co_return listed.errorCode;
  std::vector<std::string> ids;
  for (const auto& transaction : listed.transactionStates) {
    // The filter takes an id that has begun no transaction for a very old one.
    if (call.has("older_than_ms") && transaction.transactionState == "Empty") continue;
    if (isListed(call, transaction.transactionalId)) ids.push_back(transaction.transactionalId);
  }
  std::ranges::sort(ids);
  co_return inKeyOrder(std::move(ids), std::identity());
}

// This broker's part of the list.
Reply listCoordinatedTransactions(Call& call) {
  CachedList<std::vector<std::string>> ids(call, "transactions");
  if (!ids) {
    Result<std::vector<std::string>> found = co_await findListedTransactions(call);
    if (!found) co_return found.failure();
    // A later page must not show a transaction that has stopped matching these filters.
    ids.set(std::move(*found), !call.has("state") && !call.has("older_than_ms"));
  }
  Json result = Json::object();
  std::vector<kj::Promise<Result<admin::TransactionDescription>>> pending;
  for (const std::string_view id : pageByName(call, *ids, std::identity(), result))
    pending.push_back(admin::describeTransaction(call.context, call.principal, std::string(id)));
  bool isComplete = true;
  for (auto& promise : pending) {
    const auto described = co_await promise;
    isComplete = isComplete && described;
    if (!described) continue;
    Json item = encoded(admin::viewOf(*described, call.context.node().value()));
    item["id"] = distinctUtf8(item.at("id").get<std::string>());
    result["items"].push_back(std::move(item));
  }
  result["complete"] = isComplete;
  co_return std::move(result);
}

Reply listAllTransactions(Call& call) { return joinedPage(call, kCoordinatedTransactionsRoute, "id"); }

Co<Result<admin::TransactionView>> askedTransaction(Call& call) {
  const std::string& id = call.text("transaction");
  const auto described = co_await admin::describeTransaction(call.context, call.principal, id);
  if (described.errorCode() == Error::transactionalIdNotFound)
    co_return failure(Error::transactionalIdNotFound, "The transactional id {} does not exist.", quoteShort(id));
  if (!described) co_return described.failure();
  co_return admin::viewOf(*described, call.context.node().value());
}

Reply describeOneTransaction(Call& call) {
  const auto transaction = co_await askedTransaction(call);
  if (!transaction) co_return transaction.failure();
  co_return encoded(*transaction);
}

Reply abortOneTransaction(Call& call) {
  const std::string& id = call.text("transaction");
  if (auto allowed = call.context.authorize(call.principal, security::onTransaction(Operation::write, id)); !allowed)
    co_return allowed.failure();
  const auto transaction = co_await askedTransaction(call);
  if (!transaction) co_return transaction.failure();
  if (const auto open = admin::checkAbortByCoordinator(*transaction); !open) co_return open.failure();
  if (differs(call, "producer", transaction->producerId) || differs(call, "epoch", transaction->epoch) ||
      differs(call, "started_ms", transaction->startedMs))
    co_return changedSincePreview("The transaction has ended, and another one has begun");
  if (!call.isDryRun()) {
    const auto aborted = co_await admin::abortTransaction(call.context, call.principal, *transaction);
    if (!aborted) co_return aborted.failure();
  }
  co_return Json{{"transaction", encoded(*transaction)}, {"dry_run", call.isDryRun()}};
}

constexpr Field kListTransactionsArguments[] = {
    kContainsArgument,
    optional("state", oneOf("Empty|Ongoing|PrepareCommit|PrepareAbort|CompleteCommit|CompleteAbort"),
             "List only the ids in this state."),
    optional("older_than_ms", integer(0), "List only the ids whose latest transaction began more than this long ago."),
    sortArgument("id|state|timeout_ms|started_ms|coordinator"),
    kDescendingArgument,
    kLimitArgument,
    kAfterArgument,
};
constexpr Field kListTransactionsResult[] = {
    field("items", listOf(object("Transaction", kFieldsOf<TransactionView>)), "The transactional ids, in order."),
    kTotalResult,
    kNextResult,
    kUnavailableResult,
};
constexpr Field kOneTransactionArguments[] = {kTransactionArgument};
constexpr Field kAbortTransactionArguments[] = {
    kTransactionArgument,
    optional("producer", integer(0), "Refuse if the open transaction has another producer id."),
    optional("epoch", integer(0), "Refuse if it has another producer epoch."),
    optional("started_ms", integer(0), "Refuse if it began at another time."),
    kDryRunArgument,
};
constexpr Field kAbortTransactionResult[] = {
    field("transaction", object("Transaction", kFieldsOf<TransactionView>), "The transaction before the abort."),
    kDryRunResult,
};

// --- producers

constexpr Field kHangingId = field("id", text().orNull(), "The transactional id, if it is still known.");
constexpr auto kHangingFields =
    std::apply([](auto... fields) { return std::array{fields..., kHangingId}; }, kFieldsOf<OpenTransaction>);

TopicPartition askedPartition(const Call& call) { return {call.text("topic"), call.integer32("partition")}; }

Co<Result<admin::Producers>> askedProducers(Call& call) {
  const std::vector<int32_t> partitions = {call.integer32("partition")};
  auto described = co_await admin::describeProducers(call.context, call.principal, call.text("topic"), partitions);
  co_return std::move(described.front());
}

Reply listPartitionProducers(Call& call) {
  auto producers = co_await askedProducers(call);
  if (!producers) co_return producers.failure();
  if (call.flag("open"))
    std::erase_if(*producers, [](const replica::ActiveProducer& one) { return one.transactionStart.value() < 0; });
  std::ranges::sort(*producers, {}, &replica::ActiveProducer::id);
  const auto keyOf = [](const replica::ActiveProducer& producer) { return numberKey(producer.id.value()); };
  Json result = Json::object();
  for (const replica::ActiveProducer& producer : pageOf(call, *producers, keyOf, result))
    result["items"].push_back(encoded(OpenTransaction{askedPartition(call), producer}));
  co_return std::move(result);
}

Co<Result<void>> refuseUnlessHanging(Call& call, ProducerId producer) {
  const OpenTransactions found = co_await findOpenTransactions(call, {askedPartition(call)});
  const auto open = std::ranges::find(found.open, producer, [](const OpenTransaction& one) { return one.producer.id; });
  if (open != found.open.end())
    co_return admin::checkAbortByMarker(open->partition, open->fate, open->maySeeId ? open->transaction->id : "");
  const auto fate = found.unavailableBrokers.empty() ? OpenTransaction::Fate::ended : OpenTransaction::Fate::unknown;
  co_return admin::checkAbortByMarker(askedPartition(call), fate, "");
}

Reply abortPartitionProducer(Call& call) {
  if (!call.context.allows(call.principal, security::onCluster(Operation::clusterAction))) {
    if (auto allowed = call.context.authorize(call.principal, security::onCluster(Operation::alter)); !allowed)
      co_return allowed.failure();
  }
  const auto producers = co_await askedProducers(call);
  if (!producers) co_return producers.failure();
  const TopicPartition partition = askedPartition(call);
  const ProducerId id(call.integer("producer"));
  const auto producer = std::ranges::find(*producers, id, &replica::ActiveProducer::id);
  if (producer == producers->end() || producer->transactionStart.value() < 0)
    co_return failure(Error::unknownProducerId, "The producer {} has no open transaction on {}:{}.", id,
                      partition.topic, partition.partition);
  if (differs(call, "open_from", producer->transactionStart.value()))
    co_return changedSincePreview("The transaction has ended, and another one has begun");
  if (!call.flag("force")) {
    if (auto hanging = co_await refuseUnlessHanging(call, id); !hanging) co_return hanging.failure();
  }
  if (!call.isDryRun()) {
    const auto written = co_await admin::writeMarkers(
        call.context, call.principal,
        admin::abortMarkerRequest(partition, id.value(), producer->epoch, producer->coordinatorEpoch));
    const Error error = written.markers.front().topics.front().partitions.front().errorCode;
    if (error != Error::none) co_return error;
  }
  co_return Json{{"producer", encoded(OpenTransaction{partition, *producer})}, {"dry_run", call.isDryRun()}};
}

// The partitions of the asked topic, or of all topics that the principal may read.
Result<std::vector<TopicPartition>> partitionsToSearch(Call& call) {
  std::vector<TopicPartition> partitions;
  const auto add = [&](const metadata::Topic& topic) {
    for (int32_t index = 0; index < topic.partitionCount(); ++index) partitions.push_back({topic.name, index});
  };
  if (call.has("topic")) {
    const auto topic = admin::findTopic(call.context, call.principal, Operation::read, call.text("topic"));
    if (!topic) return topic.failure();
    add(**topic);
    return partitions;
  }
  for (const auto& [name, topic] : call.context.image().topics())
    if (call.context.allows(call.principal, security::onTopic(Operation::read, topic->name))) add(*topic);
  return partitions;
}

Reply listHangingTransactions(Call& call) {
  auto partitions = partitionsToSearch(call);
  if (!partitions) co_return partitions.failure();
  std::vector<NodeId> silentLeaders;
  const auto blocked = co_await findBlockedPartitions(call, std::move(*partitions), silentLeaders);
  OpenTransactions found = co_await findOpenTransactions(call, partitionsOf(blocked));
  const WallMs newest = call.context.shard().wallNow() - call.integer("older_than_ms");
  std::erase_if(found.open, [&](const OpenTransaction& open) {
    const bool isRecent = call.integer("older_than_ms") > 0 && open.producer.lastTimestamp > newest;
    return open.fate != OpenTransaction::Fate::hanging || isRecent;
  });
  const auto keyOf = [](const OpenTransaction& open) {
    return partitionKey(open.partition.topic, open.partition.partition) + numberKey(open.producer.id.value());
  };
  Json result = Json::object();
  for (const OpenTransaction& open : pageOf(call, found.open, keyOf, result)) {
    Json& item = result["items"].emplace_back(encoded(open));
    item["id"] = open.maySeeId ? Json(open.transaction->id) : Json();
  }
  std::set<NodeId> unavailable(silentLeaders.begin(), silentLeaders.end());
  unavailable.insert(found.unavailableBrokers.begin(), found.unavailableBrokers.end());
  result["unavailable_brokers"] = nodeList({unavailable.begin(), unavailable.end()});
  co_return std::move(result);
}

constexpr Field kListProducersArguments[] = {
    kTopicArgument,
    kPartitionArgument,
    optional("open", boolean(), "List only the producers with an open transaction.", "false"),
    kLimitArgument,
    kAfterArgument,
};
constexpr Field kListProducersResult[] = {
    field("items", listOf(object("PartitionProducer", kFieldsOf<OpenTransaction>)), "The producers, by id."),
    kTotalResult,
    kNextResult,
};
constexpr Field kAbortProducerArguments[] = {
    kTopicArgument,
    kPartitionArgument,
    field("producer", integer(0), "The producer id."),
    optional("open_from", integer(0), "Refuse if its open transaction begins at another offset."),
    optional("force", boolean(), "Abort it even if a coordinator tracks it, which can tear the transaction.", "false"),
    kDryRunArgument,
};
constexpr Field kAbortProducerResult[] = {
    field("producer", object("PartitionProducer", kFieldsOf<OpenTransaction>), "The producer before the abort."),
    kDryRunResult,
};
constexpr Field kListHangingArguments[] = {
    optional("topic", text(1, 249), "Search only this topic."),
    optional("older_than_ms", integer(0), "List only the producers that have not written for this long.", "0"),
    kLimitArgument,
    kAfterArgument,
};
constexpr Field kListHangingResult[] = {
    field("items", listOf(object("HangingTransaction", kHangingFields)), "They are sorted by partition and producer."),
    kTotalResult,
    kNextResult,
    kUnavailableResult,
};

constexpr Route kTransactionRoutes[] = {
    {.name = "transactions.list",
     .path = "/transactions",
     .summary = "List the transactional ids and their transactions.",
     .needs = "Describe on a transactional id; topics without Describe are left out",
     .arguments = kListTransactionsArguments,
     .result = kListTransactionsResult,
     .handle = listAllTransactions},
    {.name = kCoordinatedTransactionsRoute, .handle = listCoordinatedTransactions},
    {.name = "transactions.describe",
     .path = "/transactions/{transaction}",
     .summary = "Show the producer, state and partitions of a transactional id.",
     .needs = "Describe on the transactional id; topics without Describe are left out",
     .arguments = kOneTransactionArguments,
     .result = kFieldsOf<TransactionView>,
     .place = RunsAt::transaction,
     .handle = describeOneTransaction},
    {.name = "transactions.abort",
     .method = Method::post,
     .path = "/transactions/{transaction}/abort",
     .summary = "Abort an open transaction on all its partitions, and fence its producer.",
     .needs = "Write on the transactional id",
     .admit = needsAccess<Operation::write, ResourceType::transactionalId>,
     .arguments = kAbortTransactionArguments,
     .result = kAbortTransactionResult,
     .place = RunsAt::transaction,
     .handle = abortOneTransaction},
    {.name = "transactions.hanging",
     .path = "/hanging-transactions",
     .summary = "Find the transactions that are open on a partition and that no coordinator will end.",
     .needs = "Read on a topic",
     .arguments = kListHangingArguments,
     .result = kListHangingResult,
     .handle = listHangingTransactions},
    {.name = "transactions.producers",
     .path = "/topics/{topic}/partitions/{partition}/producers",
     .summary = "List the idempotent and transactional producers of a partition.",
     .needs = "Read on the topic",
     .arguments = kListProducersArguments,
     .result = kListProducersResult,
     .place = RunsAt::leader,
     .handle = listPartitionProducers},
    {.name = "transactions.abort-producer",
     .method = Method::post,
     .path = "/topics/{topic}/partitions/{partition}/producers/{producer}/abort",
     .summary = "Abort a hanging transaction on one partition.",
     .needs = "Read on the topic, and Alter or ClusterAction on the cluster",
     .admit = needsAccess<Operation::read, ResourceType::topic>,
     .arguments = kAbortProducerArguments,
     .result = kAbortProducerResult,
     .place = RunsAt::leader,
     .handle = abortPartitionProducer},
};

}  // namespace

std::span<const Route> transactionRoutes() { return kTransactionRoutes; }

}  // namespace mq::api
