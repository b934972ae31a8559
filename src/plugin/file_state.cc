#include "plugin/file_state.h"

#include <cerrno>
#include <chrono>
#include <map>
#include <mutex>
#include <tuple>

namespace mq::plugin {
namespace {

// A library stays loaded until the process ends, so this table belongs to the process too.
std::mutex loadedFilesMutex;
std::map<std::string, struct stat> loadedFiles;
std::timed_mutex inspectionMutex;  // a file system that hangs must hold only one thread

auto versionOfFile(const struct stat& file) {
  return std::tuple(file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec);
}

}  // namespace

void noteLoadedFile(const std::string& path, const struct stat& file) {
  const std::scoped_lock lock(loadedFilesMutex);
  loadedFiles.emplace(path, file);
}

std::string stateOfFile(const std::string& path) {
  std::unique_lock lock(loadedFilesMutex);
  if (!loadedFiles.contains(path)) return "unknown";
  const auto loaded = versionOfFile(loadedFiles.at(path));
  lock.unlock();
  const std::unique_lock inspecting(inspectionMutex, std::chrono::milliseconds(200));
  if (!inspecting) return "unknown";
  struct stat now = {};
  if (::stat(path.c_str(), &now) != 0) return errno == ENOENT ? "deleted" : "unknown";
  return versionOfFile(now) == loaded ? "unchanged" : "changed";
}

}  // namespace mq::plugin
