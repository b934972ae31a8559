// The checks of `mq explain`. Each gathers its evidence from the brokers, and adds the findings of monitor/rules/.
//
// The caller has checked that the subject exists and that the principal may describe it. A rule leaves out evidence
// that needs more than that, such as a key for a principal without Read. A healthy subject has only `info` findings.
#pragma once
#include <optional>
#include <string>

#include "api/explain/finding.h"
#include "monitor/rules/clients.h"
#include "monitor/rules/led_partitions.h"
#include "monitor/rules/topics.h"

namespace mq::api {

using monitor::FollowerEvidence, monitor::FollowerLine, monitor::LeaderReport;

template <>
inline constexpr auto kMembers<FollowerLine> =
    std::array{member<&FollowerLine::broker>("broker"), member<&FollowerLine::evidence>("evidence")};
template <>
inline constexpr auto kMembers<LeaderReport> =
    std::array{member<&LeaderReport::findings>("findings"), member<&LeaderReport::followers>("followers")};

Co<void> explainGroup(Call& call, std::string group, Explanation& into);    // lagging, rebalancing, stuck
Co<void> explainClient(Call& call, std::string client, Explanation& into);  // denied, throttled
Co<void> explainClientMetrics(Call& call, std::string client, Explanation& into);
Co<void> explainBroker(Call& call, NodeId broker, Explanation& into);  // down, slow produce, disk full
// For these three the caller checks Describe on the cluster.
Co<void> explainLinks(Call& call, Subject subject, Explanation& into);      // of the cluster, a broker or a topic
Co<void> explainThrottles(Call& call, Subject subject, Explanation& into);  // of the same
Co<void> explainResourcesHeld(Call& call, Subject holder, Explanation& into);

Co<void> explainReplication(Call& call, TopicScope scope, Explanation& into);  // the leader, the ISR, slow produce
Co<void> explainStableOffset(Call& call, TopicScope scope, Explanation& into);
Co<void> explainHotKeys(Call& call, TopicScope scope, Explanation& into);
Co<void> explainRetention(Call& call, TopicScope scope, Explanation& into);
// These two name the commands that restore what was deleted, for a principal who may run them.
Co<void> explainKept(Call& call, TopicScope scope, Explanation& into);
Failure withRestoreCommand(Call& call, const std::string& topic, Failure missing);
// Asks the leaders why they deleted the records that these findings miss.
Co<void> addReasonsOfLosses(Call& call, std::vector<Finding>& findings);

// `partitions` are sorted. Returns those whose oldest open transaction is a concern.
Co<std::set<TopicPartition>> explainTransactions(Call& call, std::vector<TopicPartition> partitions, Explanation& into);
Co<void> explainReassignments(Call& call, std::optional<TopicScope> scope, Explanation& into);  // nullopt: all topics
// The errors, denials and throttling that are a concern.
Co<void> explainClientErrors(Call& call, monitor::IncidentFilter filter, Explanation& into);
// Adds the clients that ask for the topic to the message.
Co<Failure> explainMissingTopic(Call& call, std::string topic, Failure missing);
Co<monitor::StorageFaults> findStorageFaults(Call& call, std::set<NodeId> brokers);
// Asks the leaders of the scope's partitions, and adds their findings.
Co<FollowerEvidence> askLeaders(Call& call, metadata::TopicRef topic, TopicScope scope, Explanation& into);
// The findings of all leaders whose producers wait for this broker. A slow follower does not notice that itself.
Co<std::vector<Finding>> askLeadersAbout(Call& call, NodeId broker);

inline constexpr size_t kFindingsMax = 100;  // of a list that grows with the cluster

// Where a record is. The query has a key, or an offset and a partition.
struct RecordQuery {
  std::optional<int64_t> offset;
  std::optional<std::string> key;
};
Co<void> explainRecord(Call& call, TopicScope scope, RecordQuery query, Explanation& into);

}  // namespace mq::api
