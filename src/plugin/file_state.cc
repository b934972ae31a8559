#include "plugin/file_state.h"

#include <cerrno>
#include <chrono>
#include <future>
#include <map>
#include <mutex>
#include <thread>
#include <tuple>

namespace mq::plugin {
namespace {

struct LoadedFile {
  struct stat atLoad = {};
  std::shared_future<std::string> inspection = {};  // the latest
  std::chrono::steady_clock::time_point deadline = {};
};

// A library stays loaded until the process ends, so this table belongs to the process too.
std::mutex loadedFilesMutex;
std::map<std::string, LoadedFile> loadedFiles;

auto versionOfFile(const struct stat& file) {
  return std::tuple(file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec);
}

// On a mount that hangs, stat() never returns. A detached thread holds up neither a request nor the node's stop.
void beginInspection(const std::string& path, LoadedFile& file) {
  std::packaged_task<std::string()> task([path, loaded = versionOfFile(file.atLoad)]() -> std::string {
    struct stat now = {};
    if (::stat(path.c_str(), &now) != 0) return errno == ENOENT ? "deleted" : "unknown";
    return versionOfFile(now) == loaded ? "unchanged" : "changed";
  });
  file.inspection = task.get_future();
  file.deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  std::thread(std::move(task)).detach();
}

}  // namespace

void noteLoadedFile(const std::string& path, const struct stat& file) {
  const std::scoped_lock lock(loadedFilesMutex);
  loadedFiles.emplace(path, LoadedFile{.atLoad = file});
}

std::string stateOfFile(const std::string& path) try {
  std::unique_lock lock(loadedFilesMutex);
  if (!loadedFiles.contains(path)) return "unknown";
  LoadedFile& shared = loadedFiles.at(path);
  if (!shared.inspection.valid() || shared.inspection.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
    beginInspection(path, shared);
  const LoadedFile file = shared;
  lock.unlock();
  return file.inspection.wait_until(file.deadline) == std::future_status::ready ? file.inspection.get() : "unknown";
} catch (const std::system_error&) {
  return "unknown";  // the system refuses another thread
}

}  // namespace mq::plugin
