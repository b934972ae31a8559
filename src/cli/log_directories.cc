#include "cli/log_directories.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/escape.h"
#include "base/text_file.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "config/text.h"
#include "storage/disks.h"

namespace mq::cli {
namespace {

bool hasEntry(const std::string& directory, std::string_view name) {
  return ::access(fmt::format("{}/{}", directory, name).c_str(), F_OK) == 0;
}

std::vector<config::Given> resolveDisks(const config::BrokerConfig& config) {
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

}  // namespace

bool hasMetadata(const std::string& directory) { return hasEntry(directory, "metadata"); }

std::vector<config::Given> resolveLogDirectories(const config::BrokerConfig& config,
                                                 std::vector<std::string>& notices) {
  std::vector<config::Given> given = resolveDisks(config);
  const config::BrokerSettings& settings = config.settings();
  std::vector<std::string> disks, cordoned;
  for (const std::string& entry : settings.logDirs.items) disks.push_back(absolutePath(entry));
  if (disks.empty()) disks.push_back(absolutePath(settings.dataDir));
  for (const std::string& entry : settings.cordonedLogDirs.items) {
    cordoned.push_back(entry == "*" ? entry : absolutePath(entry));
    if (const Result<void> known = storage::checkCordon(cordoned.back(), disks); !known)
      notices.push_back(known.failure().message + "; correct or remove the entry");
  }
  if (cordoned != settings.cordonedLogDirs.items)
    given.push_back({"cordoned.log.dirs", fmt::format("{}", fmt::join(cordoned, ",")), "cordoned.log.dirs"});
  return given;
}

void addDevDirectories(std::vector<config::Given>& flags, const std::string& temporary) {
  const auto itemsOf = [&](std::string_view name) {
    std::vector<std::string> items;
    for (const config::Given& flag : flags)
      if (trimBlanks(flag.name) == name) items = config::listItems(flag.value);
    return items;
  };
  std::vector<std::string> homes = itemsOf("metadata.log.dir");
  std::ranges::move(itemsOf("log.dirs"), std::back_inserter(homes));
  if (homes.empty()) homes.push_back(temporary);
  const auto used = std::ranges::find_if(homes, hasMetadata);
  flags.insert(flags.begin(), {{"data.dir", used != homes.end() ? *used : homes.front(), "--dev"},
                               {"log.dirs", "", "--dev"},
                               {"metadata.log.dir", "", "--dev"}});
}

}  // namespace mq::cli
