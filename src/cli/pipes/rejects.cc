#include "cli/pipes/rejects.h"

#include <cstring>
#include <filesystem>

#include "cli/command.h"

namespace mq::cli {

Rejects::Rejects(std::string path, const std::vector<std::string>& inputs, std::string ending)
    : path_(path == "-" ? "/dev/stdout" : std::move(path)), ending_(std::move(ending)) {
  for (std::error_code ignored; const std::string& input : inputs) {
    if (std::filesystem::equivalent(path_, input == "-" ? "/dev/stdin" : input, ignored))
      fail(exitUsage, "--on-error: {} is also an input file; choose another path", path_);
  }
  file_.open(path_, std::ios::app | std::ios::binary);
  check();
}

void Rejects::save(uint64_t tag, std::string_view place) {
  std::string raw = std::move(held_.extract(tag).mapped());
  if (raw.empty()) fail(exitFailed, "{} is too large to be saved in {}", place, path_);
  file_ << raw << (raw.ends_with(ending_) ? "" : ending_) << std::flush;
  check();
}

void Rejects::check() const {
  if (!file_) fail(exitFailed, "cannot write {}: {}", path_, strerror(errno));
}

}  // namespace mq::cli
