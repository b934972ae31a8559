#include "runtime/uv/limits.h"

#include <sys/resource.h>
#include <sys/statvfs.h>
#include <uv.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string_view>
#include <vector>

namespace mq {
namespace {

bool listsController(const std::string& list, const std::string& controller) {
  return ("," + list + ",").contains("," + controller + ",");
}

// The directories of the process's cgroup and its visible ancestors, in every hierarchy that may have the controller.
std::vector<std::string> cgroupDirectories(const std::string& root, const std::string& controller) {
  std::optional<std::string> groupV1, groupV2;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string id, controllers, path;
       std::getline(groups, id, ':') && std::getline(groups, controllers, ':') && std::getline(groups, path);) {
    if (controllers.empty()) groupV2 = path;
    if (listsController(controllers, controller)) groupV1 = path;
  }
  std::vector<std::string> directories;
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream fields(line);  // proc(5): id, parent, device, root, mount point, ..., "-", type, source, options
    std::string skipped, mountedGroup, mountPoint, type, options;
    fields >> skipped >> skipped >> skipped >> mountedGroup >> mountPoint;
    while (fields >> skipped && skipped != "-") continue;
    fields >> type >> skipped >> options;
    const bool isV1 = type == "cgroup" && listsController(options, controller);
    const std::optional<std::string>& group = isV1 ? groupV1 : groupV2;
    if (!(isV1 || type == "cgroup2") || !group) continue;
    // A container may see its own group as the mount's root.
    if (mountedGroup == "/") mountedGroup.clear();
    std::string below = (*group + "/").starts_with(mountedGroup + "/") ? group->substr(mountedGroup.size()) : "";
    mountPoint.insert(0, root);
    for (; below.starts_with('/'); below.resize(below.rfind('/'))) directories.push_back(mountPoint + below);
    directories.push_back(mountPoint);
  }
  return directories;
}

// The leading numbers of a file. None for a missing file and for "max".
std::vector<int64_t> cgroupNumbers(const std::string& path) {
  std::ifstream file(path);
  std::vector<int64_t> numbers;
  for (int64_t number = 0; file >> number;) numbers.push_back(number);
  return numbers;
}

void lowerLimit(std::optional<uint64_t>& limit, int64_t value) {
  if (value > 0) limit = std::min(limit.value_or(UINT64_MAX), static_cast<uint64_t>(value));
}

}  // namespace

CgroupLimits cgroupLimits(const std::string& root) {
  CgroupLimits limits;
  for (const std::string& directory : cgroupDirectories(root, "cpu")) {
    std::vector<int64_t> quota;  // and its period
    for (const char* name : {"/cpu.max", "/cpu.cfs_quota_us", "/cpu.cfs_period_us"}) {
      for (int64_t number : cgroupNumbers(directory + name)) quota.push_back(number);
    }
    if (quota.size() >= 2 && quota[0] > 0 && quota[1] > 0) lowerLimit(limits.processors, (quota[0] - 1) / quota[1] + 1);
  }
  for (const std::string& directory : cgroupDirectories(root, "memory")) {
    for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      for (int64_t bytes : cgroupNumbers(directory + name)) lowerLimit(limits.memoryBytes, bytes);
    }
    // Under cgroups v1, a container cannot see the files of its parents.
    std::ifstream statistics(directory + "/memory.stat");
    int64_t bytes = 0;
    for (std::string name; statistics >> name >> bytes;)
      if (name == "hierarchical_memory_limit") lowerLimit(limits.memoryBytes, bytes);
  }
  return limits;
}

uint32_t usableProcessors() {
  const uint64_t allowed = uv_available_parallelism();  // follows the affinity mask
  return static_cast<uint32_t>(std::min(allowed, cgroupLimits().processors.value_or(allowed)));
}

uint64_t usableMemory() {
  const uint64_t machine = uv_get_total_memory();  // 0: unknown
  return std::min(machine == 0 ? UINT64_MAX : machine, cgroupLimits().memoryBytes.value_or(UINT64_MAX));
}

std::pair<uint64_t, uint64_t> inodeUse(const std::string& path) {
  struct statvfs status{};
  if (::statvfs(path.c_str(), &status) != 0 || status.f_favail > status.f_files || status.f_files > INT64_MAX)
    return {};
  return {status.f_files - status.f_favail, status.f_files};
}

uint64_t descriptorLimit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : UINT64_MAX;
}

uint64_t raiseDescriptorLimit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);  // if it is refused, the budgets follow the limit as it is
  }
  return descriptorLimit();
}

}  // namespace mq
