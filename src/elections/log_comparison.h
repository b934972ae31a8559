// Elects a leader by comparing logs: among unverified replicas, or uncleanly among all live ones. Pure.
// Every replica reports its log while the partition has no leader. leaderless.h says which reports are enough.
#pragma once
#include <map>

#include "elections/broker_reports.h"
#include "elections/elections.h"

namespace mq::elections {

// What the brokers have reported in their present registrations.
using ReplicaLogs = std::map<NodeId, std::map<TopicIdPartition, ReplicaLog>>;

// Returns false, and changes nothing, if the partition has a leader or too few logs are known. Replicas whose log
// equals the leader's are in sync at once.
bool electByComparison(metadata::Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                       const Elections::Judge& judge, const PartitionRules& rules);

// The unclean election, and the one after a doubt: the live replica with the best log leads. Returns a sentence
// that says what is lost. Fails, and changes nothing, with LEADER_NOT_AVAILABLE while the report of a live replica is
// still due, and with ELIGIBLE_LEADERS_NOT_AVAILABLE if no replica is alive.
Result<std::string> electBestLog(metadata::Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                                 const Elections::Judge& judge, const PartitionRules& rules);

// Whether `one` should lead rather than `other`.
bool isBetterLog(const ReplicaLog& one, const ReplicaLog& other, const PartitionRules& rules);

// Null unless the broker has reported this log in that leader epoch.
const ReplicaLog* reportOf(const ReplicaLogs& logs, NodeId node, const TopicIdPartition& id, LeaderEpoch epoch);

}  // namespace mq::elections
