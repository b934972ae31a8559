// Loads a shared object from a copy in memory, so that its file may be overwritten, truncated or deleted afterwards.
#pragma once
#include <string>

#include "base/bytes.h"

namespace mq::plugin {

// `file` is the content of `path`, and readPluginAbi() has accepted it. Returns the handle of dlopen(), or null if the
// system refuses the copy or the library does not load. Runs the library's constructors.
void* openPrivateCopy(const std::string& path, Bytes file, int flags);

}  // namespace mq::plugin
