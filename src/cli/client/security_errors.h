// How a command ends when TLS or a login cannot be used or is refused.
#pragma once
#include <atomic>

#include "cli/client/client.h"

namespace mq::cli {

inline CommandError securityError(int exitCode, std::string_view message) {
  return {exitCode, fmt::format("{}; see: mq help security", message)};
}

template <class... Args>
[[noreturn]] void failSecurity(int exitCode, fmt::format_string<Args...> format, Args&&... args) {
  throw securityError(exitCode, fmt::format(format, std::forward<Args>(args)...));
}

inline std::atomic<bool> hasHadCredentials = false;  // a token or a Kerberos ticket

// The identity provider has given no token or ticket. Its outage may pass, unless it has never given one: a wrong
// address must fail at once.
[[noreturn]] inline void failWithoutCredentials(Error cause, CommandError refusal) {
  if (cause == Error::networkException && hasHadCredentials)
    throw TransientError{{exitFailed, std::move(refusal.message)}};
  throw CommandError(std::move(refusal));
}

// For a property that the command cannot honor.
[[noreturn]] inline void refuseSecurityProperty(std::string_view why) {
  failSecurity(exitUsage, "{}, so nothing was sent", why);
}

}  // namespace mq::cli
