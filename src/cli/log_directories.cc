#include "cli/log_directories.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/escape.h"
#include "cli/commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

bool hasEntry(const std::string& directory, std::string_view name) {
  return ::access(fmt::format("{}/{}", directory, name).c_str(), F_OK) == 0;
}

}  // namespace

std::vector<config::Given> resolveLogDirectories(const config::BrokerConfig& config) {
  const config::BrokerSettings& settings = config.settings();
  std::vector<config::Given> given;
  // A server.properties with one entry sets data.dir, also after the node's other disks were drained and removed.
  const bool hasOneDiskLeft = settings.logDirs.items.empty() && !settings.metadataLogDir.empty() &&
                              hasEntry(settings.metadataLogDir, "disks") && !hasEntry(settings.dataDir, "metadata");
  if (hasOneDiskLeft)
    return {{"log.dirs", absolutePath(settings.dataDir), "log.dirs"},
            {"data.dir", settings.metadataLogDir, "metadata.log.dir"}};
  if (settings.logDirs.items.empty()) return given;
  std::vector<std::string> paths;
  for (const std::string& entry : settings.logDirs.items) {
    const std::string path = absolutePath(entry);
    if (path.contains(',')) fail(exitUsage, "log.dirs: {} has a comma; choose another path", quoteShort(path, 500));
    if (std::ranges::count(paths, path) > 0) fail(exitUsage, "log.dirs names {} twice", quoteShort(path, 500));
    paths.push_back(path);
  }
  if (paths != settings.logDirs.items)
    given.push_back({"log.dirs", fmt::format("{}", fmt::join(paths, ",")), "log.dirs"});
  if (!config.isSet("data.dir")) {
    auto hasMetadata = [](const std::string& path) { return hasEntry(path, "metadata"); };
    // Other disks are not touched without need, because they may hang.
    const auto home = hasMetadata(settings.dataDir) ? paths.end() : std::ranges::find_if(paths, hasMetadata);
    if (home != paths.end()) given.push_back({"data.dir", *home, "log.dirs"});
  }
  paths.push_back(absolutePath(settings.dataDir));
  for (const std::string& outer : paths) {
    if (outer.contains('\n')) fail(exitUsage, "{} has a line break; choose another path", quoteShort(outer, 500));
    const auto inner =
        std::ranges::find_if(paths, [&](const std::string& path) { return path.starts_with(outer + "/"); });
    if (inner == paths.end()) continue;
    fail(exitUsage, "log.dirs and data.dir: {} is inside {}; give each a directory of its own", quoteShort(*inner, 500),
         quoteShort(outer, 500));
  }
  return given;
}

}  // namespace mq::cli
