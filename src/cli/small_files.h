// Whole files of settings, and scratch directories. A failure ends the command with the path and the system's reason.
#pragma once
#include <string>
#include <string_view>

namespace mq::cli {

// At most 4 MiB; "-" is stdin. What cannot be read is a usage error.
std::string readSmallFile(const std::string& path);

// Afterwards the old or the new content is there, also after a crash; the new is readable by its owner alone. A
// symbolic link is followed.
void replacePrivateFile(const std::string& path, std::string_view content);

// $TMPDIR/NAME-random, for its owner alone; removed with all that is in it.
class TemporaryDirectory {
 public:
  explicit TemporaryDirectory(std::string_view name);
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace mq::cli
