#include "monitor/rules/brokers.h"

#include <ranges>
#include <set>

#include "balance/placement.h"
#include "base/wording.h"
#include "elections/elections.h"
#include "elections/outage.h"
#include "metadata/image.h"
#include "monitor/finding_json.h"
#include "monitor/history/reasons.h"

namespace mq::monitor {
namespace {

using elections::Outage;

constexpr size_t kConditionItemsShown = 5;

struct BrokerRoles {
  uint64_t replicas = 0, led = 0, offline = 0, outOfSync = 0;
  size_t replicationFactor = 0;  // the largest among its partitions
  std::string outOfSyncExample;
};

BrokerRoles rolesOfBroker(const metadata::Image& image, NodeId broker) {
  BrokerRoles roles;
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      if (std::ranges::count(partition.replicas, broker) == 0) continue;
      ++roles.replicas;
      roles.replicationFactor = std::max(roles.replicationFactor, partition.replicas.size() - partition.adding.size());
      roles.led += partition.leader == broker ? 1 : 0;
      roles.offline += partition.leader == kNoNode ? 1 : 0;
      if (std::ranges::count(partition.isr, broker) + std::ranges::count(partition.adding, broker) > 0) continue;
      if (roles.outOfSync++ == 0) roles.outOfSyncExample = name;
    }
  }
  return roles;
}

std::string adviceIfLost(const metadata::Image& image, NodeId broker, const BrokerRoles& roles) {
  const auto takers = std::ranges::count_if(std::views::values(image.brokers()), [&](const auto& other) {
    return other->mayHold() && !elections::isDrained(image, other->id) && !balance::isCordoned(image, *other);
  });
  if (std::cmp_less(takers, roles.replicationFactor)) return std::string(kReplaceLostBroker);
  return fmt::format("remove it: mq broker decommission {}", broker);
}

Finding stateFinding(const metadata::Broker& broker, const BrokerRoles& roles, bool hasAnswered) {
  const Outage outage = elections::outageOf(broker);
  const auto say = [&](std::string_view what) { return fmt::format("Broker {} {}.", broker.id, what); };
  if (outage == Outage::died)
    return {.cause = "broker-dead", .summary = say("is down: its process ended without a shutdown")};
  if (outage == Outage::silent || outage == Outage::fenced)
    return {.cause = "broker-unresponsive", .summary = say("is fenced: it has no session with the controller")};
  if (outage == Outage::stalled)
    return {.cause = "broker-unresponsive", .summary = say("is stalled: " + broker.whyStalled)};
  if (outage == Outage::stopped) return {.cause = "broker-stopped", .summary = say("was shut down")};
  if (outage == Outage::restarted)
    return {.cause = "broker-starting", .summary = say("has registered, and is still opening its logs")};
  if (!hasAnswered) {
    return {.cause = "broker-unknown",
            .summary = say("does not answer, and no controller has fenced it yet"),
            .next = "mq doctor"};
  }
  if (roles.outOfSync > 0) {
    return {.cause = "broker-out-of-sync",
            .summary = say("is online, but outside the ISR of " + counted(roles.outOfSync, "partition")),
            .next = fmt::format("mq topic describe {}", operandWords({roles.outOfSyncExample}))};
  }
  return {.cause = "broker-online",
          .summary = say("is online and in sync"),
          .next = fmt::format("mq broker describe {}", broker.id)};
}

}  // namespace

Finding conditionFinding(NodeId broker, admin::ConditionId id, const std::vector<admin::ConditionItem>& items) {
  const metrics::Condition condition = admin::conditionText(id, items);
  Finding finding{.cause = "broker-condition",
                  .severity = condition.isProblem ? Severity::problem : Severity::warning,
                  .summary = fmt::format("Broker {} reports {}: {}.", broker, condition.name, condition.summary),
                  .evidence = condition.items,
                  .next = std::string(admin::rowOf(id).next.empty() ? "mq help causes" : admin::rowOf(id).next)};
  if (admin::rowOf(id).isOfOfflineDisk) finding.next = fmt::format("mq disk list {}", broker);
  cutEvidence(finding.evidence, kConditionItemsShown);
  finding.evidence.push_back(fmt::format("{}{}", kAdviceLabel, admin::rowOf(id).advice));
  return finding;
}

void addConditions(NodeId leader, const TopicScope& scope, admin::Conditions conditions, std::vector<Finding>& into) {
  const auto isAboutOther = [&](const admin::ConditionItem& item) {
    return item.topic != scope.topic || (item.partition && scope.partition && item.partition != scope.partition);
  };
  for (auto& [id, items] : conditions) {
    if (admin::rowOf(id).isInMetadata || id == admin::ConditionId::stalled) continue;  // they have their own rules
    if (!admin::rowOf(id).affectsAllTopics) std::erase_if(items, isAboutOther);
    if (!items.empty()) into.push_back(conditionFinding(leader, id, items));
  }
}

std::vector<Finding> judgeLinks(const std::vector<PeerProbe>& outcomes) {
  std::set<NodeId> running;
  for (const PeerProbe& link : outcomes) {
    running.insert(link.from);
    if (link.failure.empty()) running.insert(link.to);
  }
  std::vector<Finding> findings;
  for (const PeerProbe& link : outcomes) {
    if (link.failure.empty() || !running.contains(link.to)) continue;
    Finding finding{.cause = "link-broken",
                    .summary = fmt::format("Broker {} cannot reach the peer port of broker {}, although both run.",
                                           link.from, link.to),
                    .evidence = {fmt::format("The last attempt of broker {} failed: {}", link.from, link.failure)},
                    .next = fmt::format("mq broker describe {}", link.to),
                    .subject = Subject::broker(link.from),
                    .involves = {Subject::broker(link.from), Subject::broker(link.to)}};
    for (const PeerProbe& other : outcomes) {
      const bool isReverse = other.from == link.to && other.to == link.from;
      if (other.failure.empty() && (isReverse || other.to == link.to))
        finding.evidence.push_back(fmt::format("Broker {} reaches broker {}.", other.from, other.to));
    }
    finding.evidence.push_back(
        fmt::format("Until that is repaired, broker {0} cannot copy what broker {1} leads.", link.from, link.to));
    findings.push_back(std::move(finding));
  }
  return findings;
}

Finding explainBrokerState(const metadata::Image& image, NodeId broker, bool hasAnswered,
                           const std::vector<Event>& events, WallMs now) {
  const metadata::Broker* registered = image.broker(broker);
  const BrokerRoles roles = rolesOfBroker(image, broker);
  Finding state = stateFinding(*registered, roles, hasAnswered);
  if (state.next.empty()) state.next = "mq cluster events --kind broker";
  state.evidence.push_back(
      fmt::format("By the metadata, it has {} and leads {}.", counted(roles.replicas, "replica"), roles.led));
  if (roles.offline > 0)
    state.evidence.push_back(counted(roles.offline, "of its partitions has", "of its partitions have") + " no leader.");
  if (events.empty() && !registered->whyFenced.empty())
    state.evidence.push_back(fmt::format("The controller fenced it: {}.", registered->whyFenced));
  for (const Event& event : events) state.evidence.push_back(datedSentenceOf(event, now));
  if (const Outage outage = elections::outageOf(*registered); outage == Outage::died || outage == Outage::silent)
    state.evidence.push_back(
        fmt::format("{}bring it back; if it is lost for good, {}", kAdviceLabel, adviceIfLost(image, broker, roles)));
  return state;
}

}  // namespace mq::monitor
