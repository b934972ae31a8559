#include "table.h"

#include <deque>

#include "answers.h"
#include "operator.h"
#include "record/builder.h"
#include "replicas.h"
#include "tiering.h"
#include "wire/create_topics_request.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

const std::string kTopic(kTableTopic);

// nullopt: a tombstone.
std::optional<std::string> valueAt(int64_t offset) {
  return offset % 7 == 0 ? std::nullopt : std::optional(fmt::format("{:60}", offset));
}

}  // namespace

void Table::beginAfter(std::set<int64_t> old) {
  old_ = std::move(old);
  base_ = *old_.rbegin() + 1;
}

Co<void> Table::create(int16_t replicas) {
  wire::CreateTopicsRequest::CreatableTopic topic{.name = kTopic, .numPartitions = 1, .replicationFactor = replicas};
  if (w_.hasExpiry) topic.configs = expiringConfigs(random_);
  topic.configs.push_back({.name = "cleanup.policy", .value = "compact"});
  topic.configs.push_back({.name = "internal.segment.bytes", .value = std::to_string(random_.between(2000, 20'000))});
  if (w_.isTiered && random_.chance(3, 4)) addTierConfigs(topic, random_);
  return createTopics(w_, {.topics = {std::move(topic)}});
}

Co<std::optional<ProducerId>> Table::askProducerId(ClusterClient& client) {
  auto answer = co_await client.call(wire::InitProducerIdRequest{.transactionalId = std::nullopt}, 4, kPatience);
  if (answer.message.errorCode != Error::none) co_return std::nullopt;
  co_return ProducerId(answer.message.producerId);
}

std::string Table::nextKey() {
  const bool isTombstone = !valueAt(std::ssize(keys_));
  if (w_.hasExpiry && !isTombstone && random_.chance(1, 20))
    return toDelete_.emplace_back(fmt::format("once{}", keys_.size()));
  if (isTombstone && toDelete_.size() > 5 && random_.chance(1, 3)) {
    std::swap(toDelete_.back(), toDelete_[random_.below(toDelete_.size())]);
    std::string key = std::move(toDelete_.back());
    toDelete_.pop_back();
    return key;
  }
  // Most keys come again soon, so that whole batches and segments go; a few never do.
  return std::to_string(random_.below(random_.chance(1, 30) ? 1000 : 6));
}

Buffer Table::nextBatch(ProducerId producer) {
  record::BatchOptions options;
  options.producerId = producer;
  options.producerEpoch = 0;
  options.baseSequence = static_cast<int32_t>(keys_.size());
  record::BatchBuilder builder(options);
  for (uint64_t count = random_.between(1, 8); count > 0; --count) {
    const std::string key = nextKey();
    const auto value = valueAt(latest_[key] = std::ssize(keys_));
    keys_.push_back(key);
    builder.add({.timestamp = w_.shard.wallNow(),
                 .key = asBytes(key),
                 .value = value ? std::optional(asBytes(*value)) : std::nullopt});
  }
  record::Workspace workspace;
  return builder.build(workspace);
}

Co<void> Table::send(ClusterClient& client, const Buffer& batch) {
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 5000};
  request.topicData = {{.name = kTopic, .partitionData = {{.index = 0, .records = wire::Blob(batch)}}}};
  auto answer = co_await client.call(std::move(request), 9, kPatience);
  const auto& result = answer.message.responses.at(0).partitionResponses.at(0);
  if (result.errorCode == Error::none) {
    if (result.baseOffset != base_ + acknowledged_)
      violated("table-once: the batch for offset {} is at {}", acknowledged_, result.baseOffset);
    acknowledged_ = std::ssize(keys_);
  } else if (!isPassing(result.errorCode)) {
    unexpected("Produce to the table", result.errorCode, result.errorMessage.value_or(""));
  }
}

Co<void> Table::produceUntilStopped() {
  ClusterClient client(w_.shard, w_.brokers);
  std::optional<ProducerId> producer;
  Buffer batch;
  while (!w_.stopping || acknowledged_ < std::ssize(keys_)) {
    co_await w_.shard.after(random_.between(1, 40) * 1ms);
    if (!producer) {
      co_await attempted(askProducerId(client).then([&](auto&& id) { producer = id; }));
    } else if (acknowledged_ < std::ssize(keys_)) {
      co_await attempted(send(client, batch));
    } else if (!w_.isQuiet) {
      batch = nextBatch(*producer);
    }
  }
}

void Table::checkLeftOut(int64_t first, int64_t end) const {
  if (const auto old = old_.lower_bound(base_ + first); old != old_.end() && *old < base_ + end)
    violated("table-whole: the old record at {} is left out", *old);
  for (int64_t offset = std::max<int64_t>(first, 0); offset < end; ++offset) {
    const std::string& key = keys_.at(static_cast<size_t>(offset));
    if (latest_.at(key) != offset) continue;
    if (w_.hasExpiry && !valueAt(offset))
      ++w_.expiredTombstones;
    else
      violated("table-whole: [{}, {}) is left out, though {} is the last of key {}", first, end, offset, key);
  }
}

Co<int64_t> Table::read(KafkaClient& broker, int64_t from, std::set<std::string>& present) {
  const auto bytesMax = static_cast<int32_t>(random_.between(1, 20'000));
  wire::FetchRequest request{.maxWaitMs = 0, .minBytes = 0, .maxBytes = bytesMax};
  request.topics = {{.topic = kTopic, .partitions = {{.fetchOffset = base_ + from, .partitionMaxBytes = bytesMax}}}};
  auto answer = co_await broker.call(std::move(request), 12, kPatience);
  if (errorOf(answer.message) != Error::none) co_return from;
  const auto& part = answer.message.responses.at(0).partitions.at(0);
  const auto& bytes = part.records;
  if ((!bytes || bytes->size() == 0) && base_ + from < part.highWatermark) {  // a gap, as brod sees it
    checkLeftOut(from, from + 1);
    co_return from + 1;
  }
  record::Workspace workspace;
  for (Bytes left = bytes ? bytes->view() : Bytes();;) {
    const record::NextBatch batch = record::nextBatch(left);
    if (batch.kind != record::NextBatch::Kind::whole) co_return from;
    left = left.subspan(batch.sizeBytes);
    const record::BatchView view(batch.batch);
    auto records = record::openRecords(view, workspace);
    const int64_t end = view.nextOffset().value() - base_;
    if (!view.crcOk() || !records || end > std::ssize(keys_))
      violated("table-right: the batch at {} is broken", view.baseOffset());
    for (record::RecordView record; records->next(record);) {
      const int64_t offset = record.offset.value() - base_;
      if (offset < from) continue;
      if (old_.contains(base_ + offset)) {
        checkLeftOut(std::exchange(from, offset + 1), offset);
        continue;
      }
      auto text = [](Bytes field) { return std::string(field.begin(), field.end()); };
      if (record.key.transform(text) != keys_.at(static_cast<size_t>(offset)) ||
          record.value.transform(text) != valueAt(offset))
        violated("table-right: offset {} has another record", offset);
      const std::string& key = keys_[static_cast<size_t>(offset)];
      if (record.value)
        present.insert(key);
      else
        present.erase(key);
      checkLeftOut(std::exchange(from, offset + 1), offset);
    }
    checkLeftOut(from, end);
    from = std::max(from, end);
  }
}

Co<void> Table::readUntilStopped() {
  std::deque<KafkaClient> brokers;
  for (const Address& broker : w_.brokers) brokers.emplace_back(w_.shard, broker);
  while (!w_.stopping) {
    co_await w_.shard.after(random_.between(1, 200) * 1ms);
    auto from = static_cast<int64_t>(random_.between(0, static_cast<uint64_t>(acknowledged_)));
    if (base_ > 0 && random_.chance(1, 4))
      from = -static_cast<int64_t>(random_.between(0, static_cast<uint64_t>(base_)));
    std::set<std::string> present;
    co_await attempted(read(brokers[random_.below(brokers.size())], from, present).ignoreResult());
  }
}

Co<std::set<std::string>> Table::revivedAt(int32_t replica) {
  KafkaClient broker(w_.shard, w_.brokers.at(static_cast<size_t>(replica) - 1));
  std::set<std::string> present;
  for (int64_t from = -base_; from < acknowledged_;) {
    const std::string what = fmt::format("the table at node {} from {} of {}", replica, from, acknowledged_);
    from = co_await patiently<int64_t>(w_.shard, what.c_str(), [&]() -> Co<std::optional<int64_t>> {
      const int64_t next = co_await read(broker, from, present);
      co_return next > from ? std::optional(next) : std::nullopt;
    });
  }
  std::erase_if(present, [&](const std::string& key) { return valueAt(latest_.at(key)).has_value(); });
  co_return present;
}

Co<void> Table::checkReplicas() {
  ClusterClient client(w_.shard, w_.brokers);
  const std::vector<int32_t> replicas = co_await replicasOf(w_, client, {kTopic, 0});
  for (int32_t replica : replicas) {
    // A value and its tombstone may both be removed while a reader is between them. Then a second reading has neither.
    const std::set<std::string> first = co_await revivedAt(replica);
    if (first.empty()) continue;
    const std::set<std::string> second = co_await revivedAt(replica);
    for (const std::string& key : second)
      if (first.contains(key))
        violated("table-deleted: node {} has key {}, which was deleted at offset {}", replica, key, latest_.at(key));
  }
}

}  // namespace mq::sim
