#include "cli/small_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <filesystem>

#include <kj/common.h>

#include "base/escape.h"
#include "base/units.h"
#include "cli/command.h"

namespace mq::cli {
namespace {
std::string_view fileNameOf(const std::string& path) { return path == "-" ? "stdin" : std::string_view(path); }

std::string readWithinLimits(const std::string& path, size_t bytesMax, size_t lineBytesMax) {
  const std::string_view name = fileNameOf(path);
  const int descriptor = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) fail(exitUsage, "cannot read {}: {}", name, strerror(errno));
  KJ_DEFER(::close(descriptor));
  std::string text;
  size_t lineStart = 0, lineNumber = 1;
  char piece[16384];
  while (const ssize_t got = ::read(descriptor, piece, sizeof piece)) {
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) fail(exitUsage, "cannot read {}: {}", name, strerror(errno));
    size_t at = text.size();
    text.append(piece, static_cast<size_t>(got));
    for (; at < text.size(); ++at) {
      if (text[at] == '\n') {
        lineStart = at + 1;
        ++lineNumber;
      } else if (at - lineStart >= lineBytesMax) {
        fail(exitUsage, "{}: line {} is longer than {} bytes; it starts with {}", name, lineNumber, lineBytesMax,
             quoteShort(std::string_view(text).substr(lineStart, 40)));
      }
    }
    if (text.size() > bytesMax)
      fail(exitUsage, "{} is larger than the limit of {}", name, formatByteSize(static_cast<int64_t>(bytesMax)));
  }
  return text;
}
}  // namespace

std::string readSmallFile(const std::string& path) { return readWithinLimits(path, kSmallFileBytesMax, SIZE_MAX); }

std::string readTextFile(const std::string& path, size_t bytesMax, size_t lineBytesMax, InvalidUtf8 invalid) {
  auto text = decodeTextFile(readWithinLimits(path, bytesMax, lineBytesMax), invalid);
  if (!text) fail(exitUsage, "{} {}", fileNameOf(path), text.failure().message);
  return std::move(*text);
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
  if (!mkdtemp(path_.data())) fail(exitFailed, "cannot create the temporary directory {}: {}", path_, strerror(errno));
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;  // a leftover in the system's temporary directory harms nobody
  std::filesystem::remove_all(path_, ignored);
}

}  // namespace mq::cli
