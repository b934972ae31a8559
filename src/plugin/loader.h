// Finds, checks, loads and opens the plugins of a process. It blocks, so it runs before the loops start.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/error.h"
#include "plugin/plugin_set.h"

namespace mq::plugin {

enum class Severity { debug, info, warning, error };

using Settings = std::map<std::string, std::string>;
using LogFunction = std::function<void(Severity, std::string_view plugin, std::string_view message)>;

struct LoadOptions {
  std::string directory;                     // plugin.dir; if empty, the default directory of this executable
  std::map<std::string, Settings> settings;  // the [plugins.NAME] tables, by NAME
  Duration timeout = 10s;                    // for loading and for opening each plugin
  LogFunction log;                           // any thread calls it, until PluginSet::stop(); may be null
};

// A failure's message is one line that names the file, the problem and the remedy.
Result<std::shared_ptr<PluginSet>> loadPlugins(const LoadOptions& options);
// One file, wherever it is and whoever may write it. For `mq plugin check`; `options.directory` is not used.
Result<std::shared_ptr<PluginSet>> loadPluginFile(const std::string& path, const LoadOptions& options);
// Loads the file as above, but does not open the plugin.
Result<PluginInfo> inspectPlugin(const std::string& path, Duration timeout);

uint32_t pluginAbi();  // the only one that this mq loads

}  // namespace mq::plugin
