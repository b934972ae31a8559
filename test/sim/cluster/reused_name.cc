#include "reused_name.h"

#include "answers.h"
#include "record/builder.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/metadata_request.h"
#include "wire/metadata_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

constexpr int16_t kByTopicId = 13;  // of Produce and Fetch
constexpr Duration kReuseWithin = 2s;

}  // namespace

ReusedName::ReusedName(Workload& workload, Marks& marks)
    : workload_(workload), marks_(marks), random_(workload.random.fork()) {
  for (const Address& address : workload.brokers) brokers_.emplace_back(workload.shard, address);
}

Co<void> ReusedName::runUntilStopped() {
  while (!workload_.stopping || !hasRecords_) {
    co_await workload_.shard.after(std::chrono::milliseconds(random_.between(1, random_.chance(1, 2) ? 5 : 400)));
    co_await attempted(step());
  }
}

Co<void> ReusedName::step() {
  if (current_.isZero()) co_await create();
  co_await lookUp();
  if (current_.isZero()) co_return;
  if (!workload_.stopping && random_.chance(1, 6)) {
    deleted_.insert(current_);
    partitions_.clear();
    hasRecords_ = false;
    co_await remove(std::exchange(current_, TopicId()));
    co_await create();
    co_return;
  }
  const size_t index = random_.below(partitions_.size());
  if (partitions_[index].leader > 0) co_await produce(index);
  const std::vector<int32_t>& replicas = partitions_[index].replicas;
  co_await read(replicas[random_.below(replicas.size())], index, 0);
}

Co<void> ReusedName::create() {
  wire::CreateTopicsRequest request{.timeoutMs = 1000};
  request.topics = {{.name = std::string(kReusedTopic),
                     .numPartitions = static_cast<int32_t>(random_.between(1, 3)),
                     .replicationFactor = workload_.replicas}};
  co_await anyBroker().call(std::move(request), 7, kReuseWithin);
}

Co<void> ReusedName::remove(TopicId id) {
  wire::DeleteTopicsRequest request{.timeoutMs = 1000};
  request.topics = {{.topicId = id}};
  co_await anyBroker().call(std::move(request), 6, kReuseWithin);
}

Co<void> ReusedName::lookUp() {
  wire::MetadataRequest request{.allowAutoTopicCreation = false};
  request.topics.emplace().push_back({.name = std::string(kReusedTopic)});
  auto response = co_await anyBroker().call(std::move(request), 12, kReuseWithin);
  const auto& topic = response.message.topics.at(0);
  if (topic.errorCode != Error::none) co_return;
  if (deleted_.contains(topic.topicId)) {  // the broker is behind, or the deletion was lost
    if (current_.isZero()) co_await remove(topic.topicId);
    co_return;
  }
  if (current_.isZero()) {
    current_ = topic.topicId;
    partitions_.resize(topic.partitions.size());
    marks_["name-reused"] += !deleted_.empty();
  }
  if (topic.topicId != current_)
    violated("reuse-kept: topic {} was not deleted, and {} has its name", current_, topic.topicId);
  for (const auto& row : topic.partitions) {
    Partition& partition = partitions_.at(static_cast<size_t>(row.partitionIndex));
    partition.leader = row.leaderId;
    partition.replicas = row.replicaNodes;
  }
}

void ReusedName::noteCommitted(size_t partition, int64_t offset, const std::string& value) {
  if (!value.starts_with(fmt::format("{}-{} ", current_, partition)))
    violated("reuse-isolated: partition {} of topic {} has '{}' at offset {}", partition, current_, value, offset);
  const std::string& known = partitions_[partition].committed.try_emplace(offset, value).first->second;
  if (known != value) violated("reuse-kept: offset {} was '{}' and is '{}'", offset, known, value);
}

Co<void> ReusedName::produce(size_t partition) {
  const std::string value = fmt::format("{}-{} {}", current_, partition, ++sent_);
  record::BatchBuilder builder({});
  builder.add({.timestamp = workload_.shard.wallNow(), .value = asBytes(value)});
  record::Workspace workspace;
  const Buffer batch = builder.build(workspace);
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 1000};
  request.topicData = {{.topicId = current_,
                        .partitionData = {{.index = static_cast<int32_t>(partition), .records = wire::Blob(batch)}}}};
  auto response = co_await broker(partitions_[partition].leader).call(std::move(request), kByTopicId, kReuseWithin);
  const auto& result = response.message.responses.at(0).partitionResponses.at(0);
  if (result.errorCode != Error::none) co_return;
  noteCommitted(partition, result.baseOffset, value);
  hasRecords_ = true;
}

Co<int64_t> ReusedName::read(int32_t node, size_t partition, int64_t from) {
  wire::FetchRequest request;
  request.topics = {
      {.topicId = current_,
       .partitions = {
           {.partition = static_cast<int32_t>(partition), .fetchOffset = from, .partitionMaxBytes = 20'000}}}};
  auto response = co_await broker(node).call(std::move(request), kByTopicId, kReuseWithin);
  if (errorOf(response.message) != Error::none) co_return from;
  const auto& bytes = response.message.responses.at(0).partitions.at(0).records;
  record::Workspace workspace;
  Bytes left = bytes ? bytes->view() : Bytes();
  for (auto next = record::nextBatch(left); next.kind == record::NextBatch::Kind::whole;
       next = record::nextBatch(left)) {
    left = left.subspan(next.sizeBytes);
    auto records = record::openRecords(record::BatchView(next.batch), workspace);
    record::RecordView record;  // each batch has one
    if (!records || !records->next(record) || record.offset.value() != from)
      violated("reuse-kept: node {} does not serve offset {} of partition {} of {}", node, from, partition, current_);
    noteCommitted(partition, from++, std::string(asText(record.value.value_or(Bytes()))));
  }
  co_return from;
}

Co<void> ReusedName::check() {
  for (size_t index = 0; index < partitions_.size(); ++index) {
    const Partition& partition = partitions_[index];
    const int64_t end = partition.committed.empty() ? 0 : partition.committed.rbegin()->first + 1;
    for (const int32_t node : partition.replicas) {
      const Instant limit = workload_.shard.now() + kAnsweredWithin;
      for (int64_t from = 0; from < end;) {
        if (workload_.shard.now() > limit)
          violated("reuse-kept: node {} serves {} of {} records of partition {}", node, from, end, index);
        co_await attempted(read(node, index, from).then([&from](int64_t next) { from = next; }));
        co_await workload_.shard.after(50ms);
      }
    }
  }
}

}  // namespace mq::sim
