// `mq plugin list` and `mq plugin info`: the plugins of a cluster's brokers, or of this machine.
#include <algorithm>

#include "cli/admin/plugin_files.h"
#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "plugin/directory.h"
#include "plugin/names.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_cluster_response.h"

namespace mq::cli {
namespace {

using LoadedPlugin = wire::DescribeClusterResponse::Plugin;

struct ClusterPlugins {
  std::vector<std::pair<int32_t, LoadedPlugin>> plugins;  // with the broker's id
  int exitCode = exitDone;
};

ClusterPlugins pluginsOfCluster(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  ClusterPlugins found;
  std::map<int32_t, std::vector<LoadedPlugin>> byBroker;
  client.forEach(client.brokers().brokers, [&](const auto& broker) {
    try {
      auto answer = client.call(wire::DescribeClusterRequest{.includePlugins = true}, broker.nodeId);
      failOnError(client.where(), answer.errorCode, answer.errorMessage);
      byBroker[broker.nodeId] = std::move(answer.plugins);
    } catch (const CommandError& error) {
      printNote("the plugins of broker {} are missing: {}", broker.nodeId, error.message);
      found.exitCode = error.exitCode;
    }
  });
  for (auto& [broker, plugins] : byBroker)
    for (LoadedPlugin& loaded : plugins) found.plugins.emplace_back(broker, std::move(loaded));
  return found;
}

std::string pluginState(const LoadedPlugin& loaded) {
  return std::string(plugin::stateName(loaded.hungCalls > 0, loaded.isFailing));
}

void noteChangedFile(int32_t broker, const LoadedPlugin& loaded) {
  if (loaded.fileState == "changed")
    printNote("{} has changed since broker {} loaded it; a restart loads the new file", loaded.path, broker);
  if (loaded.fileState == "deleted")
    printNote("{} was deleted after broker {} loaded it; the plugin runs until a restart", loaded.path, broker);
}

std::string providesCell(const std::vector<std::string>& words) { return fmt::format("{}", fmt::join(words, ",")); }

bool isLocalPluginCommand(const Arguments& arguments) {
  return arguments.has("local") || arguments.has("dir") || arguments.has("config");
}

int listLocalPlugins(const Arguments& arguments) {
  const plugin::LoadOptions options = pluginOptions(arguments);
  const Result<plugin::PluginDirectory> directory = plugin::findPluginDirectory(options.directory);
  if (!directory) fail(exitFailed, "{}", directory.failure().message);
  Table table({"NAME", "VERSION", "PROVIDES", "PATH"});
  int exitCode = exitDone;
  for (const std::string& path : directory->files) {
    const Result<void> safe = plugin::checkPermissions(path);
    const Result<plugin::PluginInfo> inspected = safe ? plugin::inspectPlugin(path, options.timeout) : safe.failure();
    if (inspected) {
      table.row({inspected->name, inspected->version, providesCell(plugin::providedBy(*inspected)), path});
    } else {
      complain(inspected.failure().message);
      exitCode = exitFailed;
    }
  }
  printTable(table, arguments);
  if (directory->files.empty()) printNote("there are no plugins in {}", directory->path);
  if (const std::string note = plugin::noteOnLocalPlugins(options.directory); !note.empty()) complain(note);
  return exitCode;
}

int runPluginList(const Arguments& arguments) {
  if (isLocalPluginCommand(arguments)) return listLocalPlugins(arguments);
  const ClusterPlugins found = pluginsOfCluster(arguments);
  Table table({"BROKER", "NAME", "VERSION", "PROVIDES", "STATE", "CALLS", "FAILURES"},
              {true, false, false, false, false, true, true});
  for (const auto& [broker, loaded] : found.plugins) {
    table.row({std::to_string(broker), loaded.name, loaded.version, providesCell(loaded.provides), pluginState(loaded),
               std::to_string(loaded.calls), std::to_string(loaded.failures)});
  }
  printTable(table, arguments);
  for (const auto& [broker, loaded] : found.plugins) noteChangedFile(broker, loaded);
  if (found.plugins.empty() && found.exitCode == exitDone) complain("no broker reports a plugin");
  return found.exitCode;
}

int showClusterPlugin(const Arguments& arguments, const std::string& name) {
  const ClusterPlugins found = pluginsOfCluster(arguments);
  Output out;
  size_t shown = 0;
  for (const auto& [broker, loaded] : found.plugins) {
    if (loaded.name != name) continue;
    noteChangedFile(broker, loaded);
    if (arguments.has("json")) {
      out.write(jsonLine({{"broker", broker},
                          {"name", loaded.name},
                          {"version", loaded.version},
                          {"description", loaded.description},
                          {"path", loaded.path},
                          {"file_state", loaded.fileState.empty() ? "unknown" : loaded.fileState},
                          {"provides", loaded.provides},
                          {"state", pluginState(loaded)},
                          {"calls", loaded.calls},
                          {"failures", loaded.failures},
                          {"hung_calls", loaded.hungCalls},
                          {"last_error", nullIfEmpty(loaded.lastError)}}));
    } else {
      if (shown > 0) out.write("\n");
      out.line("broker       {}", broker);
      out.line("plugin       {} {}: {}", loaded.name, loaded.version, loaded.description);
      out.line("path         {}", loaded.path);
      out.line("provides     {}", fmt::join(loaded.provides, ", "));
      out.line("state        {} ({}, {} failed, {} hung)", pluginState(loaded), counted(loaded.calls, "call"),
               loaded.failures, loaded.hungCalls);
      if (!loaded.lastError.empty()) out.line("last error   {}", loaded.lastError);
    }
    ++shown;
  }
  out.flush();
  if (shown == 0 && found.exitCode == exitDone) fail(exitNotFound, "no broker has a plugin {}", quoteShort(name));
  return found.exitCode;
}

int showLocalPlugin(const Arguments& arguments, const std::string& wanted) {
  const plugin::LoadOptions options = pluginOptions(arguments);
  const Result<plugin::PluginInfo> inspected = plugin::inspectPlugin(findPluginFile(wanted, options), options.timeout);
  if (!inspected) fail(exitFailed, "{}", inspected.failure().message);
  const plugin::PluginInfo& info = *inspected;

  Output out;
  if (arguments.has("json")) {
    OutputJson settings = OutputJson::array();
    for (const auto& setting : info.settings) settings.push_back({{"name", setting.name}, {"help", setting.help}});
    out.write(jsonLine({{"name", info.name},
                        {"version", info.version},
                        {"description", info.description},
                        {"path", info.path},
                        {"abi", plugin::pluginAbi()},
                        {"provides", plugin::providedBy(info)},
                        {"settings", settings}}));
  } else {
    out.line("plugin       {} {}: {}", info.name, info.version, info.description);
    out.line("path         {}", info.path);
    out.line("ABI          {}", plugin::pluginAbi());
    out.line("provides     {}", fmt::join(plugin::providedBy(info), ", "));
    if (!info.settings.empty()) out.line("settings     in [plugins.{}] of mq.toml", info.name);
    size_t width = 0;
    for (const plugin::SettingInfo& setting : info.settings) width = std::max(width, setting.name.size());
    for (const plugin::SettingInfo& setting : info.settings) out.line("  {:{}}  {}", setting.name, width, setting.help);
  }
  out.flush();
  return exitDone;
}

int runPluginInfo(const Arguments& arguments) {
  const std::string& wanted = arguments.positionals()[0];
  const bool isLocal = isLocalPluginCommand(arguments) || !plugin::isValidPluginName(wanted);
  if (arguments.has("cluster")) {
    if (isLocal) fail(exitUsage, "--cluster takes a plugin's name, and no --local, --dir or --config");
    return showClusterPlugin(arguments, wanted);
  }
  try {
    return showLocalPlugin(arguments, wanted);
  } catch (const CommandError& missing) {
    if (isLocal || missing.exitCode != exitNotFound) throw;
    try {
      return showClusterPlugin(arguments, wanted);
    } catch (const CommandError&) {
      throw missing;
    }
  }
}

}  // namespace

std::vector<Command> pluginCommands() {
  constexpr Flag kLocal = {.name = "local",
                           .help = "read the plugin directory of this machine instead of asking a cluster"};
  return {
      {.path = "plugin", .summary = "List, check and create plugins"},
      {.path = "plugin list",
       .summary = "List the plugins of each broker, or of this machine",
       .details =
           "STATE is failing while the latest call of some operation has failed, and hung while a call is past its "
           "deadline. A note on stderr names each file that has changed since its broker loaded it. With --local, a "
           "file that would stop a node's start is reported, and the exit code is 1.",
       .flags = withBrokerFlags(withPluginFlags(withTableFlags({kLocal}))),
       .examples = {{"mq plugin list", "show what each broker has loaded"},
                    {"mq plugin list --local", "show what a node on this machine would load"}},
       .run = runPluginList,
       .aliases = "ls"},
      {.path = "plugin info",
       .summary = "Describe a plugin and its settings",
       .details = "The command loads the plugin's file on this machine, which runs the plugin's constructors. With "
                  "--cluster, or if this machine has no plugin of that name, it shows the plugin's state and last "
                  "error on each broker.",
       .positionals = {{.name = "PLUGIN", .help = "the name of a plugin, or the path of a .so file"}},
       .flags = withBrokerFlags(withPluginFlags({{.name = "local", .help = "look only on this machine"},
                                                 {.name = "cluster", .help = "ask only the brokers"},
                                                 kJson})),
       .examples = {{"mq plugin info retention-consumed", "show what the plugin provides and which settings it has"}},
       .run = runPluginInfo},
      pluginCheckCommand(),
      pluginNewCommand(),
  };
}

}  // namespace mq::cli
