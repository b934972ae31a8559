// The rules about a broker: why it is down, what it reports of itself, and which brokers it cannot reach. Pure.
#pragma once
#include "admin/conditions.h"
#include "metadata/image.h"
#include "monitor/finding.h"
#include "monitor/history/event.h"

namespace mq::monitor {

// For a broker that is lost for good, in place of a decommission that would be refused.
inline constexpr std::string_view kReplaceLostBroker =
    "start an empty broker with its id, because the others cannot take its replicas; see: mq help recovery";

// The broker must be registered. `events` are its latest starts and stops.
Finding explainBrokerState(const metadata::Image& image, NodeId broker, bool hasAnswered,
                           const std::vector<Event>& events, WallMs now);
Finding conditionFinding(NodeId broker, admin::ConditionId id, const std::vector<admin::ConditionItem>& items);
// The leader's conditions that are about the topic, or that affect all of its partitions.
void addConditions(NodeId leader, const TopicScope& scope, admin::Conditions conditions, std::vector<Finding>& into);

// One broker's attempt to call another on its peer port.
struct PeerProbe {
  NodeId from, to;
  std::string failure;  // empty: it was answered
};
// A link is broken only if its target runs: it has answered another broker, or has made attempts of its own.
std::vector<Finding> judgeLinks(const std::vector<PeerProbe>& outcomes);

}  // namespace mq::monitor
