#include "monitor/rules/brokers.h"

#include <cmath>

#include "base/wording.h"
#include "controller/outage.h"
#include "metadata/reported_isr.h"
#include "monitor/history/reasons.h"

namespace mq::monitor {
namespace {

// An hour of samples predicts a week. Fewer predict less, because they may hold little more than a burst.
constexpr int64_t kForecastPerObserved = int64_t{7} * 24;
constexpr int64_t kYearMs = 365LL * 86'400'000;
constexpr size_t kConditionItemsShown = 5;

std::string bytesOfRate(double bytes) { return humanBytes(static_cast<uint64_t>(std::min(bytes, 1e18))); }

std::string growthLine(const TopicGrowth& growth) {
  std::string limit = "Retention does not limit it";
  if (!std::isinf(growth.bytesLeft))
    limit = fmt::format("Retention ends that after another {}", bytesOfRate(growth.bytesLeft));
  else if (growth.isCompacted)
    limit = "Compaction may free some of that";
  return fmt::format("The topic {} grows by {} per hour. {}.", growth.topic, bytesOfRate(growth.bytesPerSecond * 3600),
                     limit);
}

struct BrokerRoles {
  uint64_t replicas = 0, led = 0, offline = 0, outOfSync = 0;
  std::string outOfSyncExample;
};

BrokerRoles rolesOfBroker(const metadata::Image& image, NodeId broker) {
  BrokerRoles roles;
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      if (std::ranges::count(partition.replicas, broker) == 0) continue;
      ++roles.replicas;
      roles.led += partition.leader == broker ? 1 : 0;
      roles.offline += partition.leader == kNoNode ? 1 : 0;
      if (std::ranges::count(reportedIsr(partition), broker) + std::ranges::count(partition.adding, broker) > 0)
        continue;
      if (roles.outOfSync++ == 0) roles.outOfSyncExample = fmt::format("{}:{}", name, index);
    }
  }
  return roles;
}

Finding stateFinding(const metadata::Broker& broker, const BrokerRoles& roles, bool hasAnswered) {
  const std::string_view outage = controller::outageOf(broker);
  const auto say = [&](std::string_view what) { return fmt::format("Broker {} {}.", broker.id, what); };
  const std::string events = "mq cluster events --kind broker";
  if (outage == "died")
    return {.cause = "broker-dead", .summary = say("is down: its process ended without a shutdown"), .next = events};
  if (outage == "unresponsive") {
    return {.cause = "broker-unresponsive",
            .summary = say("is fenced: it hangs, its machine is down, or the network to it is cut"),
            .next = events};
  }
  if (outage == "stalled")
    return {.cause = "broker-unresponsive", .summary = say("is stalled: " + broker.whyStalled), .next = events};
  if (outage == "stopped") return {.cause = "broker-stopped", .summary = say("was shut down"), .next = events};
  if (outage == "restarted") {
    return {.cause = "broker-starting",
            .severity = Severity::warning,
            .summary = say("has registered, and is still opening its logs"),
            .next = events};
  }
  if (!hasAnswered) {
    return {.cause = "broker-unknown",
            .severity = Severity::warning,
            .summary = say("does not answer, and no controller has fenced it yet"),
            .next = "mq doctor"};
  }
  if (roles.outOfSync > 0) {
    return {.cause = "broker-out-of-sync",
            .severity = Severity::warning,
            .summary = say("is online, but outside the ISR of " + counted(roles.outOfSync, "partition")),
            .next = fmt::format("mq explain partition {}", operandWords({roles.outOfSyncExample}))};
  }
  return {.cause = "broker-online",
          .severity = Severity::info,
          .summary = say("is online and in sync"),
          .next = fmt::format("mq broker describe {}", broker.id)};
}

}  // namespace

Finding diskFinding(NodeId broker, const DiskForecast& forecast, Duration uptime) {
  const std::string disks = fmt::format("mq broker disks {}", broker);
  std::vector<std::string> evidence = {fmt::format("{} of {} are free. The broker refuses writes below {}.",
                                                   humanBytes(forecast.freeBytes), humanBytes(forecast.totalBytes),
                                                   humanBytes(forecast.floorBytes))};
  for (const TopicGrowth& growth : forecast.topics) evidence.push_back(growthLine(growth));
  if (!forecast.topics.empty()) {
    const auto observed = std::chrono::ceil<std::chrono::seconds>(std::min<Duration>(uptime, 1h));
    evidence.push_back(fmt::format("The rates are those of the last {}. Other users of the disk are not counted.",
                                   humanDuration(static_cast<uint64_t>(observed / 1ms))));
  }
  if (forecast.fullInMs == 0) {
    return {.cause = "disk-full",
            .summary = fmt::format("The disk of broker {} is full, so it refuses writes.", broker),
            .evidence = evidence,
            .next = disks};
  }
  if (forecast.fullInMs.value_or(kYearMs) >= kYearMs) {
    return {.cause = "disk-space",
            .severity = Severity::info,
            .summary = fmt::format(
                "The disk of broker {} does not fill up within a year at the present rates and retention.", broker),
            .evidence = evidence,
            .next = disks};
  }
  const std::string summary = fmt::format("The disk of broker {} is full in about {}.", broker,
                                          humanDuration(static_cast<uint64_t>(*forecast.fullInMs)));
  if (*forecast.fullInMs > kForecastPerObserved * (std::clamp<Duration>(uptime, 1min, 1h) / 1ms))
    return {.cause = "disk-space", .severity = Severity::info, .summary = summary, .evidence = evidence, .next = disks};
  return {.cause = "disk-filling",
          .severity = Severity::warning,
          .summary = summary,
          .evidence = evidence,
          .next = fmt::format("mq explain topic {}", operandWords({forecast.topics.front().topic}))};
}

Finding conditionFinding(NodeId broker, const metrics::Condition& condition) {
  Finding finding{.cause = "broker-condition",
                  .severity = condition.isProblem ? Severity::problem : Severity::warning,
                  .summary = fmt::format("Broker {} reports {}: {}.", broker, condition.name, condition.summary),
                  .evidence = condition.items,
                  .next = "mq doctor"};
  cutEvidence(finding.evidence, kConditionItemsShown);
  return finding;
}

Finding explainBrokerState(const metadata::Image& image, NodeId broker, bool hasAnswered,
                           const std::vector<Event>& events, WallMs now) {
  const metadata::Broker* registered = image.broker(broker);
  const BrokerRoles roles = rolesOfBroker(image, broker);
  Finding state = stateFinding(*registered, roles, hasAnswered);
  state.evidence.push_back(
      fmt::format("By the metadata, it has {} and leads {}.", counted(roles.replicas, "replica"), roles.led));
  if (roles.offline > 0)
    state.evidence.push_back(counted(roles.offline, "of its partitions has", "of its partitions have") + " no leader.");
  if (events.empty() && !registered->whyFenced.empty())
    state.evidence.push_back(fmt::format("The controller fenced it: {}.", registered->whyFenced));
  for (const Event& event : events) state.evidence.push_back(datedSentenceOf(event, now));
  return state;
}

}  // namespace mq::monitor
