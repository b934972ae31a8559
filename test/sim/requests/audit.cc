// The clients that check results. Their requests are never mutated.
#include <kj/debug.h>

#include <set>
#include <utility>

#include "actors.h"
#include "wire/delete_groups_request.h"
#include "wire/delete_groups_response.h"
#include "wire/end_txn_request.h"
#include "wire/end_txn_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "wire/list_transactions_request.h"
#include "wire/list_transactions_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/txn_offset_commit_request.h"
#include "wire/txn_offset_commit_response.h"

namespace mq::sim {
namespace {

enum class Outcome : uint8_t { committed, notCommitted, unknown };

template <class Request>
void setAuditedOffset(Request& request, const std::string& topic, int64_t offset) {
  request.groupId = longestString('A');
  request.topics.emplace_back().name = topic;
  request.topics[0].partitions.emplace_back().committedOffset = offset;
}

Co<Outcome> commitPlainly(BoundaryClient& client, std::string topic, int64_t offset) {
  wire::OffsetCommitRequest request;
  setAuditedOffset(request, topic, offset);
  wire::OffsetCommitResponse response;
  if (!co_await client.call(std::move(request), response, client.between(2, 9))) co_return Outcome::unknown;
  co_return response.topics.at(0).partitions.at(0).errorCode == Error::none ? Outcome::committed : Outcome::unknown;
}

Co<Outcome> commitTransactionally(BoundaryClient& client, std::string topic, int64_t offset) {
  const std::string id = longestString('A');
  wire::InitProducerIdRequest init{.transactionalId = id, .transactionTimeoutMs = 3000};
  wire::InitProducerIdResponse producer;
  if (!co_await client.call(std::move(init), producer) || producer.errorCode != Error::none)
    co_return Outcome::notCommitted;

  wire::TxnOffsetCommitRequest request{
      .transactionalId = id, .producerId = producer.producerId, .producerEpoch = producer.producerEpoch};
  setAuditedOffset(request, topic, offset);
  wire::TxnOffsetCommitResponse response;
  const bool isAnswered = co_await client.call(std::move(request), response, 5);
  if (!isAnswered || response.topics.at(0).partitions.at(0).errorCode != Error::none) co_return Outcome::notCommitted;

  const bool commits = client.random().chance(1, 2);
  wire::EndTxnRequest end{.transactionalId = id,
                          .producerId = producer.producerId,
                          .producerEpoch = producer.producerEpoch,
                          .committed = commits};
  wire::EndTxnResponse ended;
  const bool isEnded = co_await client.call(std::move(end), ended, 5);
  if (!commits) co_return Outcome::notCommitted;
  co_return isEnded&& ended.errorCode == Error::none ? Outcome::committed : Outcome::unknown;
}

// Waits until no transaction can change the offset any more.
Co<int64_t> readStableOffset(BoundaryClient& client, std::string topic) {
  for (int attempt = 0; attempt < 1000; ++attempt) {
    wire::OffsetFetchRequest request{.groupId = longestString('A'), .requireStable = true};
    request.topics.emplace().push_back({.name = topic, .partitionIndexes = {0}});
    wire::OffsetFetchResponse response;
    if (co_await client.call(std::move(request), response, 7) && response.errorCode == Error::none) {
      const auto& partition = response.topics.at(0).partitions.at(0);
      if (partition.errorCode == Error::none) co_return partition.committedOffset;
    }
    co_await client.pause(100ms);
  }
  KJ_FAIL_REQUIRE("a committed offset does not become stable");
}

// The latest offset of a partition; -1 if its topic does not exist.
Co<int64_t> readEndOffset(BoundaryClient& client, TopicPartition partition, int8_t isolationLevel) {
  wire::ListOffsetsRequest request{.replicaId = -1, .isolationLevel = isolationLevel};
  request.topics.push_back(
      {.name = partition.topic, .partitions = {{.partitionIndex = partition.partition, .timestamp = -1}}});
  wire::ListOffsetsResponse response;
  co_await client.call(std::move(request), response, client.between(2, 9));
  co_return response.topics.at(0).partitions.at(0).offset;
}

}  // namespace

Co<void> runAuditor(BoundaryClient& client, std::string topic) {
  std::set<int64_t> possible = {-1};
  for (int64_t offset = 0;; ++offset) {
    const Outcome outcome = co_await (client.random().chance(1, 2) ? commitPlainly(client, topic, offset)
                                                                   : commitTransactionally(client, topic, offset));
    if (outcome == Outcome::committed) possible.clear();
    if (outcome != Outcome::notCommitted) possible.insert(offset);
    co_await client.pause(500ms);
    const int64_t read = co_await readStableOffset(client, topic);
    KJ_REQUIRE(possible.contains(read), "the offset that was read is not the last committed one", read, offset);
  }
}

Co<void> checkAtRest(BoundaryClient& client, Names& names) {
  wire::ListTransactionsResponse transactions;
  co_await client.call(wire::ListTransactionsRequest(), transactions);
  KJ_REQUIRE(transactions.errorCode == Error::none && !transactions.transactionStates.empty());
  for (const auto& transaction : transactions.transactionStates) {
    const std::string& state = transaction.transactionState;
    KJ_REQUIRE(state == "Empty" || state.starts_with("Complete"), "a transaction does not end", state.c_str());
  }
  for (const std::string& topic : names.topics) {
    for (int32_t index = 0; index < kTopicPartitions; ++index) {
      const TopicPartition partition{topic, index};
      const int64_t end = co_await readEndOffset(client, partition, 0);
      const int64_t stable = co_await readEndOffset(client, partition, 1);
      KJ_REQUIRE(stable == end, "a transaction is left open on a partition", index, stable, end);
    }
  }

  wire::ListGroupsResponse groups;
  co_await client.call(wire::ListGroupsRequest(), groups);
  KJ_REQUIRE(groups.errorCode == Error::none && !groups.groups.empty());
  for (const auto& group : groups.groups) {
    wire::DeleteGroupsRequest request{.groupsNames = {group.groupId}};
    wire::DeleteGroupsResponse response;
    co_await client.call(std::move(request), response);
    const auto error = static_cast<int>(response.results.at(0).errorCode);
    KJ_REQUIRE(error == 0, "a group without clients cannot be deleted", group.groupId.size(), error);
  }
  co_await client.call(wire::ListGroupsRequest(), groups);
  KJ_REQUIRE(groups.groups.empty(), "a deleted group is still listed");
}

}  // namespace mq::sim
