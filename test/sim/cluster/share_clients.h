// The clients of share groups in a simulated cluster: a consumer's session with one broker, and an administrator.
#pragma once
#include "cluster_client.h"
#include "record/builder.h"
#include "wire/share_fetch_request.h"

namespace mq::sim {

inline constexpr int8_t kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4;
inline constexpr const char* kShareGroup = "workers";
inline constexpr const char* kJobTopic = "jobs";
inline constexpr const char* kLetterTopic = "dlq.jobs";

using JobId = std::pair<int32_t, int64_t>;  // partition and offset

struct ShareAck {
  int64_t first = 0, last = 0;
  int8_t type = kAccept;
  int32_t partition = 0;
  size_t typeCount = 1;
};

struct ShareReply {
  struct Job {
    int deliveries = 0;
    std::optional<std::string> value;  // none: the response has no record at this offset
  };
  Error error = Error::none;
  std::map<int32_t, Error> acknowledged, failed;  // by partition
  std::map<JobId, Job> jobs;
  int32_t leader = -1;  // that the response names together with its endpoint

  // Errors, then offsets with their deliveries: "ack:NONE 0-4x1 p1:7x2". An offset without a record has a "?".
  std::string text() const;
};

class ShareSession {
 public:
  ShareSession(Shard& shard, Address broker, TopicId topic, std::string member);

  Co<ShareReply> fetch(std::vector<ShareAck> acks = {});
  Co<ShareReply> acknowledge(std::vector<ShareAck> acks);
  Co<ShareReply> acknowledge(int64_t first, int64_t last, int8_t type) { return acknowledge({{first, last, type}}); }
  void disconnect();

  wire::ShareFetchRequest next;  // the names, the epoch and the limits of the next request
  std::vector<int32_t> partitions = {0};
  int16_t version = 2;

 private:
  KafkaClient connection_;
  const TopicId topic_;
};

// Each call is repeated until it succeeds, except those that return an optional.
class ShareAdmin {
 public:
  ShareAdmin(Shard& shard, std::vector<Address> brokers) : client(shard, std::move(brokers)), shard_(shard) {}

  Co<void> configure(std::string name, std::string value);
  Co<void> reset(std::string topic, int32_t partitions, int64_t start);
  Co<void> deleteGroup();
  Co<std::optional<std::vector<int64_t>>> starts();  // of the jobs, by partition
  Co<std::optional<int64_t>> tryProduce(int32_t partition, Buffer batch, std::optional<std::string> transaction = {});
  Co<std::map<JobId, std::string>> letters();  // their values

  ClusterClient client;

 private:
  Shard& shard_;
};

// Each value is also the record's key.
Buffer batchOfJobs(const std::vector<std::string>& values, WallMs now, const record::BatchOptions& options = {});

}  // namespace mq::sim
