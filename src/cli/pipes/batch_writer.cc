#include "cli/pipes/batch_writer.h"

#include <algorithm>
#include <thread>

#include "cli/client/kafka_client.h"
#include "cli/output.h"
#include "record/batch.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::cli {
namespace {
constexpr size_t kCopiedBatchBytes = 1_MiB;  // the smallest segment has room for it
constexpr int16_t kLastProduceByName = 12;
}  // namespace

BatchWriter::BatchWriter(const ClientOptions& options, std::string topic, size_t batchBytesMax,
                         std::function<bool(Error)> mayRetry)
    : client_(options), topic_(std::move(topic)), batchBytesMax_(batchBytesMax), mayRetry_(std::move(mayRetry)) {}

void BatchWriter::add(const Record& copied) {
  headers_.clear();
  for (const auto& [name, value] : copied.headers) headers_.push_back({asText(name), value});
  const record::NewRecord added{WallMs(copied.timestamp ? *copied.timestamp : wallClockMs()), copied.key, copied.value,
                                headers_};
  const size_t bytes = record::BatchBuilder::sizeOf(added), fullAt = std::min(batchBytesMax_, kCopiedBatchBytes);
  if (open_ && (copied.partition != partition_ || open_->plainSizeBytes() + bytes > fullAt)) queueOpenBatch();
  if (!open_) {
    if (queued_.contains(copied.partition)) sendQueued();
    partition_ = copied.partition;
    firstUnwritten_ = copied.offset;
    if (record::Layout::kHeaderBytes + bytes > fullAt)
      return queueAlone(added, static_cast<record::Codec>(copied.attributes & record::Attributes::kCodecMask));
    open_ = newBuilder(record::Codec::none);
  }
  open_->add(added);
}

void BatchWriter::flush() {
  queueOpenBatch();
  sendQueued();
}

void BatchWriter::queueOpenBatch() {
  if (open_) queue(open_->build(workspace_));
  open_.reset();
}

record::BatchBuilder BatchWriter::newBuilder(record::Codec codec) {
  if (producerId_ < 0) {
    retry(partition_, [&]() -> Result<void> {
      const auto response = client_.call(wire::InitProducerIdRequest{.transactionalId = std::nullopt});
      if (response.errorCode != Error::none) return response.errorCode;
      producerId_ = response.producerId;
      producerEpoch_ = response.producerEpoch;
      return {};
    });
  }
  return record::BatchBuilder({.codec = codec,
                               .producerId = ProducerId(producerId_),
                               .producerEpoch = producerEpoch_,
                               .baseSequence = sequences_[partition_]});
}

void BatchWriter::queueAlone(const record::NewRecord& large, record::Codec codec) {
  const auto batchWith = [&](record::Codec chosen) {
    record::BatchBuilder builder = newBuilder(chosen);
    builder.add(large);
    return builder.build(workspace_);
  };
  Buffer batch = batchWith(record::Codec::none);
  if (batch.size() > batchBytesMax_) batch = batchWith(codec == record::Codec::none ? record::Codec::zstd : codec);
  queue(std::move(batch));
}

void BatchWriter::queue(Buffer batch) {
  if (queuedBytes_ + batch.size() > kCopiedBatchBytes) sendQueued();
  queuedBytes_ += batch.size();
  queued_[partition_] = std::move(batch);
}

void BatchWriter::sendQueued() {
  while (!queued_.empty()) {
    const int32_t partition = queued_.begin()->first;
    retry(partition, [&] { return sendToLeaderOf(partition); });
  }
  queuedBytes_ = 0;
}

// Sends the batches of all partitions that have this leader. The refused ones stay queued. The result is `partition`'s.
Result<void> BatchWriter::sendToLeaderOf(int32_t partition) {
  const int32_t leader = leaderOf(partition);
  if (leader < 0) return Error::leaderNotAvailable;
  wire::ProduceRequest request{.acks = -1, .timeoutMs = client_.brokerTimeoutMs()};
  request.topicData.push_back({.name = topic_});
  for (const auto& [index, batch] : queued_)
    if (leaderOf(index) == leader)
      request.topicData[0].partitionData.push_back({.index = index, .records = wire::Blob(Bytes(batch))});
  Failure refusal(Error::unknownServerError, "the response lacks this partition");
  const auto response = client_.call(request, leader, kLastProduceByName);
  for (const auto& answer : response.responses.at(0).partitionResponses) {
    if (answer.errorCode != Error::none && answer.errorCode != Error::duplicateSequenceNumber) {
      if (answer.index == partition) refusal = Failure(answer.errorCode, answer.errorMessage.value_or(""));
    } else if (const auto written = queued_.extract(answer.index)) {
      const int32_t records = record::BatchView(Bytes(written.mapped())).recordCount();
      int32_t& sequence = sequences_[answer.index];
      sequence = static_cast<int32_t>((int64_t{sequence} + records) & INT32_MAX);
      written_ += records;
    }
  }
  if (queued_.contains(partition)) return refusal;
  return {};
}

int32_t BatchWriter::leaderOf(int32_t partition) {
  if (leaders_.empty()) {
    const std::vector<std::string> names = {topic_};
    for (const auto metadata = client_.metadata(&names); const auto& topic : metadata.topics)
      for (const auto& row : topic.partitions) leaders_[row.partitionIndex] = row.leaderId;
  }
  return leaders_.contains(partition) ? leaders_[partition] : -1;
}

void BatchWriter::retry(int32_t partition, const std::function<Result<void>()>& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + 3 * client_.timeout();
  bool isInDoubt = false;
  for (;; std::this_thread::sleep_for(kShortWait)) {
    Result<void> done;
    CommandError problem{exitFailed, ""};
    try {
      done = attempt();
      if (done) return;
      problem = {exitCodeOf(done.errorCode()), describeError(done.errorCode(), done.failure().message)};
    } catch (const CommandError& error) {
      if (error.exitCode == exitDenied) throw;
      done = Error::networkException;
      problem.message = error.message;
    }
    const Error error = done.errorCode();
    isInDoubt |= error == Error::networkException || error == Error::requestTimedOut ||
                 error == Error::notEnoughReplicasAfterAppend;
    const bool mayPass = isRetriable(error) || (mayRetry_ && mayRetry_(error));
    if (!mayPass || Interrupts::any() || std::chrono::steady_clock::now() >= deadline)
      fail(Interrupts::any() ? Interrupts::exitCode() : problem.exitCode, "{}-{}: {}{}", topic_, partition,
           problem.message, isInDoubt ? "; the last batch may have been written anyway" : "");
    leaders_.clear();
  }
}

}  // namespace mq::cli
