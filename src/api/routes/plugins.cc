// The plugins that each broker has loaded.
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/routes/tables.h"
#include "plugin/file_state.h"
#include "plugin/names.h"

namespace mq::api {
namespace {

constexpr std::string_view kOwnPluginsRoute = "plugins.of-broker";

// Leaves the access check to its caller.
Reply answerPlugins(Call& call) {
  Json result = Json::object();
  Json& rows = result["plugins"] = Json::array();
  for (const plugin::PluginInfo& info : call.context.plugins().describe()) {
    Json& row = rows.emplace_back(Json::object());
    row["broker"] = call.context.node().value();
    row["name"] = info.name;
    row["version"] = info.version;
    row["description"] = info.description;
    row["path"] = info.path;
    row["file_state"] =
        co_await call.context.shard().run(Pool::plugin, [path = info.path] { return plugin::stateOfFile(path); });
    row["provides"] = plugin::providedBy(info);
    row["state"] = plugin::stateName(info.stats.hung > 0, info.stats.failing);
    row["calls"] = info.stats.calls;
    row["failures"] = info.stats.failures;
    row["hung_calls"] = info.stats.hung;
    row["last_error"] = nullIfEmpty(info.stats.lastError);
  }
  co_return std::move(result);
}

std::string pluginKey(const Json& row) {
  return numberKey(row.at("broker").get<int64_t>()) + row.at("name").get<std::string>();
}

Reply getPlugins(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnPluginsRoute, nullptr);
  std::vector<Json> rows;
  for (const BrokerReply& reply : replies) {
    if (!reply.result) continue;
    for (const Json& row : reply.result->at("plugins"))
      if (isListed(call, row.at("name").get_ref<const std::string&>())) rows.push_back(row);
  }
  std::ranges::sort(rows, {}, pluginKey);
  Json result = Json::object();
  for (const Json& row : pageOf(call, rows, pluginKey, result)) result["items"].push_back(row);
  result["unavailable_brokers"] = failedBrokers(replies);
  co_return std::move(result);
}

constexpr Field kPluginRow[] = {
    kBrokerArgument,
    field("name", text(), "The name of the plugin."),
    field("version", text(), "Its version."),
    field("description", text(), "What it does."),
    field("path", text(), "Its file on the broker."),
    optional("file_state", oneOf("unchanged|changed|deleted|unknown"),
             "What has happened to that file since the broker started. A change takes effect at a restart."),
    field("provides", listOf(text()), "Its extension points, such as segment-store:s3."),
    field("state", oneOf("ok|failing|hung"), "Whether a recent call has failed, or a call is past its deadline."),
    field("calls", integer(0), "The calls since the broker started."),
    field("failures", integer(0), "Those that failed."),
    field("hung_calls", integer(0), "The calls that are past their deadline and have not returned."),
    field("last_error", text().orNull(), "The message of the latest failure."),
};
constexpr Field kPluginListArguments[] = {kContainsArgument, kLimitArgument, kAfterArgument};
constexpr Field kPluginListResult[] = {
    field("items", listOf(object("Plugin", kPluginRow)), "The plugins, by broker and name."), kTotalResult, kNextResult,
    kUnavailableResult};

constexpr Route kPluginRoutes[] = {
    {.name = "plugins.list",
     .path = "/plugins",
     .summary = "List the plugins of each broker with their state.",
     .needs = "Describe on the cluster",
     .arguments = kPluginListArguments,
     .result = kPluginListResult,
     .handle = getPlugins},
    {.name = kOwnPluginsRoute, .handle = answerPlugins},
};

}  // namespace

std::span<const Route> pluginRoutes() { return kPluginRoutes; }

}  // namespace mq::api
