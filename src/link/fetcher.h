// Fetcher: one shard's fetch session (KIP-227) with one broker of a source. A request names only the partitions whose
// position has changed, and it leaves while the records of the previous response are being written.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "link/partition_copy.h"
#include "replica/throttle.h"
#include "wire/fetch_request.h"

namespace mq::link {

struct FetchLimits {
  std::shared_ptr<replica::Throttle> throttle;  // the link's, shared by all shards
  int32_t responseBytes = 0;
};

class Fetcher {
 public:
  // Without `hasTopicIds` it names the topics. The references must outlive it.
  Fetcher(Shard& shard, Source& source, const FetchLimits& limits, int32_t broker, bool hasTopicIds);

  void add(std::shared_ptr<PartitionCopy> copy);  // it stays while this broker is its sourceLeader()
  bool isEmpty() const { return members_.empty() && joining_.empty(); }
  void tick();

 private:
  struct Member {
    std::shared_ptr<PartitionCopy> copy;
    std::optional<FetchPosition> asked;  // what the session has; nullopt: it is not in the session
    uint64_t servedIn = 0;               // the last response that had records for it
  };
  using Fetched = Reply<wire::FetchResponse>;

  Co<void> run();
  void admitJoining();
  wire::FetchRequest nextRequest();
  Co<Result<bool>> adaptToSource(wire::FetchRequest& request);
  Co<Result<bool>> checkEpochs(const wire::FetchRequest& fetch);
  void take(const Result<Fetched>& response);
  uint64_t takePartitions(const Fetched& response);  // returns the bytes of its records
  Co<void> finishWrites();
  void restartSession();
  Co<void> listOffsets();

  Shard& shard_;
  Source& source_;
  const FetchLimits& limits_;
  const int32_t broker_;
  const bool hasTopicIds_;

  std::map<TopicPartition, std::shared_ptr<PartitionCopy>> joining_;
  std::map<TopicPartition, Member> members_;
  std::map<TopicId, std::string> names_;  // by the source's id
  std::set<TopicPartition> changed_;      // their position may differ from `asked`
  bool hasTicked_ = false;                // since all members last heard of a response
  bool sourceChecksEpochs_ = true;        // in a Fetch
  size_t askedCount_ = 0;
  int32_t sessionId_ = 0, sessionEpoch_ = 0;
  uint64_t responses_ = 0;
  Duration pause_{0};              // before the next request
  WallMs askedAt_ = kNoTimestamp;  // of the last Fetch
  std::vector<kj::Promise<void>> writes_;
  Tasks listing_, fetching_;
};

}  // namespace mq::link
