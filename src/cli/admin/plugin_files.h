// What the verbs of `mq plugin` share: which directory and file they mean, and the plugins' settings.
#pragma once
#include "cli/command.h"
#include "plugin/loader.h"

namespace mq::cli {

std::vector<Flag> withPluginFlags(std::vector<Flag> own);  // --dir and --config
plugin::LoadOptions pluginOptions(const Arguments& arguments, std::string_view directoryFlag = "dir");
void addPluginSettings(const Arguments& arguments, plugin::Settings& settings);  // those of --set
// The file that a path, or the name of a plugin or of its decoder, means. Looking for a name may load the plugins of
// the directory.
std::string findPluginFile(const std::string& pathOrName, const plugin::LoadOptions& options);

Command pluginCheckCommand();
Command pluginNewCommand();

}  // namespace mq::cli
