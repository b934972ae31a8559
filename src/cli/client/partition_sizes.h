// The sizes of partitions, for commands that show them beside other facts and must not fail without them.
#pragma once
#include "base/types.h"
#include "cli/client/client.h"

namespace mq::cli {

// Ask before an optional request that needs this right. A denied one would appear in the audit trail and among the
// findings of the broker.
bool mayDescribeCluster(Client& client);

class PartitionSizes {
 public:
  // Asks the leaders of the topics in `metadata`, all at once.
  PartitionSizes(Client& client, const Arguments& arguments, const wire::MetadataResponse& metadata);

  // The bytes of the leader's local log. -1 if the user may not see them, or if no leader has answered in time.
  int64_t of(const TopicPartition& at) const { return bytes_.contains(at) ? bytes_.at(at) : -1; }
  int64_t of(const wire::MetadataResponse::MetadataResponseTopic& topic) const;  // -1 unless all are known
  // The bytes in tiered storage, by tiered topic. Empty if the broker does not tell them.
  const std::map<std::string, int64_t>& tiered() const { return tiered_; }

 private:
  std::map<std::string, int64_t> tiered_;
  std::map<TopicPartition, int64_t> bytes_;
};

}  // namespace mq::cli
