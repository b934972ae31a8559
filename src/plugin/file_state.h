// What has become of a plugin's file since this process loaded it. Any thread may call these functions.
#pragma once
#include <sys/stat.h>

#include <string>

namespace mq::plugin {

void noteLoadedFile(const std::string& path, const struct stat& file);

// "unchanged", "changed", "deleted", or "unknown" if the file cannot be inspected. It blocks for up to a second.
std::string stateOfFile(const std::string& path);

}  // namespace mq::plugin
