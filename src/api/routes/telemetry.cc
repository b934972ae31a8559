// Client telemetry: the subscriptions, and the metrics that clients have pushed.
#include "api/routes/telemetry.h"

#include <set>

#include "admin/settings.h"
#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/joined_page.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/escape.h"

namespace mq::api {
namespace {

// --- metrics

constexpr std::string_view kOwnReportsRoute = "telemetry.received";
constexpr size_t kInstancesShownMax = 10;

bool isReportOf(std::string_view client, const telemetry::Report& report) {
  client = client.substr(0, security::kIncidentNameBytesMax);
  return client == report.clientId || client == report.host || client == report.instance.toString() ||
         security::withoutUserPrefix(client) == security::withoutUserPrefix(report.principal);
}

Json reportJson(const telemetry::Report& report, NodeId broker, WallMs now) {
  Json values = Json::array();
  for (const auto& [name, reading] : report.readings.series)
    values.push_back({{"name", name.metric},
                      {"attributes", name.attributes},
                      {"kind", reading.isCounter ? "counter" : "gauge"},
                      {"value", reading.value}});
  return {{"instance", report.instance.toString()},
          {"client_id", report.clientId},
          {"principal", report.principal},
          {"host", report.host},
          {"software", report.software},
          {"broker", broker.value()},
          {"pushed_ms", report.pushed.value()},
          {"state", report.isFinal          ? "closed"
                    : report.isCurrent(now) ? "pushing"
                                            : "silent"},
          {"metrics", std::move(values)},
          {"omitted_metrics", report.readings.omitted}};
}

Reply listOwnReports(Call& call) {
  std::vector<telemetry::ReportRef> all = co_await gatherReports(call.service);
  auto print = [reports = std::move(all), client = call.text("client"), principal = call.principal.name,
                seesAll = isAllowedOnCluster(call, Operation::describe), broker = call.context.node(),
                now = call.context.shard().wallNow()]() mutable {
    std::erase_if(reports, [&](const telemetry::ReportRef& report) {
      return (!seesAll && report->principal != principal) || !isReportOf(client, *report);
    });
    std::ranges::stable_sort(reports, std::greater(), &telemetry::Report::pushed);
    Json result = {{"instances", Json::array()}, {"more", reports.size() > kInstancesShownMax}};
    reports.resize(std::min(reports.size(), kInstancesShownMax));
    for (const telemetry::ReportRef& report : reports) result["instances"].push_back(reportJson(*report, broker, now));
    return result;
  };
  co_return co_await call.context.shard().run(Pool::compute, std::move(print));
}

Reply showClientMetrics(Call& call) {
  std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnReportsRoute, call.arguments);
  Json result = {{"instances", Json::array()}, {"more", false}, {"unavailable_brokers", failedBrokers(replies)}};
  std::multimap<int64_t, Json*, std::greater<>> newestFirst;
  for (BrokerReply& reply : replies) {
    if (!reply.result) continue;
    if (reply.result->at("more").get<bool>()) result["more"] = true;
    for (Json& report : reply.result->at("instances"))
      newestFirst.emplace(report.at("pushed_ms").get<int64_t>(), &report);
  }
  std::set<std::string> seen;
  for (const auto& [pushedMs, report] : newestFirst) {
    if (!seen.insert(report->at("instance").get<std::string>() + report->at("principal").get<std::string>()).second)
      continue;
    if (seen.size() > kInstancesShownMax)
      result["more"] = true;
    else
      result["instances"].push_back(std::move(*report));
  }
  co_return std::move(result);
}

constexpr Field kPushedMetric[] = {
    field("name", text(), "The name of the metric."),
    field("attributes", text(), "What it is about, as partition=0,topic=orders. Empty for the whole client."),
    field("kind", oneOf("gauge|counter"), "A counter is a total, which may start again when the client reconnects."),
    field("value", number(), "The latest value."),
};
constexpr Field kClientInstance[] = {
    field("instance", text(), "The client instance id."),
    field("client_id", text(), "The first 255 bytes of the client id."),
    field("principal", text(), "The principal of its connection."),
    field("host", text(), "Its address."),
    field("software", text(), "The name and version of its library, if it tells them."),
    field("broker", integer(), "The broker that received the latest push."),
    field("pushed_ms", integer(), "The time of that push."),
    field("state", oneOf("pushing|silent|closed"),
          "A silent instance has not pushed for three intervals and a minute."),
    field("metrics", listOf(object("PushedMetric", kPushedMetric)), "Its gauges and sums."),
    field("omitted_metrics", integer(0), "The values of that push that exceeded the limits of mq-telemetry(7)."),
};
constexpr Field kClientMetricsArguments[] = {
    field("client", text(1, kNameBytesMax), "A client id, a client instance id, a user or an IP address.")};
constexpr Field kClientMetricsResult[] = {
    field("instances", listOf(object("ClientInstance", kClientInstance)), "The ten that pushed last, newest first."),
    field("more", boolean(), "Whether the brokers have further reports of this client."),
    kUnavailableResult,
};

// --- subscriptions

constexpr auto kSubscriptionType = metadata::ResourceType::clientMetrics;

Reply listSubscriptions(Call& call) {
  auto resources = admin::listConfigResources(call.context, call.principal, {kSubscriptionType});
  if (!resources) co_return resources.failure();
  Json result = Json::object();
  const auto nameOf = [](const metadata::ConfigResource& resource) { return std::string_view(resource.name); };
  *resources = inKeyOrder(std::move(*resources), nameOf);
  for (const metadata::ConfigResource& resource : pageByName(call, *resources, nameOf, result)) {
    Json item = {{"subscription", distinctUtf8(resource.name)}};
    const auto entries = config::describeSubscription(*call.context.image().configs(resource));
    for (const config::Entry& entry : entries) item["settings"][entry.name] = entry.value;
    result["items"].push_back(std::move(item));
  }
  co_return std::move(result);
}

// A subscription without settings does not exist, so this also deletes one.
Reply replaceSubscription(Call& call) {
  const metadata::ConfigsRef stored = call.context.image().configs({kSubscriptionType, call.text("subscription")});
  if (call.flag("is_new") && !stored->empty())
    co_return failure(Error::duplicateResource, "The subscription {} exists. Change it, or choose another name.",
                      quoteShort(call.text("subscription")));
  Json before = Json::object();
  for (const auto& [name, value] : *stored) before[name] = value;
  Json result = {{"dry_run", call.isDryRun()}};
  const security::Access toRead = security::onCluster(Operation::describeConfigs);
  if (auto same = checkValuesSeen(call, toRead, std::move(before), "The subscription has changed", result); !same)
    co_return same.failure();
  planner::AlterConfigsRequest request;
  request.replaceAll = true;
  request.validateOnly = call.isDryRun();
  auto& changed = request.resources.emplace_back();
  changed.resource = {kSubscriptionType, call.text("subscription")};
  if (call.has("settings"))
    for (const auto& [name, value] : call.at("settings").get_ref<const Json::object_t&>())
      changed.changes.push_back({.name = name, .value = config::withoutUnit(name, value.get<std::string>())});
  const auto response = co_await admin::alterConfigs(call.context, call.principal, std::move(request));
  if (const Result<void>& done = response.resources.at(0).result; !done) co_return done.failure();
  co_await whenBrokersCaughtUp(call);
  co_return std::move(result);
}

constexpr Field kSubscriptionName = field("subscription", text(1, kNameBytesMax), "The name of the subscription.");
constexpr Field kSubscriptionSettings =
    field("settings", mapOf(text(), 1, 3), "The settings metrics, interval.ms and match of mq-telemetry(7).");
constexpr Field kSubscriptionRow[] = {field("subscription", text(), "The name of the subscription."),
                                      kSubscriptionSettings};
constexpr Field kSubscriptionListArguments[] = {kLimitArgument, kAfterArgument};
constexpr Field kSubscriptionListResult[] = {
    field("items", listOf(object("Subscription", kSubscriptionRow)), "The subscriptions, by name."), kTotalResult,
    kNextResult};
constexpr Field kSubscribeArguments[] = {kSubscriptionName, kSubscriptionSettings,
                                         optional("is_new", boolean(), "Refuse if the subscription exists."),
                                         kSeenArgument, kDryRunArgument};
constexpr Field kUnsubscribeArguments[] = {kSubscriptionName, kSeenArgument, kDryRunArgument};
constexpr Field kSubscribeResult[] = {
    optional("before", mapOf(text()), "In a dry run: the present settings; none if it does not exist."), kSeenResult,
    kDryRunResult};

constexpr Route kTelemetryRoutes[] = {
    {.name = "telemetry.client",
     .path = "/telemetry/clients/{client}",
     .summary = "Show the latest metrics that the instances of a client have pushed.",
     .needs = "Describe on the cluster; without it, only the principal's own clients are shown",
     .arguments = kClientMetricsArguments,
     .result = kClientMetricsResult,
     .handle = showClientMetrics},
    {.name = kOwnReportsRoute, .handle = listOwnReports},
    {.name = "telemetry.subscriptions",
     .path = "/telemetry/subscriptions",
     .summary = "List the subscriptions to client metrics.",
     .needs = "DescribeConfigs on the cluster",
     .arguments = kSubscriptionListArguments,
     .result = kSubscriptionListResult,
     .handle = listSubscriptions},
    {.name = "telemetry.subscribe",
     .method = Method::put,
     .path = "/telemetry/subscriptions/{subscription}",
     .summary = "Create a subscription to client metrics, or replace all its settings.",
     .needs = "AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alterConfigs>,
     .arguments = kSubscribeArguments,
     .result = kSubscribeResult,
     .handle = replaceSubscription},
    {.name = "telemetry.unsubscribe",
     .method = Method::remove,
     .path = "/telemetry/subscriptions/{subscription}",
     .summary = "Delete a subscription to client metrics, if it exists.",
     .needs = "AlterConfigs on the cluster",
     .arguments = kUnsubscribeArguments,
     .result = kSubscribeResult,
     .handle = replaceSubscription},
};

}  // namespace

Co<std::vector<telemetry::ReportRef>> gatherReports(Service& service) {
  Shard& shard = service.context().shard();
  std::vector<telemetry::ReportRef> reports;
  for (uint32_t index = 0; index < service.options().clientMetrics.size(); ++index) {
    auto list = [state = service.options().clientMetrics[index], now = shard.wallNow()] {
      return state->reports.list(now);
    };
    std::vector<telemetry::ReportRef> part = co_await shard.call(index, list);
    std::ranges::move(part, std::back_inserter(reports));
  }
  co_return reports;
}

std::span<const Route> telemetryRoutes() { return kTelemetryRoutes; }

}  // namespace mq::api
