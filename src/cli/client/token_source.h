// Where a command gets its OAUTHBEARER token: a property, a file, an OAuth token endpoint, or MQ_TOKEN.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "security/client/client_token.h"

namespace mq::cli {

inline constexpr const char* kTokenVariable = "MQ_TOKEN";

using security::isTokenProperty;

struct TokenSource {
  std::map<std::string, std::string, std::less<>> properties;

  bool isGiven() const;
  void check() const;  // ends the command if the properties contradict each other
  // Reads the file or asks the endpoint anew, so a long command gets renewed tokens. A failure ends the command.
  std::string token() const;
  std::vector<std::pair<std::string, std::string>> extensions() const;  // sent with the token (KIP-342)

  // As one word, for librdkafka to hand to its callback. parse() ignores text that encode() did not make.
  std::string encode() const;
  static TokenSource parse(std::string_view text);

  bool operator==(const TokenSource&) const = default;
};

// In milliseconds since 1970, if the token is a JWT. The signature is not checked.
std::optional<int64_t> expiryOfToken(std::string_view token);

}  // namespace mq::cli
