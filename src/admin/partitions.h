// Operations on the partitions of one topic that this node leads. Each returns one result for each partition that the
// caller named, in that order. A partition with another leader gets NOT_LEADER_OR_FOLLOWER.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "admin/context.h"

namespace mq::admin {

struct OffsetQuery {
  int32_t partition = 0;
  int64_t timestamp = -1;  // or a replica::Position
  replica::Isolation isolation = replica::Isolation::readUncommitted;
  LeaderEpoch currentLeaderEpoch = kNoLeaderEpoch;
  bool isOfThisReplica = false;  // a follower answers too, and records beyond the high watermark count
};
// Needs Describe on the topic. `timeoutMs` limits a search in tiered storage (KIP-1075); 0 is the default timeout.
Co<std::vector<Result<replica::FoundOffset>>> findOffsets(Context& context, const Principal& principal,
                                                          std::string topic, std::vector<OffsetQuery> queries,
                                                          int32_t timeoutMs = 0);

// Where a leader epoch ends in each partition, by the partition's number. Needs Describe on the topic.
Co<std::vector<Result<replica::Partition::EpochEnd>>> findEpochEnds(Context& context, const Principal& principal,
                                                                    std::string topic,
                                                                    std::map<int32_t, int32_t> epochs);

struct RecordDeletion {
  int32_t partition = 0;
  Offset before;  // -1: the high watermark
};
// Returns the new log start offsets. `timeout` limits the wait for followers. Needs Delete on the topic.
Co<std::vector<Result<Offset>>> deleteRecords(Context& context, const Principal& principal, std::string topic,
                                              std::vector<RecordDeletion> deletions, Duration timeout);

using Producers = std::vector<replica::ActiveProducer>;
enum class ProducersOf : uint8_t { leader, anyReplica };  // a follower may not have a transaction's marker yet
// Needs Read on the topic.
Co<std::vector<Result<Producers>>> describeProducers(Context& context, const Principal& principal, std::string topic,
                                                     std::vector<int32_t> partitions,
                                                     ProducersOf source = ProducersOf::leader);

}  // namespace mq::admin
