#include "security/login/scram.h"

#include <algorithm>
#include <charconv>

#include "formats/base64.h"
#include "security/login/sasl_messages.h"

namespace mq::security {

namespace {

// Other brokers allow more iterations than mq does. The limit keeps a false server from blocking the client.
constexpr int32_t kClientIterationsMax = 1'000'000;
constexpr size_t kScramMessageBytesMax = 4096;

Failure badScram(std::string_view what) { return {Error::saslAuthenticationFailed, std::string(what)}; }

// Removes "NAME=VALUE," from `rest`. Empty if the next attribute has another name.
std::string_view takeAttribute(std::string_view& rest, char name) {
  const std::string_view field = takeField(rest, ',');
  return field.size() > 2 && field[0] == name && field[1] == '=' ? field.substr(2) : "";
}

bool isNonce(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

std::string exclusiveOr(std::string a, std::string_view b) {
  for (size_t i = 0; i < std::min(a.size(), b.size()); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

std::string clientKeyOf(Digest digest, std::string_view saltedPassword) {
  return hmac(digest, saltedPassword, "Client Key");
}

}  // namespace

const ScramMechanism* findScramMechanism(int8_t id) {
  const auto* found = std::ranges::find(kScramMechanisms, id, &ScramMechanism::id);
  return found == std::end(kScramMechanisms) ? nullptr : found;
}

const ScramMechanism* findScramMechanism(std::string_view name) {
  const auto* found = std::ranges::find(kScramMechanisms, name, &ScramMechanism::name);
  return found == std::end(kScramMechanisms) ? nullptr : found;
}

SaltedPassword saltPassword(Digest digest, std::string_view password, int32_t iterations) {
  const std::string salt = secretText();
  return {salt, pbkdf2(digest, password, salt, iterations), iterations};
}

metadata::ScramCredential credentialOf(Digest digest, const SaltedPassword& password) {
  return {.salt = password.salt,
          .storedKey = hash(digest, clientKeyOf(digest, password.hash)),
          .serverKey = hmac(digest, password.hash, "Server Key"),
          .iterations = password.iterations};
}

bool matchesPassword(Digest digest, const metadata::ScramCredential& credential, std::string_view password) {
  const std::string salted = pbkdf2(digest, password, credential.salt, credential.iterations);
  return equalInConstantTime(hash(digest, clientKeyOf(digest, salted)), credential.storedKey);
}

std::map<int8_t, int32_t> iterationsOfNewPassword(const std::map<int8_t, int32_t>& before,
                                                  const std::set<int8_t>& mechanisms,
                                                  std::optional<int32_t> iterations) {
  std::map<int8_t, int32_t> after;
  for (const ScramMechanism& mechanism : kScramMechanisms) {
    // A credential that was left out would still accept the old password.
    if (const auto old = before.find(mechanism.id); old != before.end())
      after[mechanism.id] = iterations.value_or(old->second);
    else if (mechanisms.contains(mechanism.id) || (mechanisms.empty() && before.empty()))
      after[mechanism.id] = iterations.value_or(kScramIterationsMin);
  }
  return after;
}

Result<ScramServer> ScramServer::begin(Digest digest, std::string_view message) {
  if (message.size() > kScramMessageBytesMax) return badScram("the first SCRAM message is too long");
  std::string_view rest = message;
  auto authorizationId = takeGs2Header(rest);
  if (!authorizationId) return authorizationId.failure();
  ScramServer server;
  server.digest_ = digest;
  server.authorizationId_ = std::move(*authorizationId);
  server.header_ = message.substr(0, message.size() - rest.size());
  server.transcript_ = rest;

  auto user = unescapeSaslName(takeAttribute(rest, 'n'));
  if (!user) return user.failure();
  server.user_ = std::move(*user);
  server.clientNonce_ = takeAttribute(rest, 'r');
  if (server.user_.empty() || !isNonce(server.clientNonce_)) return badScram("the first SCRAM message is malformed");
  while (!rest.empty()) {
    if (takeField(rest, ',') == "tokenauth=true") return badScram("delegation tokens are not supported");
  }
  return server;
}

std::string ScramServer::challenge(metadata::ScramCredential credential, std::string_view serverNonce) {
  credential_ = std::move(credential);
  nonce_ = clientNonce_ + std::string(serverNonce);
  std::string message = fmt::format("r={},s={},i={}", nonce_, toBase64(credential_.salt), credential_.iterations);
  transcript_ += ',' + message;
  return message;
}

Result<std::optional<std::string>> ScramServer::finish(std::string_view message) const {
  const size_t proofAt = message.rfind(",p=");
  if (proofAt == std::string_view::npos) return badScram("the last SCRAM message has no proof");
  const std::string_view withoutProof = message.substr(0, proofAt);
  std::string_view rest = withoutProof;
  if (takeAttribute(rest, 'c') != toBase64(header_)) return badScram("the SCRAM channel binding does not match");
  // librdkafka before 2.6.1 repeats its own nonce in front of the right one.
  if (const std::string_view nonce = takeAttribute(rest, 'r'); nonce != nonce_ && nonce != clientNonce_ + nonce_) {
    return badScram("the SCRAM nonce does not match");
  }
  const auto proof = fromBase64(message.substr(proofAt + 3));
  if (!proof || proof->size() != sizeOf(digest_)) return badScram("the SCRAM proof is malformed");

  const std::string transcript = fmt::format("{},{}", transcript_, withoutProof);
  const std::string clientKey = exclusiveOr(*proof, hmac(digest_, credential_.storedKey, transcript));
  if (!equalInConstantTime(hash(digest_, clientKey), credential_.storedKey)) return std::optional<std::string>();
  return std::optional("v=" + toBase64(hmac(digest_, credential_.serverKey, transcript)));
}

ScramClient::ScramClient(Digest digest, std::string_view user, std::string password, std::string nonce)
    : digest_(digest),
      password_(std::move(password)),
      nonce_(std::move(nonce)),
      transcript_(fmt::format("n={},r={}", escapeSaslName(user), nonce_)) {}

Result<std::string> ScramClient::answer(std::string_view challenge) {
  std::string_view rest = challenge;
  const std::string_view nonce = takeAttribute(rest, 'r');
  const auto salt = fromBase64(takeAttribute(rest, 's'));
  const std::string_view count = takeAttribute(rest, 'i');
  int32_t iterations = 0;
  const bool isNumber = std::from_chars(count.begin(), count.end(), iterations).ptr == count.end();
  if (!salt || salt->empty() || !isNumber) return badScram("the SCRAM challenge is malformed");
  if (!nonce.starts_with(nonce_) || nonce.size() == nonce_.size()) return badScram("the SCRAM nonce does not match");
  if (iterations < kScramIterationsMin || iterations > kClientIterationsMax) {
    return failure(Error::saslAuthenticationFailed, "the SCRAM iteration count {} is not between {} and {}", iterations,
                   kScramIterationsMin, kClientIterationsMax);
  }

  const SaltedPassword salted{*salt, pbkdf2(digest_, password_, *salt, iterations), iterations};
  const metadata::ScramCredential credential = credentialOf(digest_, salted);
  const std::string withoutProof = fmt::format("c=biws,r={}", nonce);
  const std::string transcript = fmt::format("{},{},{}", transcript_, challenge, withoutProof);
  expected_ = "v=" + toBase64(hmac(digest_, credential.serverKey, transcript));
  const std::string signature = hmac(digest_, credential.storedKey, transcript);
  return withoutProof + ",p=" + toBase64(exclusiveOr(clientKeyOf(digest_, salted.hash), signature));
}

bool ScramClient::trusts(std::string_view message) const {
  return !expected_.empty() && equalInConstantTime(takeField(message, ','), expected_);
}

}  // namespace mq::security
