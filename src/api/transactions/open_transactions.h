// The transactions that are open on partitions, compared with what their coordinators know (KIP-664).
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "api/partition_offsets.h"
#include "monitor/rules/transactions.h"

namespace mq::api {

using monitor::BlockedPartition, monitor::OpenTransaction;

struct OpenTransactions {
  std::vector<OpenTransaction> open;  // by partition and producer id
  std::vector<NodeId> unavailableBrokers;
};

// `partitions` are sorted. Leaves out those that the principal may not read.
Co<OpenTransactions> findOpenTransactions(Call& call, std::vector<TopicPartition> partitions);

// Those of `partitions` whose last stable offset is below the high watermark. Adds the leaders that did not answer.
Co<std::vector<BlockedPartition>> findBlockedPartitions(Call& call, std::vector<TopicPartition> partitions,
                                                        std::vector<NodeId>& unavailableBrokers);
std::vector<TopicPartition> partitionsOf(const std::vector<BlockedPartition>& blocked);

Json jsonOf(const admin::TransactionView& transaction);
Json jsonOf(const TopicPartition& partition, const replica::ActiveProducer& producer);

}  // namespace mq::api
