// How a command ends when TLS or a login cannot be used or is refused.
#pragma once
#include "cli/command.h"

namespace mq::cli {

template <class... Args>
[[noreturn]] void failSecurity(int exitCode, fmt::format_string<Args...> format, Args&&... args) {
  fail(exitCode, "{}; see: mq help security", fmt::format(format, std::forward<Args>(args)...));
}

// For a property that the command cannot honor.
[[noreturn]] inline void refuseSecurityProperty(std::string_view why) {
  failSecurity(exitUsage, "{}, so nothing was sent", why);
}

}  // namespace mq::cli
