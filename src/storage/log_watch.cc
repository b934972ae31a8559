#include "storage/log_watch.h"

#include <algorithm>

#include "runtime/shortage.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr size_t kPathsPerLook = 200;  // of all logs, and as many of the written ones

// A path that must exist. Empty if the log has no files yet, or may be removing them itself.
std::string requiredPath(LogParts& log) {
  if (log.unusable() || !log.locks.admits(LogOp::append) || !log.durability.isListed()) return "";
  const bool hasRecords = !log.segments.empty() && log.segments.active().segment->size() > 0;
  return hasRecords ? log.segments.active().segment->path() : log.directory;
}

bool isInPlace(FileSystem& files, const std::string& path, uint64_t bytesMin) try {
  return files.exists(path) && (bytesMin == 0 || files.open(path, OpenMode::read)->size() >= bytesMin);
} catch (const kj::Exception& reason) {
  return isShortage(reason);
}

// An offline log cannot release its journal entries, and they would block every later checkpoint.
Co<void> takeOffline(LogParts& log, std::string missing) {
  log.journal.stopAdding();
  co_await log.journal.releaseAll();
  if (log.unusable()) co_return;
  const std::string reason = fmt::format("{} has disappeared or was replaced while the node was running", missing);
  log.home->shard.log().error("log-damaged", "{} is offline: {}", log.name, reason);
  log.goOffline(reason);
}

}  // namespace

LogWatch::LogWatch(ShardLogs& logs) : logs_(logs), tasks_(logs.shard.log(), "log-watch-failed") {}

int LogWatch::check(const std::map<TopicPartition, LogParts*>& written) {
  if (tasks_.isEmpty()) tasks_.add(lookFor(nextPaths(written)));
  const auto before = std::exchange(waits_, {});
  int longest = 0;
  for (const auto& [name, log] : written) {
    Wait wait{log->durability.durableEnd()};
    const bool awaitsTurn = log->appender.isCold() && !log->locks.has(LogOp::sync);  // that is no call to the disk
    const bool awaitsSync = wait.durableEnd < log->appender.end() && log->durability.hasUnsynced() && !awaitsTurn;
    if (log->unusable() || !awaitsSync) continue;
    const auto earlier = before.find(name);
    if (earlier != before.end() && earlier->second.durableEnd == wait.durableEnd)
      wait.checks = earlier->second.checks + 1;
    longest = std::max(longest, wait.checks);
    waits_.emplace_hint(waits_.end(), name, wait);
  }
  return longest;
}

LogWatch::Paths LogWatch::nextPaths(const std::map<TopicPartition, LogParts*>& written) {
  Paths paths = missing_;
  auto addNext = [&](const auto& logs, TopicPartition& last, auto pathOf) {
    auto at = logs.upper_bound(last);
    for (size_t left = std::min(logs.size(), kPathsPerLook); left > 0; --left, ++at) {
      if (at == logs.end()) at = logs.begin();
      last = at->first;
      if (std::string path = pathOf(*at->second); !path.empty()) paths[last] = std::move(path);
    }
  };
  addNext(logs_.logs, lastOfAll_, [](Log& log) { return requiredPath(log.parts()); });
  addNext(written, lastWritten_, requiredPath);
  return paths;
}

// A path must be missing twice, because the log may have been truncated or replaced during one look.
Co<void> LogWatch::lookFor(Paths paths) {
  if (paths.empty()) co_return;
  if (!missing_.empty()) co_await logs_.checkDisk();
  // A file that was replaced by a copy does not grow with its log.
  std::map<TopicPartition, uint64_t> sizes;
  for (const auto& [name, path] : paths) {
    const auto found = logs_.logs.find(name);
    if (found == logs_.logs.end()) continue;
    LogParts& log = found->second->parts();
    if (!(log.isTouched || missing_.contains(name)) || path == log.directory || path != requiredPath(log)) continue;
    const Segment& active = *log.segments.active().segment;
    sizes[name] = active.tail() != nullptr ? active.tail()->fileBytes() : active.size();
  }
  auto findMissing = [&files = logs_.shard.files(), sizes = std::move(sizes), paths = std::move(paths)]() mutable {
    std::erase_if(paths, [&](const auto& entry) { return isInPlace(files, entry.second, sizes[entry.first]); });
    return std::move(paths);
  };
  const Paths missing = co_await logs_.shard.run(Pool::read, std::move(findMissing));
  const Paths before = std::exchange(missing_, {});
  for (const auto& [name, path] : missing) {
    const auto found = logs_.logs.find(name);
    if (found == logs_.logs.end() || requiredPath(found->second->parts()) != path) continue;
    LogParts& log = found->second->parts();
    if (before.contains(name))
      log.tasks.add(takeOffline(log, path));
    else
      missing_.emplace(name, path);
  }
}

}  // namespace mq::storage
