// The messages of the SASL mechanisms PLAIN (RFC 4616) and OAUTHBEARER (RFC 7628), and the GS2 header (RFC 5801) that
// OAUTHBEARER shares with SCRAM. A failure's message describes the form and never quotes the input.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace mq::security {

// Removes the text up to the next separator, and the separator, from `rest`. Takes all if there is no separator.
std::string_view takeField(std::string_view& rest, char separator);

// A saslname writes ',' as "=2C" and '=' as "=3D".
std::string escapeSaslName(std::string_view name);
Result<std::string> unescapeSaslName(std::string_view text);

// Removes the header from `rest`, and returns its authorization id, which may be empty.
Result<std::string> takeGs2Header(std::string_view& rest);

struct PlainMessage {
  std::string authorizationId;
  std::string user;
  std::string password;
};
Result<PlainMessage> parsePlain(std::string_view message);
std::string plainMessage(std::string_view user, std::string_view password);

struct BearerMessage {
  std::string authorizationId;
  std::string token;
};
Result<BearerMessage> parseBearer(std::string_view message);
using BearerExtensions = std::vector<std::pair<std::string, std::string>>;  // KIP-342
std::string bearerMessage(std::string_view token, const BearerExtensions& extensions = {});

// What a client answers to an OAUTHBEARER error, so that the server can fail the login.
inline constexpr std::string_view kBearerAcknowledgement = "\x01";

}  // namespace mq::security
