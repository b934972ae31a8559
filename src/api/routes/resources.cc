// The resource tables of all brokers.
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/explain/finding.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "monitor/resources/resource_watch.h"

namespace mq::api {
namespace {

constexpr std::string_view kOwnResourcesRoute = "resources.own";
constexpr Duration kOwnResourcesTimeout = 4s;

Json resourceJson(NodeId broker, const monitor::ResourceUse& use) {
  Json holders = Json::array();
  for (const monitor::Holder& holder : use.holders)
    holders.push_back({{"holder", holder.label}, {"amount", holder.amount}});
  const monitor::ResourceRow& row = monitor::rowOf(use.resource);
  Json json = {{"broker", broker.value()},
               {"resource", row.name},
               {"unit", row.isBytes ? "bytes" : "count"},
               {"used", use.used},
               {"limit", orNull(use.limit)},
               {"growth_per_second", use.growth ? Json(use.growth->perSecond) : Json()},
               {"left_ms", orNull(use.fullInMs)},
               {"severity", monitor::kSeverityNames.at(static_cast<size_t>(monitor::severityOf(use)))},
               {"holders", std::move(holders)}};
  if (!use.path.empty()) json["path"] = use.path;
  return json;
}

// Leaves the access check to its caller.
Reply ownResources(Call& call) {
  monitor::ResourceWatch& watch = call.service.resources();
  const std::vector<Finding> findings = co_await watch.findings();
  if (watch.isStale())
    co_return failure(Error::requestTimedOut, "Broker {} cannot measure its resources.", call.context.node());
  Json items = Json::array();
  for (const monitor::ResourceUse& use : watch.table()) items.push_back(resourceJson(call.context.node(), use));
  co_return Json{{"items", std::move(items)}, {"findings", monitor::jsonOf(findings)}};
}

Reply listResources(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnResourcesRoute, {}, kOwnResourcesTimeout);
  std::vector<NodeId> unavailable;
  const std::vector<Json> items = joinedRows<Json>(replies, "items", unavailable);
  co_return Json{{"items", items}, {"unavailable_brokers", nodeList(unavailable)}};
}

constexpr Field kHolderFields[] = {
    field("holder", text(), "A topic, partition, group, client or address, in words. A * stands for numbers."),
    field("amount", integer(0), "How much it holds."),
};
constexpr Field kResourceFields[] = {
    field("broker", integer(), "The node id."),
    field("resource", text(), "Its name, such as disk or connections. mq-causes(7) lists all."),
    optional("path", text(), "Of several disks, the one that runs out first. The figures are of that disk."),
    field("unit", oneOf("bytes|count"), "The unit of its figures."),
    field("used", integer(0), "How much is in use."),
    field("limit", integer(0).orNull(), "The limit that applies, if there is one."),
    field("growth_per_second", number().orNull(), "The growth, if it is steady."),
    field("left_ms", integer(0).orNull(), "The time until the limit, if the samples support a forecast."),
    field("severity", oneOf("problem|warning|info"), "The severity of its finding."),
    field("holders", listOf(object("ResourceHolder", kHolderFields)),
          "What uses the most of it, the likely cause first."),
};
constexpr Field kResourcesResult[] = {
    field("items", listOf(object("Resource", kResourceFields)), "One for each broker and resource."),
    kUnavailableResult};

constexpr Route kResourceRoutes[] = {
    {.name = "monitoring.resources",
     .path = "/cluster/resources",
     .summary = "Show all that is limited or can grow in each broker, with its trend and what uses the most of it.",
     .needs = "Describe on the cluster",
     .result = kResourcesResult,
     .handle = listResources},
    {.name = kOwnResourcesRoute, .handle = ownResources},
};

}  // namespace

std::span<const Route> resourceRoutes() { return kResourceRoutes; }

}  // namespace mq::api
