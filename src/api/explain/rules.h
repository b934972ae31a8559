// The rules of `mq explain`. Each gathers its evidence from the brokers that have it, and adds its findings.
//
// The caller has checked that the subject exists and that the principal may describe it. A rule leaves out evidence
// that needs more than that, such as a key for a principal without Read. A healthy subject has only `info` findings.
#pragma once
#include <optional>
#include <string>

#include "api/explain/finding.h"

namespace mq::api {

Co<void> explainGroup(Call& call, std::string group, Explanation& into);    // lagging, rebalancing, stuck
Co<void> explainClient(Call& call, std::string client, Explanation& into);  // denied, throttled
Co<void> explainBroker(Call& call, NodeId broker, Explanation& into);       // down, slow produce, disk full

Co<void> explainReplication(Call& call, TopicScope scope, Explanation& into);  // the leader, the ISR, slow produce
Co<void> explainStableOffset(Call& call, TopicScope scope, Explanation& into);
Co<void> explainHotKeys(Call& call, TopicScope scope, Explanation& into);
Co<void> explainRetention(Call& call, TopicScope scope, Explanation& into);

// Whether quotas delay the producers.
Co<void> explainTopicQuotas(Call& call, TopicScope scope, Explanation& into);
Co<void> explainBrokerQuotas(Call& call, NodeId broker, Explanation& into);

// Where a record is. The query has a key, or an offset and a partition.
struct RecordQuery {
  std::optional<int64_t> offset;
  std::optional<std::string> key;
};
Co<void> explainRecord(Call& call, TopicScope scope, RecordQuery query, Explanation& into);

}  // namespace mq::api
