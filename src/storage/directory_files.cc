#include "storage/directory_files.h"

#include <fmt/format.h>

namespace mq::storage {

void removeTree(FileSystem& files, const std::string& path) {
  for (const DirectoryEntry& entry : files.list(path)) {
    const std::string inside = path + "/" + entry.name;
    entry.isDirectory ? removeTree(files, inside) : files.remove(inside);
  }
  files.removeDirectory(path);
}

std::string moveToQuarantine(FileSystem& files, const std::string& directory, std::string_view name) {
  constexpr size_t kStemMax = 240;  // leaves room for the number in a file name of 255 bytes
  const std::string from = fmt::format("{}/{}", directory, name);
  if (!files.exists(from)) return {};
  const std::string aside = fmt::format("{}/{}", directory, kQuarantineDirectory);
  files.makeDirectory(aside);
  std::string target = fmt::format("{}/{}", aside, name);
  for (int n = 1; files.exists(target); ++n) target = fmt::format("{}/{}.{}", aside, name.substr(0, kStemMax), n);
  files.rename(from, target);
  return target;
}

}  // namespace mq::storage
