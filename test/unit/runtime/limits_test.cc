#include "runtime/uv/limits.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "../test_directory.h"

namespace mq {
namespace {

CgroupLimits limitsOfTree(const std::map<std::string, std::string>& files) {
  TestDirectory root;
  for (const auto& [name, text] : files) {
    const std::filesystem::path path = root.path() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
  return cgroupLimits(root.path());
}

TEST_CASE("cgroup v2: the lowest limits of the group and its ancestors hold, and a CPU quota is rounded up") {
  const CgroupLimits limits = limitsOfTree({{"/proc/self/cgroup", "0::/pod/mq\n"},
                                            {"/proc/self/mountinfo", "30 2 0:26 / /cg rw shared:4 - cgroup2 none rw\n"},
                                            {"/cg/pod/mq/cpu.max", "max 100000\n"},
                                            {"/cg/pod/cpu.max", "250000 100000\n"},
                                            {"/cg/pod/mq/memory.max", "1000\n"},
                                            {"/cg/pod/memory.max", "2000\n"},
                                            {"/cg/memory.max", "max\n"}});
  CHECK(limits.processors.value_or(0) == 3);
  CHECK(limits.memoryBytes.value_or(0) == 1000);
}

TEST_CASE("cgroup v1: a container sees its own group at the root of each mount") {
  const CgroupLimits limits =
      limitsOfTree({{"/proc/self/cgroup", "5:cpuset:/\n4:cpu,cpuacct:/box/1\n3:memory:/box/1\n"},
                    {"/proc/self/mountinfo",
                     "30 2 0:26 /box/1 /cg/cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
                     "31 2 0:27 /box/1 /cg/memory ro - cgroup cgroup rw,memory\n"},
                    {"/cg/cpu/cpu.cfs_quota_us", "50000\n"},
                    {"/cg/cpu/cpu.cfs_period_us", "100000\n"},
                    {"/cg/memory/memory.limit_in_bytes", "4096\n"}});
  CHECK(limits.processors.value_or(0) == 1);
  CHECK(limits.memoryBytes.value_or(0) == 4096);
}

TEST_CASE("cgroup: under v1 the limit of a hidden parent counts") {
  const CgroupLimits limits =
      limitsOfTree({{"/proc/self/cgroup", "4:memory:/box/1\n"},
                    {"/proc/self/mountinfo", "31 2 0:27 /box/1 /cg/memory ro - cgroup cgroup rw,memory\n"},
                    {"/cg/memory/memory.limit_in_bytes", "9223372036854771712\n"},
                    {"/cg/memory/memory.stat", "cache 7\nhierarchical_memory_limit 8192\ntotal_cache 7\n"}});
  CHECK(limits.memoryBytes.value_or(0) == 8192);
}

TEST_CASE("cgroup: without its files there is no limit") {
  const CgroupLimits limits = limitsOfTree({});
  CHECK_FALSE(limits.processors.has_value());
  CHECK_FALSE(limits.memoryBytes.has_value());
}

}  // namespace
}  // namespace mq
