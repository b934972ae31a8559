// Explains a broker: why it is down, what it reports of itself, why its produce is slow, and when its disk is full.
#include <cmath>

#include "admin/context.h"
#include "api/event_search.h"
#include "api/explain/rules.h"
#include "api/routes/tables.h"
#include "base/wording.h"
#include "controller/outage.h"
#include "metadata/reported_isr.h"
#include "monitor/history/disk_forecast.h"
#include "monitor/history/reasons.h"
#include "monitor/history/sampler.h"
#include "monitor/rules/slow_produce.h"

namespace mq::api {
namespace {

constexpr std::string_view kOwnFindingsRoute = "explain.own-broker";
constexpr Duration kOwnFindingsTimeout = 5s;  // a shard that hangs becomes a condition after three seconds
constexpr int64_t kDiskWarningMs = 7LL * 86'400'000;
constexpr size_t kBrokerEventsShown = 6;
constexpr size_t kConditionItemsShown = 5;

std::string bytesOfRate(double bytes) { return humanBytes(static_cast<uint64_t>(std::min(bytes, 1e18))); }

std::string growthLine(const monitor::TopicGrowth& growth) {
  std::string limit = "Retention does not limit it";
  if (!std::isinf(growth.bytesLeft))
    limit = fmt::format("Retention ends that after another {}", bytesOfRate(growth.bytesLeft));
  else if (growth.isCompacted)
    limit = "Compaction may free some of that";
  return fmt::format("The topic {} grows by {} per hour. {}.", growth.topic, bytesOfRate(growth.bytesPerSecond * 3600),
                     limit);
}

Finding diskFinding(Service& service, const monitor::DiskForecast& forecast) {
  const NodeId broker = service.context().node();
  const std::string disks = fmt::format("mq broker disks {}", broker);
  std::vector<std::string> evidence = {fmt::format("{} of {} are free. The broker refuses writes below {}.",
                                                   humanBytes(forecast.freeBytes), humanBytes(forecast.totalBytes),
                                                   humanBytes(forecast.floorBytes))};
  for (const monitor::TopicGrowth& growth : forecast.topics) evidence.push_back(growthLine(growth));
  if (!forecast.topics.empty()) {
    const auto observed = std::chrono::ceil<std::chrono::seconds>(std::min<Duration>(service.sampler().uptime(), 1h));
    evidence.push_back(fmt::format("The rates are those of the last {}. Other users of the disk are not counted.",
                                   humanDuration(static_cast<uint64_t>(observed / 1ms))));
  }
  if (forecast.fullInMs == 0) {
    return {.cause = "disk-full",
            .summary = fmt::format("The disk of broker {} is full, so it refuses writes.", broker),
            .evidence = evidence,
            .next = disks};
  }
  if (!forecast.fullInMs) {
    return {
        .cause = "disk-space",
        .severity = Severity::info,
        .summary = fmt::format("The disk of broker {} does not fill up at the present rates and retention.", broker),
        .evidence = evidence,
        .next = disks};
  }
  const std::string summary = fmt::format("The disk of broker {} is full in about {}.", broker,
                                          humanDuration(static_cast<uint64_t>(*forecast.fullInMs)));
  if (*forecast.fullInMs > kDiskWarningMs)
    return {.cause = "disk-space", .severity = Severity::info, .summary = summary, .evidence = evidence, .next = disks};
  return {.cause = "disk-filling",
          .severity = Severity::warning,
          .summary = summary,
          .evidence = evidence,
          .next = fmt::format("mq explain topic {}", shellWord(forecast.topics.front().topic))};
}

Finding conditionFinding(NodeId broker, const metrics::Condition& condition) {
  Finding finding{.cause = "broker-condition",
                  .severity = condition.isProblem ? Severity::problem : Severity::warning,
                  .summary = fmt::format("Broker {} reports {}: {}.", broker, condition.name, condition.summary),
                  .evidence = condition.items,
                  .next = "mq doctor"};
  if (condition.items.size() > kConditionItemsShown) {
    finding.evidence.resize(kConditionItemsShown);
    finding.evidence.push_back(fmt::format("There are {} more.", condition.items.size() - kConditionItemsShown));
  }
  return finding;
}

// What only the broker itself knows. Leaves the access check to its caller.
Reply ownBrokerFindings(Call& call) {
  std::vector<Finding> findings = co_await explainOwnProduce(call.context, call.service.sampler(), std::nullopt);
  const monitor::DiskForecast forecast = co_await forecastDisk(call.context, call.service.sampler());
  findings.push_back(diskFinding(call.service, forecast));
  const std::vector<metrics::Condition> conditions = co_await call.context.conditions();
  for (const metrics::Condition& condition : conditions) {
    const bool isAboutOthers = condition.name == "broker-fenced" || condition.name == "partitions-offline";
    const bool isExplained = condition.name == "writes-refused" && forecast.fullInMs == 0;
    if (!isAboutOthers && !isExplained) findings.push_back(conditionFinding(call.context.node(), condition));
  }
  Json listed = Json::array();
  for (const Finding& finding : findings) listed.push_back(jsonOf(finding));
  co_return Json{{"findings", std::move(listed)}};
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

Finding stateFinding(const metadata::Broker& broker, const BrokerRoles& roles) {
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
  if (roles.outOfSync > 0) {
    return {.cause = "broker-out-of-sync",
            .severity = Severity::warning,
            .summary = say("is online, but outside the ISR of " + counted(roles.outOfSync, "partition")),
            .next = fmt::format("mq explain partition {}", shellWord(roles.outOfSyncExample))};
  }
  return {.cause = "broker-online",
          .severity = Severity::info,
          .summary = say("is online and in sync"),
          .next = fmt::format("mq broker describe {}", broker.id)};
}

constexpr Route kBrokerRuleRoutes[] = {{.name = kOwnFindingsRoute, .handle = ownBrokerFindings}};

}  // namespace

Co<void> explainBroker(Call& call, NodeId broker, Explanation& into) {
  const metadata::ImageRef image = call.context.feed().image();
  const metadata::Broker* registered = image->broker(broker);
  if (registered == nullptr) co_return;
  Co<FoundEvents> searching =
      findEvents(call, {.kinds = monitor::kindsIn("broker-started|broker-ready|broker-stopping|broker-fenced"),
                        .subject = fmt::format("broker:{}", broker),
                        .limit = kBrokerEventsShown});
  if (registered->mayHold() || broker == call.context.node()) {
    const Result<Json> own = co_await call.askBroker(broker, kOwnFindingsRoute, {}, kOwnFindingsTimeout);
    if (own)
      for (const Json& finding : own->at("findings")) into.findings.push_back(findingOf(finding));
    else
      into.unavailableBrokers.push_back(broker);
  }
  const FoundEvents history = co_await searching;

  const BrokerRoles roles = rolesOfBroker(*image, broker);
  Finding state = stateFinding(*registered, roles);
  state.evidence.push_back(fmt::format("It has {} and leads {}.", counted(roles.replicas, "replica"), roles.led));
  if (roles.offline > 0) state.evidence.push_back(fmt::format("{} of its partitions have no leader.", roles.offline));
  if (history.events.empty() && !registered->whyFenced.empty())
    state.evidence.push_back(fmt::format("The controller fenced it: {}.", registered->whyFenced));
  for (const Event& event : history.events)
    state.evidence.push_back(datedSentenceOf(event, call.context.shard().wallNow()));
  into.findings.insert(into.findings.begin(), std::move(state));
}

std::span<const Route> brokerRuleRoutes() { return kBrokerRuleRoutes; }

}  // namespace mq::api
