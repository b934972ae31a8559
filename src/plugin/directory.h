// Finds the plugin directory, and checks that only trusted users can change what mq loads from it.
//
// Trusted are root, the user who runs mq, and whoever can replace the mq executable anyway.
#pragma once
#include <string>
#include <vector>

#include "base/error.h"

namespace mq::plugin {

struct PluginDirectory {
  std::string path;                // absolute; a default directory need not exist
  std::vector<std::string> files;  // the absolute paths of its *.so files, sorted
};

// `configured` is plugin.dir. If it is empty: plugins/ beside the executable, or else ../lib/mq/plugins from there.
Result<PluginDirectory> findPluginDirectory(const std::string& configured);

// Each names the .so files that a node with this plugin.dir does not load, and the remedy. Empty if there are none.
std::string noteOnLocalPlugins(const std::string& configured);    // those of ./plugins
std::string noteOnShippedPlugins(const std::string& configured);  // those of the default directory

// Fails if an untrusted user may write the file or directory, or may replace it. Symbolic links are followed.
Result<void> checkPermissions(const std::string& path);

}  // namespace mq::plugin
