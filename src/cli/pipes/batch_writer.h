// BatchWriter: copies stored records into a topic through the thin client, in order and without duplicates.
//
// It sends one request at a time, with at most one batch of each partition, and waits for all in-sync replicas. Unlike
// librdkafka it keeps every timestamp, and can send a refused batch again. Failing brokers are tried for three request
// timeouts. Errors end the command.
#pragma once
#include <functional>

#include "cli/client/client.h"
#include "cli/formats/record.h"
#include "record/builder.h"

namespace mq::cli {

class BatchWriter {
 public:
  // `mayRetry` is asked when the topic refuses a batch, and returns true if it has removed the cause.
  BatchWriter(const ClientOptions& options, std::string topic, size_t batchBytesMax,
              std::function<bool(Error)> mayRetry = nullptr);

  // To the record's partition. A record that exceeds max.message.bytes is compressed, with its own codec if it has one.
  void add(const Record& copied);
  void flush();

  uint64_t written() const { return written_; }
  // If all records are of one partition: the source offset of the batch that has failed.
  int64_t firstUnwritten() const { return firstUnwritten_; }

 private:
  record::BatchBuilder newBuilder(record::Codec codec);
  void queueAlone(const record::NewRecord& large, record::Codec codec);
  void queueOpenBatch();
  void queue(Buffer batch);
  void sendQueued();
  Result<void> sendToLeaderOf(int32_t partition);
  int32_t leaderOf(int32_t partition);
  void retry(int32_t partition, const std::function<Result<void>()>& attempt);

  Client client_;
  const std::string topic_;
  const size_t batchBytesMax_;
  const std::function<bool(Error)> mayRetry_;
  int64_t producerId_ = -1;
  int16_t producerEpoch_ = -1;
  std::map<int32_t, int32_t> leaders_, sequences_;  // by partition
  record::Workspace workspace_;
  std::vector<record::HeaderView> headers_;
  std::optional<record::BatchBuilder> open_;
  int32_t partition_ = -1;            // of the open batch
  std::map<int32_t, Buffer> queued_;  // by partition
  size_t queuedBytes_ = 0;
  int64_t firstUnwritten_ = -1;
  uint64_t written_ = 0;
};

}  // namespace mq::cli
