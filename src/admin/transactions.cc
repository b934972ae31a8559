#include "admin/transactions.h"

#include <algorithm>

#include "admin/coordinators.h"
#include "admin/lookup.h"
#include "coordinator/marker_writer.h"
#include "coordinator/topic_pattern.h"

namespace mq::admin {
namespace {

using ListedTransactions = coordinator::Transactions::Listed;

Co<Result<ListedTransactions>> listTransactionsOfShard(coordinator::TransactionCoordinator& there,
                                                       wire::ListTransactionsRequest filter) {
  ListedTransactions all;
  for (const int32_t partition : there.led()) {
    auto listed = co_await there.ask<ListedTransactions>(
        partition, [&](coordinator::Transactions& transactions, const coordinator::Now& now,
                       coordinator::Answer<ListedTransactions> answer,
                       coordinator::Effects& effects) { transactions.list(filter, now, std::move(answer), effects); });
    if (!listed && listed.failure().error == Error::notCoordinator) continue;  // it has just moved
    if (!listed) co_return listed.failure();
    std::ranges::move(*listed, std::back_inserter(all));
  }
  co_return all;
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

}  // namespace

Co<wire::ListTransactionsResponse> listTransactions(Context& context, const Principal& principal,
                                                    wire::ListTransactionsRequest filter) {
  wire::ListTransactionsResponse response;
  for (const std::string& state : filter.stateFilters)
    if (!coordinator::transactionStateOf(state)) response.unknownStateFilters.push_back(state);
  std::optional<coordinator::TopicPattern> pattern;
  if (filter.transactionalIdPattern && !filter.transactionalIdPattern->empty()) {
    auto compiled = coordinator::TopicPattern::compile(*filter.transactionalIdPattern);
    if (!compiled) {
      response.errorCode = compiled.failure().error;
      co_return response;
    }
    pattern = std::move(*compiled);
  }
  std::vector<kj::Promise<Result<ListedTransactions>>> shards;
  shards.reserve(context.shard().count());
  for (uint32_t shard = 0; shard < context.shard().count(); ++shard) {
    shards.push_back(context.shard().call(
        shard, [&there = context.transactionsOf(shard), filter] { return listTransactionsOfShard(there, filter); }));
  }
  for (auto& shard : shards) {
    auto listed = co_await shard;
    if (listed) {
      std::ranges::move(*listed, std::back_inserter(response.transactionStates));
    } else {
      response.errorCode = listed.failure().error;
    }
  }
  if (response.errorCode != Error::none) response.transactionStates.clear();
  std::erase_if(response.transactionStates, [&](const auto& listed) {
    return !context.allows(principal, security::onTransaction(Operation::describe, listed.transactionalId)) ||
           (pattern && !pattern->matches(listed.transactionalId));
  });
  co_return response;
}

Co<Result<TransactionDescription>> describeTransaction(Context& context, const Principal& principal, std::string id) {
  if (auto allowed = context.authorize(principal, security::onTransaction(Operation::describe, id)); !allowed)
    co_return allowed.failure();
  if (id.empty()) co_return Error::invalidRequest;
  auto described = co_await atTransaction<TransactionDescription>(
      context, id, [id](auto& transactions, const auto&, auto answer, auto& effects) {
        transactions.describe(id, std::move(answer), effects);
      });
  if (described) {
    std::erase_if(described->topics, [&](const auto& topic) {
      return !context.allows(principal, security::onTopic(Operation::describe, topic.topic));
    });
  }
  co_return described;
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
      }
    }
  }
  co_return response;
}

}  // namespace mq::admin
