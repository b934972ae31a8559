#include "cli/admin/other_disks.h"

#include <map>
#include <set>

#include <fmt/ranges.h>

#include "cli/output.h"
#include "storage/disks/table.h"
#include "storage/identity_file.h"

namespace mq::cli {

// The other disks are only named: they may hang, and the paths of a backup's list lead to the live ones.
void warnOfOtherDisks(FileSystem& files, std::span<const std::string> paths, bool evenWithoutReplicas) {
  std::set<Uuid> given;
  std::map<std::string, storage::DiskTable> homes;
  for (const std::string& path : paths) {
    try {
      given.insert(storage::IdentityFile(files, path).read().directoryId);
      auto table = storage::DiskTable::decode(files.readFile(fmt::format("{}/{}", path, storage::kDisksFile), 1_GiB));
      if (table) homes.emplace(path, std::move(*table));
    } catch (const kj::Exception&) {
      continue;  // not the data.dir of a node with several disks
    }
  }
  for (const auto& [home, table] : homes) {
    std::set<std::string> others;
    for (const auto& [id, disk] : table.disks())
      if (!given.contains(id) && (evenWithoutReplicas || table.countOn(id) > 0)) others.insert(disk.path);
    if (others.empty()) continue;
    complain(fmt::format("warning: the node of {} has other disks; run this command on each of them: {}", home,
                         fmt::join(others, " ")));
  }
}

}  // namespace mq::cli
