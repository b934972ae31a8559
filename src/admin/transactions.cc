#include "admin/transactions.h"

#include <algorithm>

#include "admin/changes.h"
#include "admin/coordinators.h"
#include "admin/lookup.h"
#include "admin/plans/hanging_transactions.h"
#include "admin/transaction_abort.h"
#include "base/escape.h"
#include "coordinator/marker_writer.h"
#include "coordinator/topic_pattern.h"

namespace mq::admin {
namespace {

using ListedTransactions = coordinator::Transactions::Listed;

Co<Result<ListedTransactions>> listTransactionsOfNode(Context& context, wire::ListTransactionsRequest filter) {
  const auto list = [filter](auto& transactions, const auto& now, auto answer, auto& effects) {
    transactions.list(filter, now, std::move(answer), effects);
  };
  auto shards = onEachShard(context, &Context::transactionsOf,
                            [list](auto& there) { return listLed<ListedTransactions>(there, list); });
  ListedTransactions all;
  for (auto& shard : shards) {
    auto listed = co_await shard;
    if (!listed) co_return listed.failure();
    std::ranges::move(*listed, std::back_inserter(all));
  }
  co_return all;
}

kj::Promise<Result<TransactionDescription>> describeUnchecked(Context& context, const std::string& id) {
  return atTransaction<TransactionDescription>(context, id,
                                               [id](auto& transactions, const auto&, auto answer, auto& effects) {
                                                 transactions.describe(id, std::move(answer), effects);
                                               });
}

kj::Promise<Error> writeOneMarker(Context& context, const wire::WriteTxnMarkersRequest::WritableTxnMarker& marker,
                                  const std::string& name, int32_t partition) {
  const metadata::TopicRef topic = context.image().topic(name);
  if (topic == nullptr || topic->partition(partition) == nullptr) return Error::unknownTopicOrPartition;
  const coordinator::TransactionMarker what{
      {ProducerId(marker.producerId), marker.producerEpoch}, marker.coordinatorEpoch, marker.transactionResult};
  const bool isStrict = marker.transactionVersion >= coordinator::kEpochPerTransaction;
  auto written =
      coordinator::writeMarkerHere(context.shard(), context.coordinators(), {{topic->id, partition}, what, isStrict});
  return written.then([](Result<void>&& result) {
    switch (result.errorCode()) {
      case Error::notCoordinator:  // of __consumer_offsets
      case Error::coordinatorLoadInProgress:
      case Error::coordinatorNotAvailable: return Error::notLeaderOrFollower;
      default: return result.errorCode();
    }
  });
}

Co<Result<void>> fenceProducer(Context& context, TransactionView shown) {
  constexpr Duration kFenceWithin = 10s, kFenceAgainAfter = 20ms;
  Fencing fencing(shown);
  for (const Instant limit = context.shard().now() + kFenceWithin; context.shard().now() < limit;) {
    const auto described = co_await describeUnchecked(context, shown.id);
    if (!described) co_return described.failure();
    const TransactionView now = viewOf(*described, shown.coordinator);
    const Result<bool> isNeeded = fencing.needsRequest(now);
    if (!isNeeded) co_return isNeeded.failure();
    if (!*isNeeded) co_return Result<void>();
    // Naming the epoch keeps the request from hitting a later producer of the same id.
    const coordinator::Transactions::Init init{
        .id = now.id,
        .timeoutMs = now.timeoutMs,
        .expected = coordinator::ProducerEpoch{ProducerId(now.producerId), now.epoch},
        .fresh = std::nullopt};
    const auto given = co_await atTransaction<coordinator::GivenProducer>(
        context, now.id, [init](auto& transactions, const auto& at, auto answer, auto& effects) {
          transactions.init(init, at, std::move(answer), effects);
        });
    if (fencing.isDoneBy(given.errorCode())) co_return Result<void>();
    if (!Fencing::isWorthRepeating(given.errorCode())) co_return given.failure();
    co_await context.shard().after(kFenceAgainAfter);
  }
  co_return failure(Error::requestTimedOut,
                    "The transaction of {} is ending, but not all its partitions have taken their markers, so its "
                    "producer is not fenced yet. Check that these partitions have leaders.",
                    quoteShort(shown.id));
}

}  // namespace

Co<wire::ListTransactionsResponse> listTransactions(Context& context, const Principal& principal,
                                                    wire::ListTransactionsRequest filter) {
  wire::ListTransactionsResponse response;
  for (const std::string& state : filter.stateFilters)
    if (!coordinator::transactionStateOf(state)) response.unknownStateFilters.push_back(state);
  std::optional<coordinator::TopicPattern> pattern;
  if (filter.transactionalIdPattern && !filter.transactionalIdPattern->empty()) {
    auto compiled = co_await coordinator::TopicPattern::compile(context.shard(), *filter.transactionalIdPattern);
    if (!compiled) {
      response.errorCode = compiled.failure().error;
      co_return response;
    }
    pattern = std::move(*compiled);
  }
  auto all = co_await listTransactionsOfNode(context, std::move(filter));
  response.errorCode = all.errorCode();
  if (all) response.transactionStates = std::move(*all);
  std::erase_if(response.transactionStates, [&](const auto& listed) {
    return !context.allows(principal, security::onTransaction(Operation::describe, listed.transactionalId));
  });
  if (!pattern) co_return response;
  std::vector<std::string> ids;
  ids.reserve(response.transactionStates.size());
  for (const auto& listed : response.transactionStates) ids.push_back(listed.transactionalId);
  ids = co_await coordinator::TopicPattern::select(context.shard(), *pattern, std::move(ids));
  std::ranges::sort(ids);
  std::erase_if(response.transactionStates,
                [&](const auto& listed) { return !std::ranges::binary_search(ids, listed.transactionalId); });
  co_return response;
}

Co<Result<TransactionDescription>> describeTransaction(Context& context, const Principal& principal, std::string id) {
  if (auto allowed = context.authorize(principal, security::onTransaction(Operation::describe, id)); !allowed)
    co_return allowed.failure();
  if (id.empty()) co_return Error::invalidRequest;
  auto described = co_await describeUnchecked(context, id);
  if (described) {
    std::erase_if(described->topics, [&](const auto& topic) {
      return !context.allows(principal, security::onTopic(Operation::describe, topic.topic));
    });
  }
  co_return described;
}

Co<Result<std::vector<TransactionView>>> transactionsOfProducers(Context& context, std::vector<int64_t> producerIds) {
  std::vector<TransactionView> views;
  if (producerIds.empty()) co_return views;
  wire::ListTransactionsRequest filter;
  filter.producerIdFilters = std::move(producerIds);
  const auto listed = co_await listTransactionsOfNode(context, std::move(filter));
  if (!listed) co_return listed.failure();
  for (const auto& transaction : *listed) {
    const auto described = co_await describeUnchecked(context, transaction.transactionalId);
    if (described.errorCode() == Error::transactionalIdNotFound) continue;  // it has just expired
    if (!described) co_return described.failure();
    views.push_back(viewOf(*described, context.node().value()));
  }
  co_return views;
}

Co<Result<void>> abortTransaction(Context& context, const Principal& principal, TransactionView transaction) {
  const std::string id = transaction.id;
  const security::Access access = security::onTransaction(Operation::write, id);
  if (auto allowed = context.authorize(principal, access); !allowed) co_return allowed;
  const Result<void> fenced = co_await fenceProducer(context, std::move(transaction));
  context.audit().changed(principal, "InitProducerId", access.resource.toString(), fenced.errorCode(), "abort");
  if (fenced) recordAbort(context, principal, id);
  co_return fenced;
}

Co<wire::WriteTxnMarkersResponse> writeMarkers(Context& context, const Principal& principal,
                                               wire::WriteTxnMarkersRequest request) {
  const bool isAllowed = context.allows(principal, security::onCluster(Operation::clusterAction)) ||
                         context.authorize(principal, security::onCluster(Operation::alter));
  std::vector<kj::Promise<Error>> writes;
  for (const auto& marker : request.markers) {
    for (const auto& topic : marker.topics) {
      for (const int32_t partition : topic.partitionIndexes)
        writes.push_back(isAllowed ? writeOneMarker(context, marker, topic.name, partition)
                                   : kj::Promise<Error>(Error::clusterAuthorizationFailed));
    }
  }
  wire::WriteTxnMarkersResponse response;
  auto write = writes.begin();
  for (const auto& marker : request.markers) {
    auto& outcomes = response.markers.emplace_back();
    outcomes.producerId = marker.producerId;
    for (const auto& topic : marker.topics) {
      auto& into = outcomes.topics.emplace_back();
      into.name = topic.name;
      for (const int32_t partition : topic.partitionIndexes) {
        const Error error = co_await *write++;
        into.partitions.push_back({.partitionIndex = partition, .errorCode = error});
        if (!isAllowed) continue;
        context.audit().changed(
            principal, "WriteTxnMarkers", security::Resource::topic(topic.name).toString(), error,
            fmt::format("{} of producer {} in partition {}", marker.transactionResult ? "commit" : "abort",
                        marker.producerId, partition));
        if (error != Error::none) continue;
        recordChange(context, principal, "transaction-ended",
                     {.subject = "topic:" + topic.name,
                      .summary = fmt::format("the transaction of producer {} in {}:{} was {}", marker.producerId,
                                             topic.name, partition, marker.transactionResult ? "committed" : "aborted"),
                      .note = "The end of a transaction is final.",
                      .topic = topic.name});
      }
    }
  }
  co_return response;
}

}  // namespace mq::admin
