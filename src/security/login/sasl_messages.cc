#include "security/login/sasl_messages.h"

#include <algorithm>

namespace mq::security {

namespace {

constexpr char kBearerSeparator = '\x01';

Failure malformedSasl(std::string_view what) { return {Error::saslAuthenticationFailed, std::string(what)}; }

bool hasBearerScheme(std::string_view value) {
  constexpr std::string_view kScheme = "bearer ";
  return std::ranges::equal(value.substr(0, kScheme.size()), kScheme,
                            [](unsigned char given, char wanted) { return std::tolower(given) == wanted; });
}

}  // namespace

std::string_view takeField(std::string_view& rest, char separator) {
  const std::string_view field = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(field.size() + 1, rest.size()));
  return field;
}

std::string escapeSaslName(std::string_view name) {
  std::string text;
  for (const char c : name) text += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  return text;
}

Result<std::string> unescapeSaslName(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    if (text.starts_with("=2C") || text.starts_with("=3D")) {
      name += text[1] == '2' ? ',' : '=';
      text.remove_prefix(3);
    } else if (text.front() == '=' || text.front() == '\0') {
      return malformedSasl("a name contains a NUL or an unescaped '='");
    } else {
      name += text.front();
      text.remove_prefix(1);
    }
  }
  return name;
}

Result<std::string> takeGs2Header(std::string_view& rest) {
  if (std::ranges::count(rest, ',') < 2) return malformedSasl("the message has no GS2 header");
  const std::string_view binding = takeField(rest, ',');
  if (binding.starts_with("p=")) return malformedSasl("channel binding is not supported");
  const std::string_view identity = takeField(rest, ',');
  if ((binding != "n" && binding != "y") || (!identity.empty() && !identity.starts_with("a="))) {
    return malformedSasl("the message has no GS2 header");
  }
  return unescapeSaslName(identity.substr(identity.empty() ? 0 : 2));
}

Result<PlainMessage> parsePlain(std::string_view message) {
  if (std::ranges::count(message, '\0') != 2) return malformedSasl("a PLAIN message must have three fields");
  PlainMessage plain;
  plain.authorizationId = takeField(message, '\0');
  plain.user = takeField(message, '\0');
  plain.password = message;
  if (plain.user.empty() || plain.password.empty()) return malformedSasl("the user name or the password is empty");
  return plain;
}

std::string plainMessage(std::string_view user, std::string_view password) {
  return fmt::format("{0}{1}{0}{2}", '\0', user, password);
}

Result<BearerMessage> parseBearer(std::string_view message) {
  auto authorizationId = takeGs2Header(message);
  if (!authorizationId) return authorizationId.failure();
  if (!message.starts_with(kBearerSeparator) || !message.ends_with("\x01\x01")) {
    return malformedSasl("the OAUTHBEARER message is malformed");
  }
  BearerMessage bearer{.authorizationId = std::move(*authorizationId)};
  while (!message.empty()) {
    std::string_view value = takeField(message, kBearerSeparator);
    if (takeField(value, '=') != "auth") continue;  // host, port and extensions (KIP-342) grant nothing
    if (!bearer.token.empty()) return malformedSasl("the OAUTHBEARER message has two tokens");
    if (!hasBearerScheme(value)) return malformedSasl("the auth value does not begin with 'Bearer'");
    takeField(value, ' ');
    while (value.starts_with(' ')) value.remove_prefix(1);
    bearer.token = value;
  }
  if (bearer.token.empty() || bearer.token.contains('\0')) return malformedSasl("the OAUTHBEARER message has no token");
  return bearer;
}

std::string bearerMessage(std::string_view token, const BearerExtensions& extensions) {
  std::string message = fmt::format("n,,{0}auth=Bearer {1}{0}", kBearerSeparator, token);
  for (const auto& [name, value] : extensions) message += fmt::format("{}={}{}", name, value, kBearerSeparator);
  return message + kBearerSeparator;
}

}  // namespace mq::security
