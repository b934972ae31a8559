// Why a group lags, rebalances or is stuck. Its coordinator gathers the evidence and applies the rules.
#include "api/event_search.h"
#include "api/explain/rules.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/escape.h"
#include "monitor/groups/group_watch.h"
#include "monitor/rules/group_evidence.h"

namespace mq::api {
namespace {

constexpr std::string_view kExplainGroupRoute = "groups.explain";

Reply explainAtCoordinator(Call& call) {
  auto view = co_await call.service.groups().view(call.principal, call.text("group"));
  if (!view) co_return view.failure();
  monitor::GroupEvidence group;
  group.view = std::move(*view);
  group.curve = call.service.groups().curveOf(group.status().id);
  group.history = co_await findGroupHistory(call, group.status());

  std::vector<Finding> findings;
  explainRebalances(group, findings);
  explainLag(group, findings);
  Json result = Json::object();
  Json& items = result["findings"] = Json::array();
  for (const Finding& finding : findings) items.push_back(jsonOf(finding));
  std::vector<NodeId> unavailable = group.history.unavailableBrokers;
  std::ranges::copy(group.view.reading.unavailableBrokers, std::back_inserter(unavailable));
  result["unavailable_brokers"] = nodeList(unavailable);
  co_return std::move(result);
}

constexpr Route kExplainGroupRoutes[] = {
    {.name = kExplainGroupRoute, .place = Place::group, .handle = explainAtCoordinator}};

}  // namespace

Co<void> explainGroup(Call& call, std::string group, Explanation& into) {
  Json arguments = Json::object();
  arguments["group"] = group;
  const Result<Json> answer = co_await call.ask(kExplainGroupRoute, std::move(arguments));
  if (!answer) {
    const Failure& why = answer.failure();
    const bool isDown = isRetriable(why.error);
    into.findings.push_back(
        {.cause = "group-unavailable",
         .severity = isDown ? Severity::problem : Severity::warning,
         .summary = fmt::format("The coordinator of group {} did not show its state.", quoteShort(group)),
         .evidence = {why.message.empty() ? std::string(meaningOf(why.error)) : why.message},
         .next = "mq cluster health"});
    co_return;
  }
  for (const Json& finding : answer->at("findings")) into.findings.push_back(findingOf(finding));
  for (const Json& broker : answer->at("unavailable_brokers"))
    into.unavailableBrokers.emplace_back(broker.get<int32_t>());
}

std::span<const Route> explainGroupRoutes() { return kExplainGroupRoutes; }

}  // namespace mq::api
