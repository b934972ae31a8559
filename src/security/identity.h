// The result of a login.
#pragma once
#include <expected>
#include <optional>
#include <string>

#include "base/types.h"

namespace mq::security {

struct Identity {
  std::string user;               // without "User:"
  WallMs expires = kNoTimestamp;  // when the client must log in again
  std::string storedKey = {};     // of the credential that a password matched; empty for tokens and plugins
};

struct Refusal {
  std::string reason;        // the client may see it
  std::string detail;        // for the audit trail only; if it is empty, the reason says all
  bool isUnchecked = false;  // the broker had no time to check the credentials, and the client should retry
};

using Verdict = std::expected<Identity, Refusal>;

struct SaslStep {
  std::string reply;               // with a refusal: an error that the client must acknowledge before the login fails
  std::optional<Verdict> verdict;  // none: the client sends another message
};

// The one reason that a client gets for an unknown user and for a wrong password.
inline constexpr const char* kInvalidCredentials = "invalid user name or password";

}  // namespace mq::security
