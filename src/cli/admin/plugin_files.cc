#include "cli/admin/plugin_files.h"

#include <filesystem>

#include "base/saturating.h"
#include "cli/client/admin.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "config/broker_settings.h"
#include "plugin/directory.h"

namespace mq::cli {

std::vector<Flag> withPluginFlags(std::vector<Flag> own) {
  own.push_back(
      {.name = "dir", .value = "DIR", .help = "the plugin directory (default: the one that 'mq serve' uses)"});
  own.push_back({.name = "config", .value = "FILE", .help = "take plugin.dir and [plugins.NAME] from this mq.toml"});
  return own;
}

plugin::LoadOptions pluginOptions(const Arguments& arguments, std::string_view directoryFlag) {
  config::StartInput input;
  if (const auto path = arguments.text("config")) {
    input.tomlPath = *path;
    input.toml = readSmallFile(*path);
  }
  if (const char* directory = std::getenv("MQ_CFG_PLUGIN_DIR"))
    input.environment.emplace_back("MQ_CFG_PLUGIN_DIR", directory);
  if (const auto directory = arguments.text(directoryFlag))
    input.flags.push_back({"plugin.dir", absolutePath(*directory), fmt::format("--{}", directoryFlag)});
  const auto loaded = config::BrokerConfig::load(input);
  if (!loaded) fail(exitUsage, "{}", loaded.error().front().toString());
  return {.directory = loaded->settings().pluginDir,
          .settings = loaded->pluginTables(),
          .timeout = durationOfMs(loaded->settings().pluginCallTimeoutMs)};
}

void addPluginSettings(const Arguments& arguments, plugin::Settings& settings) {
  for (const std::string& setting : arguments.all("set")) {
    auto [key, value] = keyValue(setting, "set");
    settings[key] = std::move(value);
  }
}

std::string findPluginFile(const std::string& pathOrName, const plugin::LoadOptions& options) {
  if (pathOrName.contains('/') || pathOrName.contains('.')) {
    std::error_code ignored;
    if (!std::filesystem::exists(pathOrName, ignored))
      fail(exitNotFound, "there is no file {}", quoteShort(pathOrName, 500));
    return absolutePath(pathOrName);
  }
  const Result<plugin::PluginDirectory> directory = plugin::findPluginDirectory(options.directory);
  if (!directory) fail(exitFailed, "{}", directory.failure().message);
  for (const std::string& path : directory->files) {
    if (std::filesystem::path(path).stem() != pathOrName) continue;
    if (const Result<void> safe = plugin::checkPermissions(path); !safe) fail(exitFailed, "{}", safe.failure().message);
    return path;
  }
  for (const std::string& path : directory->files) {
    if (!plugin::checkPermissions(path)) continue;
    const Result<plugin::PluginInfo> inspected = plugin::inspectPlugin(path, options.timeout);
    if (inspected && (inspected->name == pathOrName || inspected->recordDecoder == pathOrName)) return path;
  }
  fail(exitNotFound, "there is no plugin {} in {}; see: mq help plugin list", quoteShort(pathOrName), directory->path);
}

}  // namespace mq::cli
