// Explains a broker: why it is down, what it reports of itself, why its produce is slow, and what it runs out of.

#include "admin/context.h"
#include "api/event_search.h"
#include "api/explain/client_activity.h"
#include "api/explain/rules.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "monitor/history/event_store.h"
#include "monitor/history/reasons.h"
#include "monitor/history/sampler.h"
#include "monitor/resources/resource_watch.h"
#include "monitor/rules/brokers.h"
#include "monitor/rules/cluster.h"
#include "monitor/rules/slow_produce.h"

namespace mq::api {
namespace {

constexpr std::string_view kOwnFindingsRoute = "explain.own-broker";
constexpr std::string_view kStorageFaultRoute = "explain.storage-fault";
constexpr Duration kOwnFindingsTimeout = 5s;  // a shard that hangs becomes a condition after three seconds
constexpr size_t kBrokerEventsShown = 6;

// What only the broker itself knows. Leaves the access check to its caller.
Reply ownBrokerFindings(Call& call) {
  Co<std::vector<Finding>> measuring = call.service.resources().findings();
  std::vector<Finding> findings = co_await explainOwnProduce(call.context, call.service.sampler(), std::nullopt);
  const std::vector<Finding> ofResources = co_await measuring;
  findings.insert(findings.end(), ofResources.begin(), ofResources.end());
  const bool isDiskFull = std::ranges::count(findings, "disk-full", &Finding::cause) > 0;
  const admin::Conditions conditions = co_await call.service.options().conditions();
  for (const auto& [id, items] : conditions) {
    const bool isAboutOthers = admin::rowOf(id).isClusterWide && admin::rowOf(id).isInMetadata;
    const bool isExplained = id == admin::ConditionId::writesRefused && isDiskFull;
    if (!isAboutOthers && !isExplained) findings.push_back(monitor::conditionFinding(call.context.node(), id, items));
  }
  co_return encoded(LeaderReport{std::move(findings)});
}

Reply ownStorageFault(Call& call) {
  const admin::Conditions conditions = co_await call.service.options().conditions();
  Json result = Json::object();
  for (const auto& [id, items] : conditions)
    if (!admin::rowOf(id).storageFault.empty()) result["fault"] = admin::rowOf(id).storageFault;
  co_return std::move(result);
}

constexpr Route kBrokerRuleRoutes[] = {{.name = kOwnFindingsRoute, .handle = ownBrokerFindings},
                                       {.name = kStorageFaultRoute, .handle = ownStorageFault}};

}  // namespace

Co<void> explainBroker(Call& call, NodeId broker, Explanation& into) {
  const metadata::ImageRef image = call.context.feed().image();
  const metadata::Broker* registered = image->broker(broker);
  if (registered == nullptr) co_return;
  Co<FoundEvents> searching =
      findEvents(call, {.kinds = monitor::kindsIn("broker-started|broker-ready|broker-stopping|broker-fenced"),
                        .subject = fmt::format("broker:{}", broker),
                        .limit = kBrokerEventsShown});
  Co<std::vector<Finding>> askingLeaders = askLeadersAbout(call, broker);
  bool hasAnswered = false;
  if (registered->mayHold() || broker == call.context.node()) {
    const auto own = decoded<LeaderReport>(co_await call.askBroker(broker, kOwnFindingsRoute, {}, kOwnFindingsTimeout));
    hasAnswered = own.has_value();
    if (own)
      into.add(own->findings);
    else
      into.unavailableBrokers.push_back(broker);
  }
  const FoundEvents history = co_await searching;

  into.findings.insert(into.findings.begin(),
                       explainBrokerState(*image, broker, hasAnswered, history.events, call.context.shard().wallNow()));
  const WallMs now = call.context.shard().wallNow();
  monitor::EventQuery starts = monitor::startsQuery(now);
  starts.subject = fmt::format("broker:{}", broker);
  into.add(explainCrashes(call.service.events().find(starts), now));
  into.add(co_await askingLeaders);
}

Co<void> explainResourcesHeld(Call& call, Subject holder, Explanation& into) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers("resources.own", {}, kOwnFindingsTimeout);
  for (const auto& [broker, answer] : replies) {
    auto findings = decoded<std::vector<Finding>>(answer, "findings");
    if (!findings && isInService(call.context, broker)) into.unavailableBrokers.push_back(broker);
    if (!findings) continue;
    std::erase_if(*findings, [&](const Finding& finding) { return finding.culprit != holder; });
    for (Finding& finding : *findings) finding.next = fmt::format("mq broker describe {}", broker);
    into.add(std::move(*findings));
  }
}

Co<monitor::StorageFaults> findStorageFaults(Call& call, std::set<NodeId> brokers) {
  std::map<NodeId, kj::Promise<Result<Json>>> pending;
  for (const NodeId broker : brokers)
    if (isInService(call.context, broker)) pending.emplace(broker, call.askBroker(broker, kStorageFaultRoute, {}));
  std::map<NodeId, std::string> faults;
  for (auto& asked : pending) {
    const auto answer = decoded<std::map<std::string, std::string>>(co_await asked.second);
    if (answer && answer->contains("fault")) faults[asked.first] = answer->at("fault");
  }
  co_return faults;
}

std::span<const Route> brokerRuleRoutes() { return kBrokerRuleRoutes; }

}  // namespace mq::api
