// Tokens, their claims and key sets. Nothing crashes, and no token is accepted for a key whose secret nobody has.
#include "base/check.h"
#include "formats/base64.h"
#include "fuzz.h"
#include "security/crypto.h"
#include "security/login/jwt.h"
#include "security/login/sasl_messages.h"

namespace mq::fuzz {

namespace {

std::string base64Url(std::string_view bytes) {
  std::string text = toBase64(bytes);
  std::erase(text, '=');
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return text;
}

// The EC key is the example of RFC 7517.
std::string keySetText() {
  return R"({"keys":[{"kty":"EC","crv":"P-256","kid":"ec","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",)"
         R"("y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"},{"kty":"RSA","kid":"rsa","use":"sig","e":"AQAB","n":")" +
         base64Url(std::string(256, '\xc5')) + R"("}]})";
}

}  // namespace

void fuzzOne(Bytes input) {
  static const security::KeySet keys = security::KeySet::parse(keySetText()).value();
  MQ_CHECK(keys.size() == 2);
  const security::TokenRules rules{.issuer = "issuer", .audiences = {"mq"}};
  const WallMs now(1'700'000'000'000);
  std::string_view text = asText(input);

  if (const auto identity = security::checkClaims(text, rules, now)) {
    MQ_CHECK(!identity->user.empty() && !identity->user.contains('\0') && identity->expires > now);
  }
  MQ_CHECK(!keys.verify(text, rules, now));
  if (const auto parsed = security::KeySet::parse(text)) {
    for (const char* header : {R"({"alg":"RS256"})", R"({"alg":"ES256"})"}) {
      MQ_CHECK(!parsed->verify(base64Url(header) + ".e30." + base64Url(std::string(64, 's')), rules, now));
    }
  }
  // Three lines become the parts of a token, so that mutations reach behind the base64.
  std::string token = base64Url(security::takeField(text, '\n')) + '.';
  token += base64Url(security::takeField(text, '\n')) + '.';
  MQ_CHECK(!keys.verify(token + base64Url(text), rules, now));
}

std::vector<Buffer> fuzzSeeds() {
  const std::string claims = R"({"iss":"issuer","aud":["x","mq"],"sub":"alice","exp":1700000600,"nbf":1.6e9})";
  const std::string texts[] = {
      claims,
      keySetText(),
      R"({"alg":"ES256","kid":"ec"})"
      "\n" +
          claims + "\n" + std::string(64, 's'),
      R"({"alg":"RS256"})"
      "\n" +
          claims + "\n" + std::string(256, 's'),
      R"({"alg":"PS512","kid":"rsa"})"
      "\n" +
          claims + "\n" + std::string(256, 's'),
      base64Url(R"({"alg":"RS256"})") + '.' + base64Url(claims) + ".c2ln",
  };
  std::vector<Buffer> seeds;
  for (const std::string& text : texts) seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
