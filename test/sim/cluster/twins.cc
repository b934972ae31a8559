#include "twins.h"

#include "answers.h"
#include "operator.h"
#include "record/builder.h"
#include "tiering.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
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

constexpr const char* kTieredTwin = "twin-tiered";
constexpr const char* kLocalTwin = "twin-local";
constexpr const char* kBothTwins[] = {kTieredTwin, kLocalTwin};
constexpr WallMs kSearchLatest{-1}, kSearchEarliest{-2}, kSearchMaxTimestamp{-3};
constexpr int kTwinComparisons = 20;

bool isAccepted(const char* request, Error error) {
  if (error != Error::none && !isPassing(error)) unexpected(request, error, "(twins)");
  return error == Error::none;
}

}  // namespace

Twins::Twins(Workload& workload, Marks& marks)
    : w_(workload), marks_(marks), random_(workload.random.fork()), client_(workload.shard, workload.brokers) {}

Co<void> Twins::create() {
  for (const char* name : kBothTwins) {
    wire::CreateTopicsRequest::CreatableTopic topic{.name = name, .numPartitions = 1, .replicationFactor = w_.replicas};
    topic.configs = {{.name = "internal.segment.bytes", .value = std::to_string(random_.between(3000, 20'000))},
                     {.name = "retention.ms", .value = "-1"}};
    if (topic.name == kTieredTwin) addTierConfigs(topic, random_);
    co_await createTopics(w_, {.topics = {std::move(topic)}});
  }
}

Co<void> Twins::repeat(std::function<Co<bool>()> attempt) {
  for (bool isDone = false;;) {
    co_await attempted(attempt().then([&isDone](bool result) { isDone = result; }));
    if (isDone) co_return;
    co_await w_.shard.after(100ms);
  }
}

Co<bool> Twins::tryGetProducerId() {
  const auto response =
      co_await client_.call(wire::InitProducerIdRequest{.transactionalId = std::nullopt}, 4, kPatience);
  producer_ = ProducerId(response.message.producerId);
  co_return isAccepted("InitProducerId", response.message.errorCode);
}

Buffer Twins::nextBatch() {
  record::BatchOptions options;
  options.producerId = producer_;
  options.producerEpoch = 0;
  options.baseSequence = static_cast<int32_t>(times_.size());
  options.codec = random_.chance(1, 4) ? record::Codec::lz4 : record::Codec::none;
  record::BatchBuilder builder(options);
  for (uint64_t count = random_.between(1, 8); count > 0; --count) {
    const std::string value = fmt::format("{:200}", times_.size());
    times_.push_back(w_.shard.wallNow() - static_cast<int64_t>(random_.below(random_.chance(1, 10) ? 5000 : 100)));
    // With a time in the future, an old object holds the largest timestamp.
    if (random_.chance(1, 200)) times_.back() = times_.back() + static_cast<int64_t>(random_.below(20'000));
    builder.add({.timestamp = times_.back(), .value = asBytes(value)});
  }
  record::Workspace workspace;
  return builder.build(workspace);
}

Co<bool> Twins::tryProduce(std::string topic, Buffer batch, int64_t offset) {
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 5000};
  request.topicData = {{.name = topic, .partitionData = {{.index = 0, .records = wire::Blob(batch)}}}};
  const auto response = co_await client_.call(std::move(request), 9, kPatience);
  const auto& result = response.message.responses.at(0).partitionResponses.at(0);
  if (!isAccepted("Produce", result.errorCode)) co_return false;
  if (result.baseOffset != offset)
    violated("twin-once: the batch for offset {} of {} is at {}", offset, topic, result.baseOffset);
  co_return true;
}

Co<bool> Twins::tryTrim(std::string topic) {
  w_.history.trimming({topic, 0}, start_);
  wire::DeleteRecordsRequest request{.timeoutMs = 5000};
  request.topics = {{.name = topic, .partitions = {{.partitionIndex = 0, .offset = start_}}}};
  const Error error = errorOf((co_await client_.call(std::move(request), 2, kPatience)).message);
  // The high watermark of a new leader may be behind.
  co_return error != Error::offsetOutOfRange&& isAccepted("DeleteRecords", error);
}

Co<std::optional<Twins::Found>> Twins::trySearch(std::string topic, WallMs time) {
  wire::ListOffsetsRequest request{.replicaId = -1};
  request.topics = {{.name = std::move(topic), .partitions = {{.partitionIndex = 0, .timestamp = time.value()}}}};
  const auto response = co_await client_.call(std::move(request), 7, kPatience);
  const auto& found = response.message.topics.at(0).partitions.at(0);
  if (!isAccepted("ListOffsets", found.errorCode)) co_return std::nullopt;
  co_return Found{found.offset, WallMs(found.timestamp)};
}

WallMs Twins::anyTime() { return times_[random_.below(times_.size())] + static_cast<int64_t>(random_.below(3)) - 1; }

// A deposed leader may have an earlier start and an earlier end, so it may find a deleted record, or none.
Co<void> Twins::checkSearch() {
  const std::optional<Found> earliest = co_await trySearch(kTieredTwin, kSearchEarliest);
  if (earliest && earliest->offset > start_) violated("twin-start: it is {} instead of {}", earliest->offset, start_);
  const WallMs time = anyTime();
  const std::optional<Found> found = co_await trySearch(kTieredTwin, time);
  if (!found || found->offset < 0) co_return;
  const auto first = std::find_if(times_.begin() + start_, times_.end(), [&](WallMs one) { return one >= time; });
  if (found->offset > first - times_.begin() || found->timestamp != times_.at(found->offset) || found->timestamp < time)
    violated("twin-search: time {} is at offset {}, not at {}", time, first - times_.begin(), found->offset);
  ++marks_["twin-search"];
}

Co<void> Twins::runUntilStopped() {
  co_await repeat([this] { return tryGetProducerId(); });
  while (!w_.stopping || times_.empty()) {
    co_await w_.shard.after(random_.between(1, 100) * 1ms);
    if (times_.empty() || (!w_.isQuiet && random_.chance(3, 4))) {
      const int64_t offset = std::ssize(times_);
      const Buffer batch = nextBatch();
      for (const char* topic : kBothTwins) co_await repeat([&] { return tryProduce(topic, batch, offset); });
    } else if (random_.chance(1, w_.isQuiet ? 100 : 20)) {
      const uint64_t left = times_.size() - static_cast<size_t>(start_);
      start_ += static_cast<int64_t>(random_.chance(1, 10) ? left : random_.between(0, left / 2));
      for (const char* topic : kBothTwins) co_await repeat([&] { return tryTrim(topic); });
    } else {
      co_await attempted(checkSearch());
    }
  }
}

// What a client learns from the four kinds of search and from one fetch. The leader epochs of the twins differ.
Co<std::optional<std::string>> Twins::tryDescribe(std::string topic, WallMs time, int64_t offset) {
  std::string text;
  const std::array<WallMs, 4> searches = {kSearchEarliest, kSearchLatest, kSearchMaxTimestamp, time};
  for (const WallMs search : searches) {
    const std::optional<Found> found = co_await trySearch(topic, search);
    if (!found) co_return std::nullopt;
    text += fmt::format("time {}: offset {} at {}; ", search, found->offset, found->timestamp);
  }
  wire::FetchRequest request{.maxWaitMs = 2000, .minBytes = 1, .maxBytes = 1};
  request.topics = {{.topic = topic, .partitions = {{.fetchOffset = offset, .partitionMaxBytes = 1}}}};
  const auto response = co_await client_.call(std::move(request), 12, kPatience);
  const Error error = errorOf(response.message);
  if (isPassing(error)) co_return std::nullopt;
  text += fmt::format("fetch at {}: {}", offset, error);
  if (error != Error::none) co_return text;
  const auto& part = response.message.responses.at(0).partitions.at(0);
  text += fmt::format(", log [{}, {}), stable {}", part.logStartOffset, part.highWatermark, part.lastStableOffset);
  const record::NextBatch batch = record::nextBatch(part.records ? part.records->view() : Bytes());
  if (batch.kind != record::NextBatch::Kind::whole) co_return text;
  const record::BatchView view(batch.batch);
  co_return text + fmt::format(", batch {} with checksum {} ({})", view.baseOffset(), view.crc(), view.crcOk());
}

Co<void> Twins::check() {
  for (int count = 0; count < kTwinComparisons; ++count) {
    const WallMs time = anyTime();
    const auto offset = static_cast<int64_t>(random_.between(std::max<int64_t>(start_ - 2, 0), times_.size() - 1));
    std::vector<std::string> seen;
    for (const char* topic : kBothTwins)
      seen.push_back(
          co_await patiently<std::string>(w_.shard, topic, [&] { return tryDescribe(topic, time, offset); }));
    if (seen[0] != seen[1]) violated("twin-equal: the tiered topic has {}, but the local one has {}", seen[0], seen[1]);
  }
}

}  // namespace mq::sim
