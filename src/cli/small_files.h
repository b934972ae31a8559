// Whole files of settings, and scratch directories. A failure ends the command with the path and the system's reason.
#pragma once
#include <string>
#include <string_view>

#include "base/text_file.h"

namespace mq::cli {

inline constexpr size_t kSmallFileBytesMax = 4 << 20;

// The bytes as they are; "-" is stdin. A file that is unreadable or too large is a usage error.
std::string readSmallFile(const std::string& path);

// Every text file that a command parses is read here. Returns UTF-8 with LF line ends and without a byte order mark
// (base/text_file.h). Reading stops as soon as the file or one of its lines exceeds its limit.
std::string readTextFile(const std::string& path, size_t bytesMax = kSmallFileBytesMax, size_t lineBytesMax = SIZE_MAX,
                         InvalidUtf8 invalid = InvalidUtf8::refuse);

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
