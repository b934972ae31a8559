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
  struct Token {
    std::string text;
    bool wasKept = false;  // from an earlier call
  };
  // Reads the file anew, or asks the endpoint if its last token is due. A failure ends the command.
  Token token() const;
  void forgetToken() const;                                             // a broker has refused it
  std::vector<std::pair<std::string, std::string>> extensions() const;  // sent with the token (KIP-342)

  // As one word, for librdkafka to hand to its callback. parse() ignores text that encode() did not make.
  std::string encode() const;
  static TokenSource parse(std::string_view text);

  bool operator==(const TokenSource&) const = default;
};

}  // namespace mq::cli
