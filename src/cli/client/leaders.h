// Which partitions a command can use now: they have a leader, and that accepts a connection.
#pragma once
#include "admin/group_partitions.h"
#include "cli/client/client.h"

namespace mq::cli {

using admin::PartitionsByTopic;

struct Leaders {
  PartitionsByTopic reachable, unreachable;
  std::string problem;  // of an unreachable partition
};

inline constexpr std::chrono::seconds kLeaderWait{2};

// Connects to all leaders at once, and waits for them at most `wait`. A topic without numbers stands for all its
// partitions. A missing topic or partition ends the command, and so does a refused login.
Leaders reachLeaders(Client& client, const PartitionsByTopic& wanted, std::chrono::milliseconds wait = kLeaderWait);

}  // namespace mq::cli
