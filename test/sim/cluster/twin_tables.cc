#include "twin_tables.h"

#include <fmt/ranges.h>

#include "record/builder.h"
#include "record/records.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/end_txn_request.h"
#include "wire/end_txn_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

constexpr const char* kTwinTables[] = {TwinTables::kLocal, TwinTables::kTiered};

// Applies the committed records of one response, all of one producer. Returns the next offset to fetch.
int64_t applyCommitted(const wire::FetchResponse& response, int64_t offset, TwinTables::Values& values) {
  const auto& part = response.responses.at(0).partitions.at(0);
  std::set<int64_t> aborts;
  if (part.abortedTransactions)
    for (const auto& aborted : *part.abortedTransactions) aborts.insert(aborted.firstOffset);
  record::Workspace workspace;
  bool isAborting = false;
  Bytes left = part.records ? part.records->view() : Bytes();
  for (record::NextBatch next; (next = record::nextBatch(left)).kind == record::NextBatch::Kind::whole;) {
    left = left.subspan(next.sizeBytes);
    const record::BatchView batch(next.batch);
    offset = batch.nextOffset().value();
    if (std::erase_if(aborts, [&](int64_t first) { return first < offset; }) > 0) isAborting = true;
    if (batch.isControl() && record::readControlRecord(batch, workspace)->type == record::ControlType::abort)
      isAborting = false;
    if (batch.isControl() || (isAborting && batch.isTransactional())) continue;
    auto records = record::openRecords(batch, workspace);
    for (record::RecordView record; records->next(record);) {
      const std::string key(asText(record.key.value_or(Bytes())));
      values.erase(key);
      if (record.value) values[key] = asText(record.value->first(5));
    }
  }
  return offset;
}

}  // namespace

// Returns the record's offset in the tiered topic. With a sequence, the record is part of a transaction.
Co<int64_t> TwinTables::produce(std::string key, std::optional<int32_t> sequence, bool deletes) {
  record::BatchOptions options;
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 20'000};
  if (sequence) {
    options.producerId = ProducerId(producer_);
    options.producerEpoch = epoch_;
    options.baseSequence = *sequence;
    options.isTransactional = true;
    request.transactionalId = kTwinWriter;
  }
  const std::string value = fmt::format("{:<200}", ++written_);
  record::BatchBuilder builder(options);
  builder.add({.timestamp = shard_.wallNow(),
               .key = asBytes(key),
               .value = deletes ? std::nullopt : std::optional(asBytes(value))});
  record::Workspace workspace;
  const Buffer batch = builder.build(workspace);
  int64_t offset = -1;
  for (const char* topic : kTwinTables) {
    request.topicData = {{.name = topic, .partitionData = {{.index = 0, .records = wire::Blob(batch)}}}};
    const auto reply = co_await insist(shard_, client_, request, 12);
    offset = reply.message.responses.at(0).partitionResponses.at(0).baseOffset;
  }
  co_return offset;
}

Co<void> TwinTables::transact(bool commits, uint64_t batches) {
  if (producer_ < 0) {
    const wire::InitProducerIdRequest request{.transactionalId = kTwinWriter, .transactionTimeoutMs = 600'000};
    const auto given = co_await insist(shard_, client_, request, 4);
    producer_ = given.message.producerId;
    epoch_ = given.message.producerEpoch;
  }
  for (int32_t sequence = 0; std::cmp_less(sequence, batches); ++sequence) {
    const bool isUnique = commits && sequence == 0;
    const std::string key = isUnique ? fmt::format("once{}", written_) : anyKey();
    const int64_t offset = co_await produce(key, sequence);
    if (isUnique) commits_[offset] = key;
  }
  const wire::EndTxnRequest request{
      .transactionalId = kTwinWriter, .producerId = producer_, .producerEpoch = epoch_, .committed = commits};
  epoch_ = (co_await insist(shard_, client_, request, 5)).message.producerEpoch;
  co_await shard_.after(100ms);
}

Co<void> TwinTables::write() {
  for (uint64_t left = random_.between(10, 14); left > 0; --left) {
    co_await produce(anyKey(), std::nullopt);
    if (random_.chance(1, 3)) co_await produce(anyKey(), std::nullopt, true);
    if (random_.chance(1, 4)) co_await transact(random_.chance(1, 2), random_.between(1, 5));
    co_await shard_.after(random_.between(1, 150) * 1ms);
  }
}

Co<void> TwinTables::clear() {
  commits_.clear();
  for (const char* topic : kTwinTables) {
    const int64_t end = co_await offsetAt(topic, -1);
    wire::DeleteRecordsRequest request{.timeoutMs = 20'000};
    request.topics = {{.name = topic, .partitions = {{.partitionIndex = 0, .offset = end}}}};
    co_await insist(shard_, client_, request, 2);
  }
}

Co<int64_t> TwinTables::offsetAt(std::string topic, int64_t timestamp) {
  wire::ListOffsetsRequest request{.replicaId = -1};
  request.topics = {{.name = std::move(topic), .partitions = {{.partitionIndex = 0, .timestamp = timestamp}}}};
  co_return (co_await insist(shard_, client_, request, 7)).message.topics.at(0).partitions.at(0).offset;
}

Co<TwinTables::Values> TwinTables::read(std::string topic, int64_t from) {
  const int64_t start = co_await offsetAt(topic, -2);
  const int64_t end = co_await offsetAt(topic, -1);
  const Instant limit = shard_.now() + kAnsweredWithin;
  Values values;
  for (int64_t offset = std::max(from, start); offset < end;) {
    if (shard_.now() > limit) violated("tiers-equal: a consumer of {} stays at offset {} of {}", topic, offset, end);
    wire::FetchRequest request{.maxWaitMs = 1000, .minBytes = 1, .maxBytes = 100'000, .isolationLevel = 1};
    request.topics = {{.topic = topic, .partitions = {{.fetchOffset = offset, .partitionMaxBytes = 100'000}}}};
    const auto reply = co_await insist(shard_, client_, request, 12);
    offset = applyCommitted(reply.message, offset, values);
  }
  co_return values;
}

Co<void> TwinTables::compare(std::string after) {
  const Values tiered = co_await read(kTiered);
  const Values local = co_await read(kLocal);
  if (tiered != local) violated("tiers-equal: after {}, the tiered topic has {} instead of {}", after, tiered, local);
  for (const auto& commit : std::exchange(commits_, {})) {
    const Values later = co_await read(kTiered, commit.first);
    if (!later.contains(commit.second))
      violated("tiers-equal: after {}, a consumer that begins at offset {} misses that record", after, commit.first);
  }
}

}  // namespace mq::sim
