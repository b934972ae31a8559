#include "security/login/jwt.h"

#include <cjose/jwk.h>
#include <cjose/jws.h>
#include <jansson.h>
#include <openssl/err.h>

#include <algorithm>
#include <optional>

#include <kj/common.h>

#include "base/escape.h"
#include "formats/base64.h"
#include "security/crypto.h"
#include "security/login/sasl_messages.h"
#include "security/principal.h"

namespace mq::security {

namespace {

constexpr size_t kRsaBitsMin = 2048;
constexpr size_t kTokenUserBytesMax = 1024;
constexpr double kClaimSecondsMax = 253402300799;  // the end of the year 9999

// cjose aborts on some invalid base64, so these values and the parts of a token are checked first.
constexpr const char* kKeyParameters[] = {"n", "e", "x", "y", "d", "p", "q", "dp", "dq", "qi"};

struct SignatureAlgorithm {
  std::string_view name;
  size_t curveBits;  // 0: RSA
};
constexpr SignatureAlgorithm kSignatureAlgorithms[] = {{"RS256", 0},   {"RS384", 0},   {"RS512", 0},
                                                       {"PS256", 0},   {"PS384", 0},   {"PS512", 0},
                                                       {"ES256", 256}, {"ES384", 384}, {"ES512", 521}};

const SignatureAlgorithm* findSignatureAlgorithm(std::string_view name) {
  const auto* found = std::ranges::find(kSignatureAlgorithms, name, &SignatureAlgorithm::name);
  return found == std::end(kSignatureAlgorithms) ? nullptr : found;
}

using JsonObject = std::unique_ptr<json_t, decltype([](json_t* json) { json_decref(json); })>;

// Null unless the text is one object. Two parsers could read a repeated name differently, so it is refused.
JsonObject parseJsonObject(std::string_view text) {
  JsonObject json(json_loadb(text.data(), text.size(), JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, nullptr));
  return json_is_object(json.get()) ? std::move(json) : nullptr;
}

// Empty unless the value is a string.
std::string_view jsonText(const json_t* value) { return json_is_string(value) ? json_string_value(value) : ""; }
std::string_view jsonText(const JsonObject& object, const char* name) {
  return jsonText(json_object_get(object.get(), name));
}

std::optional<WallMs> claimedTime(const json_t* value) {
  if (!json_is_number(value)) return std::nullopt;
  return WallMs(static_cast<int64_t>(std::clamp(json_number_value(value), 0.0, kClaimSecondsMax) * 1000));
}

bool namesAudience(const json_t* claim, const std::vector<std::string>& audiences) {
  auto isExpected = [&](const json_t* value) {
    return !jsonText(value).empty() && std::ranges::find(audiences, jsonText(value)) != audiences.end();
  };
  for (size_t i = 0; i < json_array_size(claim); ++i) {
    if (isExpected(json_array_get(claim, i))) return true;
  }
  return isExpected(claim);
}

// Rewrites a parameter in base64url, because some providers use standard base64. False: it is neither.
bool normalizeKeyParameter(json_t* key, const char* name) {
  std::string value(jsonText(json_object_get(key, name)));
  if (value.empty()) return true;
  std::ranges::replace(value, '+', '-');
  std::ranges::replace(value, '/', '_');
  std::erase_if(value, [](char c) { return c == '=' || c == '\r' || c == '\n'; });
  return !value.empty() && fromBase64Url(value) && json_object_set_new(key, name, json_string(value.c_str())) == 0;
}

template <class... Args>
Failure badToken(fmt::format_string<Args...> format, Args&&... args) {
  return failure(Error::saslAuthenticationFailed, format, std::forward<Args>(args)...);
}

}  // namespace

Result<TokenHeader> parseTokenHeader(std::string_view token) {
  const bool hasThreeParts = std::ranges::count(token, '.') == 2;
  const JsonObject json = parseJsonObject(fromBase64Url(takeField(token, '.')).value_or(""));
  if (!hasThreeParts || !json) return badToken("the token is not a signed JWT");
  TokenHeader header{std::string(jsonText(json, "alg")), std::string(jsonText(json, "kid"))};
  if (findSignatureAlgorithm(header.algorithm) == nullptr) {
    return badToken("the token's algorithm (alg) {} is not allowed; it must be signed with RSA or ECDSA",
                    quoteShort(header.algorithm, 20));
  }
  if (json_object_get(json.get(), "crit") != nullptr) return badToken("the token has critical extensions (crit)");
  return header;
}

Result<Identity> checkClaims(std::string_view payload, const TokenRules& rules, WallMs now) {
  const JsonObject claims = parseJsonObject(payload);
  if (!claims) return badToken("the token's claims are not a JSON object with unique names");
  const int64_t skewMs = rules.clockSkew / 1ms;

  const auto expires = claimedTime(json_object_get(claims.get(), "exp"));
  if (!expires) return badToken("the token has no expiry time (exp)");
  if (expires->value() + skewMs <= now.value()) {
    return badToken("the token expired {} s ago", (now.value() - expires->value()) / 1000);
  }
  if (const json_t* claim = json_object_get(claims.get(), "nbf")) {
    const auto begins = claimedTime(claim);
    if (!begins || begins->value() - skewMs > now.value()) return badToken("the token is not valid yet (nbf)");
  }
  if (const auto issuer = jsonText(claims, "iss"); rules.checksIssuer && (issuer.empty() || issuer != rules.issuer)) {
    return badToken("the token's issuer (iss) {} is not the expected one", quoteShort(issuer));
  }
  if (rules.checksAudience && !namesAudience(json_object_get(claims.get(), "aud"), rules.audiences)) {
    return badToken("the token's audience (aud) is not the expected one");
  }
  const std::string_view user = jsonText(claims, rules.userClaim.c_str());
  if (user.empty() || user.size() > kTokenUserBytesMax || user == Principal{}.user()) {
    return badToken("the token's claim {} is not a valid user name", quoteShort(rules.userClaim));
  }
  // The skew extends only the session of a token that would otherwise have none.
  return Identity{std::string(user), *expires > now ? *expires : WallMs(expires->value() + skewMs)};
}

struct KeySet::Key {
  std::unique_ptr<cjose_jwk_t, decltype([](cjose_jwk_t* key) { cjose_jwk_release(key); })> jwk;
  std::string id;
  std::string algorithm;  // empty: any that fits the key
  size_t curveBits = 0;   // 0: RSA

  bool fits(const TokenHeader& header) const {
    const SignatureAlgorithm* wanted = findSignatureAlgorithm(header.algorithm);
    return wanted != nullptr && wanted->curveBits == curveBits && (header.keyId.empty() || header.keyId == id) &&
           (algorithm.empty() || algorithm == header.algorithm);
  }
};

Result<KeySet> KeySet::parse(std::string_view json) {
  KJ_DEFER(ERR_clear_error());
  const JsonObject document = parseJsonObject(json);
  const json_t* list = json_object_get(document.get(), "keys");
  if (!json_is_array(list)) return failure(Error::invalidConfig, "it is not a JSON object with a list of \"keys\"");
  KeySet set;
  for (size_t i = 0; i < json_array_size(list); ++i) {
    json_t* entry = json_array_get(list, i);
    auto field = [&](const char* name) { return jsonText(json_object_get(entry, name)); };
    const bool isRsa = field("kty") == "RSA";
    if (!field("use").empty() && field("use") != "sig") continue;
    auto isEncoded = [&](const char* name) { return normalizeKeyParameter(entry, name); };
    const bool isKnownType = isRsa || field("kty") == "EC";
    auto key = std::make_shared<Key>();
    if (isKnownType && !field(isRsa ? "n" : "x").empty() && !field(isRsa ? "e" : "y").empty() &&
        std::ranges::all_of(kKeyParameters, isEncoded))
      key->jwk.reset(cjose_jwk_import_json(entry, nullptr));
    const size_t bits = key->jwk ? cjose_jwk_get_keysize(key->jwk.get(), nullptr) : 0;
    if (!key->jwk || (isRsa && bits < kRsaBitsMin)) {
      set.skipped_.push_back(fmt::format("the key {} {}", quoteShort(field("kid")),
                                         !isKnownType ? "is neither RSA nor ECDSA"
                                         : key->jwk   ? "has fewer than 2048 bits"
                                                      : "has a missing or invalid parameter"));
      continue;
    }
    key->id = field("kid");
    key->algorithm = field("alg");
    key->curveBits = isRsa ? 0 : bits;
    set.keys_.push_back(std::move(key));
  }
  return set;
}

bool KeySet::hasKeyFor(const TokenHeader& header) const {
  return std::ranges::any_of(keys_, [&](const auto& key) { return key->fits(header); });
}

Result<Identity> KeySet::verify(std::string_view token, const TokenRules& rules, WallMs now) const {
  const auto header = parseTokenHeader(token);
  if (!header) return header.failure();
  if (!hasKeyFor(*header)) {
    return badToken("the JWKS has no {} key with the id (kid) {}", header->algorithm, quoteShort(header->keyId));
  }
  for (std::string_view rest = token; !rest.empty();) {
    if (!fromBase64Url(takeField(rest, '.'))) return badToken("the token is not a signed JWT");
  }
  // cjose ignores the last byte of an ECDSA signature of odd length.
  const size_t curveBytes = (findSignatureAlgorithm(header->algorithm)->curveBits + 7) / 8;
  if (curveBytes > 0 && fromBase64Url(token.substr(token.rfind('.') + 1)).value_or("").size() != 2 * curveBytes)
    return badToken("the token's signature is not valid");
  KJ_DEFER(ERR_clear_error());
  cjose_err error{};
  cjose_jws_t* jws = cjose_jws_import(token.data(), token.size(), &error);
  if (jws == nullptr) return badToken("the token is not a signed JWT");
  KJ_DEFER(cjose_jws_release(jws));
  const bool isSigned = std::ranges::any_of(
      keys_, [&](const auto& key) { return key->fits(*header) && cjose_jws_verify(jws, key->jwk.get(), &error); });
  uint8_t* payload = nullptr;
  size_t size = 0;
  if (!isSigned || !cjose_jws_get_plaintext(jws, &payload, &size, &error)) {
    return badToken("the token's signature is not valid");
  }
  return checkClaims({reinterpret_cast<const char*>(payload), size}, rules, now);
}

}  // namespace mq::security
