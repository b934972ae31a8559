// What several commands ask about the cluster as a whole: brokers, quorum, disks. A refusal ends the command
// with the exit code of its error.
#pragma once
#include "cli/client/admin.h"
#include "quorum/live_majority.h"
#include "quorum/requests.h"
#include "wire/describe_cluster_response.h"
#include "wire/describe_log_dirs_request.h"
#include "wire/describe_log_dirs_response.h"
#include "wire/describe_quorum_response.h"

namespace mq::cli {

wire::DescribeClusterResponse describeCluster(Client& client);  // with the brokers that are fenced

using Quorum = wire::DescribeQuorumResponse::PartitionData;
Quorum describeQuorum(Client& client);
quorum::QuorumState stateOf(const Quorum& quorum);  // with the members and their last contacts only

using LogDirectory = wire::DescribeLogDirsResponse::DescribeLogDirsResult;
std::vector<LogDirectory> logDirectories(Client& client, int32_t broker,
                                         const wire::DescribeLogDirsRequest& request = {.topics = std::nullopt});

}  // namespace mq::cli
