#include "keyed_writer.h"

#include "record/builder.h"
#include "wire/add_partitions_to_txn_request.h"
#include "wire/add_partitions_to_txn_response.h"
#include "wire/end_txn_request.h"
#include "wire/end_txn_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {

wire::ProduceRequest KeyedWriter::requestFor(const std::string& key, std::optional<std::string> value,
                                             bool isTransactional) {
  const record::BatchOptions ofTransaction{
      .producerId = ProducerId(producer_), .producerEpoch = epoch_, .baseSequence = sequence_, .isTransactional = true};
  record::BatchBuilder builder(isTransactional ? ofTransaction : record::BatchOptions());
  builder.add({.timestamp = shard_.wallNow(),
               .key = asBytes(key),
               .value = value ? std::optional(asBytes(*value)) : std::nullopt});
  record::Workspace workspace;
  const Buffer batch = builder.build(workspace);
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 20'000};
  if (isTransactional) request.transactionalId = topic_;
  request.topicData = {{.name = topic_, .partitionData = {{.index = 0, .records = wire::Blob::copyOf(Bytes(batch))}}}};
  return request;
}

Co<void> KeyedWriter::produce(std::string key, bool deletes, bool isTransactional) {
  std::string tag = fmt::format("<{:x}#{}>", name_, ++values_);
  const std::string value = fmt::format("{:<5}{:<195}", values_, tag);
  const wire::ProduceRequest request = requestFor(key, deletes ? std::nullopt : std::optional(value), isTransactional);
  const auto reply = co_await insist(shard_, client_, request, 9);
  written_.push_back({reply.message.responses.at(0).partitionResponses.at(0).baseOffset, std::move(key),
                      deletes ? std::nullopt : std::optional(value.substr(0, 5)), !isTransactional, std::move(tag)});
}

Co<Error> KeyedWriter::offerInTransaction() {
  const wire::ProduceRequest request = requestFor("offered", "value", true);
  const auto ask = [&] {
    return client_.call(request, 9).then([](Answer<wire::ProduceResponse>&& reply) {
      const Error error = errorOf(reply.message);
      return isPassing(error) ? std::nullopt : std::optional(error);
    });
  };
  co_return co_await patiently<Error>(shard_, "Produce", ask);
}

Co<void> KeyedWriter::put(std::string key, bool deletes) { return produce(std::move(key), deletes, false); }

Co<void> KeyedWriter::pad(uint64_t records) {
  for (; records > 0; --records) co_await put(fmt::format("pad{}", values_));
}

Co<void> KeyedWriter::churn(uint64_t records) {
  const auto anyKey = [this] { return fmt::format("key{}", random_.below(8)); };
  for (; records > 0; --records) {
    co_await put(anyKey(), random_.chance(1, 5));
    if (!random_.chance(1, 8)) continue;
    for (uint64_t left = random_.between(1, 10); left > 0; --left) co_await transact(anyKey());
    co_await endTransaction(random_.chance(1, 2));
  }
}

Co<void> KeyedWriter::transact(std::string key) {
  if (producer_ < 0) {
    const wire::InitProducerIdRequest request{.transactionalId = topic_, .transactionTimeoutMs = 600'000};
    const auto given = co_await insist(shard_, client_, request, 4);
    producer_ = given.message.producerId;
    epoch_ = given.message.producerEpoch;
  }
  if (open_.empty()) {
    wire::AddPartitionsToTxnRequest request{
        .v3AndBelowTransactionalId = topic_, .v3AndBelowProducerId = producer_, .v3AndBelowProducerEpoch = epoch_};
    request.v3AndBelowTopics = {{.name = topic_, .partitions = {0}}};
    co_await insist(shard_, client_, request, 3);
  }
  co_await produce(std::move(key), false, true);
  ++sequence_;
  lastTransactional_ = written_.back().offset;
  open_.push_back(written_.size() - 1);
}

Co<void> KeyedWriter::endTransaction(bool commits) {
  const wire::EndTxnRequest request{
      .transactionalId = topic_, .producerId = producer_, .producerEpoch = epoch_, .committed = commits};
  co_await insist(shard_, client_, request, 3);
  for (const size_t index : std::exchange(open_, {})) written_[index].isCommitted = commits;
}

void KeyedWriter::noteRemovalBelow(int64_t start) {
  if (start != lastTransactional_ + 1) return;
  producer_ = -1;
  sequence_ = 0;
}

void KeyedWriter::loseFrom(int64_t offset) {
  std::erase_if(written_, [offset](const Written& record) { return record.offset >= offset; });
}

TwinTables::Values KeyedWriter::valuesFrom(int64_t start) const {
  TwinTables::Values values;
  for (const Written& record : written_) {
    if (!record.isCommitted || record.offset < start) continue;
    values.erase(record.key);
    if (record.value) values[record.key] = *record.value;
  }
  return values;
}

Tags KeyedWriter::tagsOf(int64_t first, int64_t end) const {
  Tags tags;
  for (const Written& record : written_)
    if (record.offset >= first && record.offset < end) tags.insert(record.tag);
  return tags;
}

}  // namespace mq::sim
