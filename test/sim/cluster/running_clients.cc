#include "running_clients.h"

#include "record/builder.h"
#include "record/records.h"
#include "runtime/tasks.h"
#include "twin_tables.h"
#include "wire/codec.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"
#include "wire/consumer_protocol_subscription.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/heartbeat_request.h"
#include "wire/heartbeat_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/join_group_request.h"
#include "wire/join_group_response.h"
#include "wire/metadata_request.h"
#include "wire/metadata_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/sync_group_request.h"
#include "wire/sync_group_response.h"

namespace mq::sim {
namespace {

constexpr int32_t kRunningSessionMs = 15'000, kRunningRebalanceMs = 3000;

bool mayPassSoon(Error error) { return isPassing(error) || error == Error::unknownTopicId; }

bool endsMembership(Error error) {
  return error == Error::unknownMemberId || error == Error::illegalGeneration || error == Error::rebalanceInProgress ||
         error == Error::fencedMemberEpoch || error == Error::groupIdNotFound || error == Error::memberIdRequired;
}

std::vector<record::BatchView> wholeBatchesOf(const wire::FetchResponse& response) {
  std::vector<record::BatchView> batches;
  const auto& records = response.responses.at(0).partitions.at(0).records;
  Bytes left = records ? records->view() : Bytes();
  for (record::NextBatch next; (next = record::nextBatch(left)).kind == record::NextBatch::Kind::whole;) {
    left = left.subspan(next.sizeBytes);
    batches.emplace_back(next.batch);
  }
  return batches;
}

}  // namespace

Co<void> RunningClient::run() {
  try {
    for (;;) {
      bool isDone = false;
      co_await attempted(lookUpAndStep().then([&isDone](bool done) { isDone = done; }));
      if (!isDone) client_.reset();
      co_await shard_.after(random_.between(1, isDone ? 120 : 300) * 1ms);
    }
  } catch (...) {
    violation = describe(caughtException());
  }
}

Co<bool> RunningClient::lookUpAndStep() {
  if (!client_) {
    client_.emplace(shard_, brokers_);
    wire::MetadataRequest request{.allowAutoTopicCreation = false};
    request.topics.emplace().emplace_back().name = topic_;
    topicId_ = (co_await client_->call(std::move(request), 12, 2s)).message.topics.at(0).topicId;
  }
  co_return co_await step();
}

// --- the producer

Co<std::pair<Error, int64_t>> RunningProducer::send(ClusterClient& client, int32_t sequence, int16_t version) {
  record::BatchBuilder builder({.producerId = *id_, .producerEpoch = 0, .baseSequence = sequence});
  const std::string value(100, 'r');
  builder.add({.timestamp = shard_.wallNow(), .value = asBytes(value)});
  record::Workspace workspace;
  const Buffer batch = builder.build(workspace);
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 5000};
  request.topicData = {{.name = topic_, .topicId = topicId_, .partitionData = {{.records = wire::Blob(batch)}}}};
  const auto reply = co_await client.call(std::move(request), version, kPatience);
  co_return std::pair(errorOf(reply.message), reply.message.responses.at(0).partitionResponses.at(0).baseOffset);
}

Co<Error> RunningProducer::offer(ClusterClient& client, int32_t sequence) {
  const auto judge = [](std::pair<Error, int64_t> told) {
    return mayPassSoon(told.first) ? std::nullopt : std::optional(told.first);
  };
  co_return co_await patiently<Error>(shard_, "Produce", [&] { return send(client, sequence, 9).then(auto(judge)); });
}

Co<bool> RunningProducer::step() {
  if (!id_) {
    const auto given =
        co_await client_->call(wire::InitProducerIdRequest{.transactionalId = std::nullopt}, 4, kPatience);
    if (given.message.errorCode == Error::none) id_ = ProducerId(given.message.producerId);
    co_return id_.has_value();
  }
  if (isIdle()) co_return true;
  if (topicId_ == TopicId()) co_return false;
  isInDoubt_ = true;
  const auto sequence = static_cast<int32_t>(offsets_.size());
  const auto [error, offset] = co_await send(*client_, sequence, sendsId_ ? 13 : 9);
  if (mayPassSoon(error)) co_return false;
  if (error != Error::none) violated("kept-producer: the batch with sequence {} gets {}", sequence, error);
  if (random_.chance(1, 8)) co_return true;  // as if the response were lost
  offsets_.push_back(offset);
  isInDoubt_ = false;
  co_return true;
}

// --- the member

Co<Error> RunningMember::join() {
  wire::ConsumerProtocolSubscription subscription;
  subscription.topics = {topic_};
  Buffer bytes;
  ByteWriter(bytes).int16(1);
  KJ_ASSERT(wire::encode(subscription, 1, bytes).has_value());
  wire::JoinGroupRequest request{.groupId = topic_,
                                 .sessionTimeoutMs = kRunningSessionMs,
                                 .rebalanceTimeoutMs = kRunningRebalanceMs,
                                 .memberId = id_};
  request.protocolType = "consumer";
  request.protocols = {{.name = "range", .metadata = wire::Blob(Bytes(bytes))}};
  const auto joined = co_await client_->call(std::move(request), 5);
  const Error error = joined.message.errorCode;
  if (error == Error::none || error == Error::memberIdRequired) id_ = joined.message.memberId;
  if (error != Error::none) co_return error;
  const wire::SyncGroupRequest sync{.groupId = topic_, .generationId = joined.message.generationId, .memberId = id_};
  const auto synced = co_await client_->call(sync, 3);
  if (synced.message.errorCode == Error::none) generation_ = sync.generationId;
  co_return synced.message.errorCode;
}

Co<Error> RunningMember::beatAsClassic() {
  if (generation_ == 0) co_return co_await join();
  const wire::HeartbeatRequest request{.groupId = topic_, .generationId = generation_, .memberId = id_};
  co_return (co_await client_->call(request, 3, kPatience)).message.errorCode;
}

Co<Error> RunningMember::beatAsConsumer() {
  wire::ConsumerGroupHeartbeatRequest request{
      .groupId = topic_, .memberId = id_ = "member", .memberEpoch = generation_};
  request.rebalanceTimeoutMs = kRunningRebalanceMs;
  request.subscribedTopicNames = {topic_};
  request.topicPartitions.emplace();
  for (const auto& [topic, partitions] : assigned_)
    request.topicPartitions->push_back({.topicId = topic, .partitions = partitions});
  const auto reply = co_await client_->call(std::move(request), 1, kPatience);
  if (reply.message.errorCode != Error::none) co_return reply.message.errorCode;
  generation_ = reply.message.memberEpoch;
  if (!reply.message.assignment) co_return Error::none;
  assigned_.clear();
  for (const auto& topic : reply.message.assignment->topicPartitions)
    assigned_.emplace_back(topic.topicId, topic.partitions);
  co_return Error::none;
}

Co<Error> RunningMember::askPosition() {
  wire::OffsetFetchRequest request{.groupId = topic_};
  request.topics.emplace().push_back({.name = topic_, .partitionIndexes = {0}});
  const auto reply = co_await client_->call(std::move(request), 5, kPatience);
  if (const Error error = errorOf(reply.message); error != Error::none) co_return error;
  position_ = std::max<int64_t>(0, reply.message.topics.at(0).partitions.at(0).committedOffset);
  hasAskedSince_ = true;
  co_return Error::none;
}

// By the topic's id, so that it is known whose records come.
Co<Error> RunningMember::fetch() {
  if (topicId_ == TopicId()) co_return Error::unknownTopicId;
  wire::FetchRequest request{.maxWaitMs = 200, .minBytes = 1, .maxBytes = 2000};
  request.topics = {
      {.topic = topic_, .topicId = topicId_, .partitions = {{.fetchOffset = *position_, .partitionMaxBytes = 2000}}}};
  const auto reply = co_await client_->call(std::move(request), 13, kPatience);
  const Error error = errorOf(reply.message);
  if (error == Error::offsetOutOfRange) position_ = 0;
  if (error != Error::none) co_return error == Error::offsetOutOfRange ? Error::none : error;
  for (const record::BatchView& batch : wholeBatchesOf(reply.message)) {
    if (batch.baseOffset().value() >= limit) break;
    read_.emplace(topicId_, batch.baseOffset().value());
    if (hasAskedSince_) readAfterRestore_.insert(batch.baseOffset().value());
    position_ = batch.nextOffset().value();
  }
  co_return Error::none;
}

Co<Error> RunningMember::commit() {
  const int64_t offset = *position_;
  highestCommit_ = std::max(highestCommit_, offset);
  wire::OffsetCommitRequest request{.groupId = topic_, .generationIdOrMemberEpoch = generation_, .memberId = id_};
  request.topics = {{.name = topic_, .partitions = {{.committedOffset = offset, .committedMetadata = ""}}}};
  const Error error = errorOf((co_await client_->call(std::move(request), isClassic ? 7 : 9, kPatience)).message);
  if (error == Error::none) committed_ = offset;
  co_return error == Error::staleMemberEpoch ? Error::none : error;
}

// Real clients fetch and commit more often than they send a heartbeat.
Co<bool> RunningMember::step() {
  Error error = Error::none;
  const bool hasPartition = generation_ > 0 && (isClassic || !assigned_.empty());
  if (!hasPartition || random_.chance(1, 3))
    error = co_await (isClassic ? beatAsClassic() : beatAsConsumer());
  else if (!position_)
    error = co_await askPosition();
  else
    error = co_await (random_.chance(1, 3) ? commit() : fetch());
  if (endsMembership(error)) {
    if (error == Error::unknownMemberId) id_.clear();
    generation_ = 0;
    assigned_.clear();
    position_.reset();
    co_return true;
  }
  if (error != Error::none && !mayPassSoon(error)) unexpected("a request of the running member", error);
  co_return error == Error::none;
}

Co<std::map<int64_t, int32_t>> readSequences(Shard& shard, std::vector<Address> brokers, std::string topic) {
  ClusterClient client(shard, std::move(brokers));
  const int64_t end = co_await TwinTables(shard, client, Prng(0)).offsetAt(topic, -1);
  std::map<int64_t, int32_t> sequences;
  const Instant limit = shard.now() + kAnsweredWithin;
  for (int64_t next = 0; next < end;) {
    if (shard.now() > limit) violated("kept-returns: a consumer of {} stays at offset {} of {}", topic, next, end);
    wire::FetchRequest request{.maxWaitMs = 500, .minBytes = 1, .maxBytes = 100'000};
    request.topics = {{.topic = topic, .partitions = {{.fetchOffset = next, .partitionMaxBytes = 100'000}}}};
    const auto reply = co_await insist(shard, client, request, 12);
    for (const record::BatchView& batch : wholeBatchesOf(reply.message)) {
      sequences[batch.baseOffset().value()] = batch.baseSequence();
      next = batch.nextOffset().value();
    }
  }
  co_return sequences;
}

}  // namespace mq::sim
