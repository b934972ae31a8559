#include "cli/small_files.h"

#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <filesystem>

#include <kj/common.h>

#include "cli/command.h"

namespace mq::cli {

std::string readSmallFile(const std::string& path) {
  std::FILE* file = path == "-" ? stdin : std::fopen(path.c_str(), "re");
  if (!file) fail(exitUsage, "cannot read {}: {}", path, strerror(errno));
  KJ_DEFER(if (file != stdin) std::fclose(file));
  std::string text;
  char piece[16384];
  while (size_t got = std::fread(piece, 1, sizeof piece, file)) {
    text.append(piece, got);
    if (text.size() > (4 << 20)) fail(exitUsage, "{}: more than 4 MiB is no configuration", path);
  }
  if (std::ferror(file)) fail(exitUsage, "cannot read {}: {}", path, strerror(errno));
  return text;
}

void replacePrivateFile(const std::string& path, std::string_view content) {
  std::error_code unresolved;
  std::string target = std::filesystem::canonical(path, unresolved);
  if (unresolved) target = path;
  std::string scratch = target + ".XXXXXX";
  int descriptor = mkstemp(scratch.data());
  std::FILE* file = descriptor < 0 ? nullptr : fdopen(descriptor, "w");
  if (!file) fail(exitFailed, "cannot write {}: {}", path, strerror(errno));
  KJ_DEFER(std::fclose(file));
  if (std::fwrite(content.data(), 1, content.size(), file) == content.size() && std::fflush(file) == 0 &&
      ::fsync(descriptor) == 0 && ::rename(scratch.c_str(), target.c_str()) == 0)
    return;
  int error = errno;
  ::unlink(scratch.c_str());
  fail(exitFailed, "cannot write {}: {}", path, strerror(error));
}

TemporaryDirectory::TemporaryDirectory(std::string_view name) {
  const char* base = std::getenv("TMPDIR");
  path_ = fmt::format("{}/{}-XXXXXX", base && *base ? base : "/tmp", name);
  if (!mkdtemp(path_.data())) fail(exitFailed, "cannot make a temporary directory {}: {}", path_, strerror(errno));
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;  // a leftover in the system's temporary directory harms nobody
  std::filesystem::remove_all(path_, ignored);
}

}  // namespace mq::cli
