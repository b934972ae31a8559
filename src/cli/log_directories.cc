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

// Kafka's log.dirs with one entry is translated into data.dir.
bool isDataDirFromLogDirs(const config::BrokerConfig& config, const KafkaKeys& keys) {
  const std::string source = config.synonyms(*config::find(config::brokerTable(), "data.dir")).front().where;
  const auto isSource = [&](const char* key) { return keys.contains(key) && keys.at(key).name == source; };
  return isSource("log.dirs") || isSource("log.dir");
}

// Without a list of log directories. Existing metadata stays where it is.
std::vector<config::Given> resolveMetadataDirectory(const config::BrokerConfig& config, const KafkaKeys& keys) {
  const config::BrokerSettings& settings = config.settings();
  if (settings.metadataLogDir.empty()) return {};
  const std::string named = absolutePath(settings.metadataLogDir), data = absolutePath(settings.dataDir);
  const config::Given home{"data.dir", settings.metadataLogDir, "metadata.log.dir"};
  const bool isUnreadable = ::access(data.c_str(), F_OK) == 0 && ::access(data.c_str(), X_OK) != 0;
  if (hasMetadata(data) || isUnreadable) return {};
  if (!config.isSet("data.dir")) return {home};
  const bool overlaps = (named + "/").starts_with(data + "/") || data.starts_with(named + "/");
  if (overlaps && hasMetadata(named) && isDataDirFromLogDirs(config, keys))
    fail(exitUsage, "log.dirs overlaps {}, which has this node's data; choose another directory",
         quoteShort(named, 500));
  if (overlaps) return {};
  if (!hasEntry(named, "disks") && !isDataDirFromLogDirs(config, keys)) return {};
  return {{"log.dirs", data, "log.dirs"}, home};
}

void nameUnusedDirectories(const config::BrokerConfig& config, const KafkaKeys& keys,
                           const std::vector<config::Given>& resolved, std::vector<std::string>& notices) {
  const config::BrokerSettings& settings = config.settings();
  const auto moved = std::ranges::find(resolved, "data.dir", &config::Given::name);
  const std::string home = absolutePath(moved != resolved.end() ? moved->value : settings.dataDir);
  const std::string byDefault = config::BrokerSettings().dataDir;
  if (!hasMetadata(home) && hasMetadata(byDefault) && (!config.isSet("data.dir") || isDataDirFromLogDirs(config, keys)))
    notices.push_back(
        fmt::format("the data in {} is not used: log.dirs makes this node start empty in {}. To go on with that data, "
                    "remove log.dirs",
                    quoteShort(absolutePath(byDefault), 500), quoteShort(home, 500)));
  if (settings.metadataLogDir.empty() || absolutePath(settings.metadataLogDir) == home) return;
  notices.push_back(fmt::format("metadata.log.dir is not used, because {} {}; set it to that directory",
                                hasMetadata(home) ? "the node already has its metadata in" : "data.dir is",
                                quoteShort(home, 500)));
}

std::vector<config::Given> resolveDisks(const config::BrokerConfig& config) {
  const config::BrokerSettings& settings = config.settings();
  std::vector<config::Given> given;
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

std::vector<config::Given> resolveLogDirectories(const config::BrokerConfig& config, const KafkaKeys& keys,
                                                 std::vector<std::string>& notices) {
  const config::BrokerSettings& settings = config.settings();
  std::vector<config::Given> given =
      settings.logDirs.items.empty() ? resolveMetadataDirectory(config, keys) : resolveDisks(config);
  nameUnusedDirectories(config, keys, given, notices);
  std::vector<std::string> disks, cordoned;
  for (const std::string& entry : settings.logDirs.items) disks.push_back(absolutePath(entry));
  if (disks.empty()) disks.push_back(absolutePath(given.empty() ? settings.dataDir : given.front().value));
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
