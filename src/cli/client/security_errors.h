// How a command ends when TLS or a login cannot be used or is refused.
#pragma once
#include "cli/command.h"

namespace mq::cli {

inline CommandError securityError(int exitCode, std::string_view message) {
  return {exitCode, fmt::format("{}; see: mq help security", message)};
}

template <class... Args>
[[noreturn]] void failSecurity(int exitCode, fmt::format_string<Args...> format, Args&&... args) {
  throw securityError(exitCode, fmt::format(format, std::forward<Args>(args)...));
}

// For a property that the command cannot honor.
[[noreturn]] inline void refuseSecurityProperty(std::string_view why) {
  failSecurity(exitUsage, "{}, so nothing was sent", why);
}

}  // namespace mq::cli
