#include "security/client/client_token.h"

#include <algorithm>

#include "base/text_file.h"
#include "base/url_secrets.h"
#include "formats/base64.h"
#include "formats/json_tree.h"
#include "runtime/http_request.h"

namespace mq::security {
namespace {

constexpr const char* kTokenKey = "sasl.oauthbearer.token";
constexpr const char* kTokenFileKey = "sasl.oauthbearer.token.file";
constexpr const char* kEndpointKey = "sasl.oauthbearer.token.endpoint.url";
constexpr const char* kEndpointCaKey = "sasl.oauthbearer.token.endpoint.ca.location";
constexpr const char* kClientIdKey = "sasl.oauthbearer.client.id";
constexpr const char* kClientSecretKey = "sasl.oauthbearer.client.secret";
constexpr const char* kScopeKey = "sasl.oauthbearer.scope";
constexpr const char* kExtensionsKey = "sasl.oauthbearer.extensions";
constexpr const char* kMethodKey = "sasl.oauthbearer.method";  // librdkafka's; the endpoint alone decides here

std::string formEncoded(std::string_view text) {
  std::string encoded;
  for (const unsigned char c : text) encoded += std::isalnum(c) ? std::string(1, char(c)) : fmt::format("%{:02X}", c);
  return encoded;
}

std::optional<int64_t> secondsAsMs(const auto& object, const char* field) {
  const auto found = object.find(field);
  if (found == object.end() || !found->is_number()) return std::nullopt;
  return static_cast<int64_t>(std::clamp(found->template get<double>(), 0.0, 1e11) * 1000);
}

// The client credentials grant of RFC 6749.
Result<KeptToken> requestToken(const PropertyMap& properties, int64_t nowMs) {
  HttpRequest request{.url = propertyValue(properties, kEndpointKey),
                      .caFile = propertyValue(properties, kEndpointCaKey),
                      .form = "grant_type=client_credentials",
                      .user = propertyValue(properties, kClientIdKey),
                      .password = propertyValue(properties, kClientSecretKey)};
  if (properties.contains(kScopeKey)) request.form += "&scope=" + formEncoded(propertyValue(properties, kScopeKey));
  const Result<std::string> body = perform(request);
  if (!body)
    return failure(body.errorCode(), "cannot get a token from {}: {}", maskedUrl(request.url), body.failure().message);
  const auto json = formats::parseOrDiscard(*body);
  const auto token = json.find("access_token");
  if (token == json.end() || !token->is_string()) {
    return failure(Error::networkException, "the response of {} has no access_token", maskedUrl(request.url));
  }
  const auto text = token->get<std::string>();
  const int64_t expiresAtMs = expiryOfToken(text).value_or(nowMs + secondsAsMs(json, "expires_in").value_or(0));
  // A connection logs in again after three quarters of its token's lifetime, and must then get a new token.
  return KeptToken{text, nowMs + (expiresAtMs - nowMs) * 2 / 3, expiresAtMs};
}

Result<std::string> endpointToken(const PropertyMap& properties, KeptToken& kept, int64_t nowMs) {
  if (nowMs < kept.dueAtMs) return kept.text;
  const Result<KeptToken> fresh = requestToken(properties, nowMs);
  if (fresh)
    kept = *fresh;
  else if (fresh.errorCode() == Error::networkException && nowMs < kept.expiresAtMs)
    kept.dueAtMs = nowMs + (kept.expiresAtMs - nowMs) / 2;
  else
    return fresh.failure();
  return kept.text;
}

Result<std::string> rawToken(const PropertyMap& properties, const ReadFile& readText, KeptToken& kept, WallMs now,
                             std::string fallback) {
  if (properties.contains(kTokenKey)) return propertyValue(properties, kTokenKey);
  if (properties.contains(kTokenFileKey)) return readText(propertyValue(properties, kTokenFileKey));
  const std::string url = propertyValue(properties, kEndpointKey);
  if (url.starts_with("file:")) return readText(url.substr(url.starts_with("file://") ? 7 : 5));
  if (!url.empty()) return endpointToken(properties, kept, now.value());
  return fallback;
}

}  // namespace

bool isTokenProperty(std::string_view key) {
  return std::ranges::count(std::array{kTokenKey, kTokenFileKey, kEndpointKey, kEndpointCaKey, kClientIdKey,
                                       kClientSecretKey, kScopeKey, kExtensionsKey, kMethodKey},
                            key) > 0;
}

bool namesToken(const PropertyMap& properties) {
  return properties.size() > properties.count(kMethodKey) + properties.count(kExtensionsKey);
}

Result<BearerExtensions> tokenExtensions(const PropertyMap& properties) {
  BearerExtensions extensions;
  const std::string list = propertyValue(properties, kExtensionsKey);
  for (std::string_view left = list; !left.empty();) {
    std::string_view value = trimBlanks(takeField(left, ','));
    const std::string_view name = takeField(value, '=');
    if (name.empty() || name == "auth" || value.empty() || list.contains('\x01'))
      return failure(Error::invalidConfig, "{} must be NAME=VALUE,... without the name auth", kExtensionsKey);
    extensions.emplace_back(name, value);
  }
  return extensions;
}

Result<void> checkTokenProperties(const PropertyMap& properties) {
  if (const auto extensions = tokenExtensions(properties); !extensions) return extensions.failure();
  if (properties.count(kTokenKey) + properties.count(kTokenFileKey) + properties.count(kEndpointKey) > 1) {
    return failure(Error::invalidConfig, "set only one of {}, {} and {}", kTokenKey, kTokenFileKey, kEndpointKey);
  }
  if (propertyValue(properties, kTokenFileKey) == "-")
    return failure(Error::invalidConfig, "{} cannot be stdin", kTokenFileKey);
  const bool asksServer = propertyValue(properties, kEndpointKey).starts_with("http");
  for (const char* key : {kClientIdKey, kClientSecretKey}) {
    if (asksServer && !properties.contains(key)) return failure(Error::invalidConfig, "{} needs {}", kEndpointKey, key);
  }
  for (const char* key : {kClientIdKey, kClientSecretKey, kScopeKey, kEndpointCaKey}) {
    if (!asksServer && properties.contains(key))
      return failure(Error::invalidConfig, "{} needs an http or https {}", key, kEndpointKey);
  }
  return {};
}

std::optional<int64_t> expiryOfToken(std::string_view token) {
  takeField(token, '.');
  return secondsAsMs(formats::parseOrDiscard(fromBase64Url(takeField(token, '.')).value_or("")), "exp");
}

Result<std::string> obtainToken(const PropertyMap& properties, const ReadFile& readText, KeptToken& kept, WallMs now,
                                std::string fallback) {
  const Result<std::string> raw = rawToken(properties, readText, kept, now, std::move(fallback));
  if (!raw) return raw.failure();
  std::string token(trimBlanks(*raw));
  if (token.empty() || std::ranges::any_of(token, [](char c) { return c <= ' ' || c > '~'; })) {
    return failure(Error::invalidConfig, "the OAUTHBEARER token is empty or is not one word; see: mq help security");
  }
  return token;
}

}  // namespace mq::security
