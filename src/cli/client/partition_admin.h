// What commands ask about partitions, and how they move their replicas: where these are, what is under way, beginning a
// plan and seeing it through.
#pragma once
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/plans/moves.h"
#include "cli/client/admin.h"
#include "cli/client/client.h"
#include "cli/client/group_admin.h"
#include "wire/list_partition_reassignments_response.h"

namespace mq::cli {

using admin::Assignment;
using admin::PlanCost;
using admin::PlanWish;
using admin::Replicas;

// "TOPIC" or "TOPIC:0,3" as partitions, sorted and each once. Ends the command when a topic is not there or denied;
// numbers are not checked.
std::vector<TopicPartition> partitionsOf(Client& client, const std::vector<std::string>& words);

// The first positional, a node id; ends the command with a usage error when it is something else.
int32_t nodeIdOf(const Arguments& arguments);
// "1,2,3"; ends the command with a usage error that names the flag when it is something else.
std::vector<int32_t> brokerIds(const std::string& text, std::string_view flag);

using Moves = std::vector<wire::ListPartitionReassignmentsResponse::OngoingTopicReassignment>;
Moves movesUnderWay(Client& client);

using ClusterView = admin::ClusterLayout;
// Has the brokers that are down only if the cluster has racks. Asks the online ones that `asksIfDrained` chooses
// whether they are drained.
ClusterView viewCluster(Client& client, const std::function<bool(int32_t)>& asksIfDrained = nullptr);

// Begins (or, without replicas, cancels) the moves, some hundred at a time. What is refused is said on stderr.
int startMoves(Client& client, const Assignment& moves);

// Until none of the partitions moves any more, with progress on a terminal. False: they still did at the deadline, and
// stderr says what they wait for.
bool waitForMoves(Client& client, const std::set<TopicPartition>& partitions,
                  std::chrono::steady_clock::time_point deadline);

enum class Election : int8_t { preferred = 0, unclean = 1, uncleanPreview = 101 };  // ElectLeaders' numbers
// No partitions: all that need it. Says on stderr how it went; the exit code.
int electLeaders(Client& client, Election type, const std::vector<TopicPartition>& partitions);

// "5 partitions change: 8 replicas to copy, 2 replicas to remove, 1 only reordered".
std::string costText(const Assignment& present, const Assignment& plan);
void warnOfLosses(const ClusterView& view, const Assignment& plan);
// A table for people, on stderr: what each broker holds and leads now and then.
void printLoads(const ClusterView& view, const Assignment& plan);

}  // namespace mq::cli
