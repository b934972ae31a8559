// The rules of `mq explain`. Each gathers its evidence from the brokers that have it, and adds its findings.
//
// The caller has checked that the subject exists and that the principal may describe it. A rule leaves out evidence
// that needs more than that, such as a key for a principal without Read. A healthy subject has only `info` findings.
#pragma once
#include <optional>
#include <string>

#include "api/explain/finding.h"
#include "monitor/rules/clients.h"

namespace mq::api {

Co<void> explainGroup(Call& call, std::string group, Explanation& into);    // lagging, rebalancing, stuck
Co<void> explainClient(Call& call, std::string client, Explanation& into);  // denied, throttled
Co<void> explainClientMetrics(Call& call, std::string client, Explanation& into);
Co<void> explainBroker(Call& call, NodeId broker, Explanation& into);  // down, slow produce, disk full

Co<void> explainReplication(Call& call, TopicScope scope, Explanation& into);  // the leader, the ISR, slow produce
Co<void> explainStableOffset(Call& call, TopicScope scope, Explanation& into);
Co<void> explainHotKeys(Call& call, TopicScope scope, Explanation& into);
Co<void> explainRetention(Call& call, TopicScope scope, Explanation& into);

// `partitions` are sorted. Returns those whose oldest open transaction is a concern.
Co<std::set<TopicPartition>> explainTransactions(Call& call, std::vector<TopicPartition> partitions, Explanation& into);
Co<void> explainReassignments(Call& call, std::optional<TopicScope> scope, Explanation& into);  // nullopt: all topics
// The errors, denials and throttling that are a concern.
Co<void> explainClientErrors(Call& call, monitor::IncidentFilter filter, Explanation& into);
// Why these brokers cannot store records, if they know a reason: "its disk is full".
Co<std::map<NodeId, std::string>> findStorageFaults(Call& call, std::set<NodeId> brokers);

inline constexpr size_t kFindingsMax = 100;  // of a list that grows with the cluster

// Where a record is. The query has a key, or an offset and a partition.
struct RecordQuery {
  std::optional<int64_t> offset;
  std::optional<std::string> key;
};
Co<void> explainRecord(Call& call, TopicScope scope, RecordQuery query, Explanation& into);

}  // namespace mq::api
