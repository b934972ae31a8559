#include "security/crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <kj/debug.h>

#include "base/bytes.h"

namespace mq::security {

namespace {

const EVP_MD* algorithmOf(Digest digest) { return digest == Digest::sha256 ? EVP_sha256() : EVP_sha512(); }

uint8_t* writableBytes(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

}  // namespace

size_t sizeOf(Digest digest) { return digest == Digest::sha256 ? 32 : 64; }

std::string hash(Digest digest, std::string_view data) {
  std::string result(sizeOf(digest), '\0');
  KJ_REQUIRE(EVP_Digest(data.data(), data.size(), writableBytes(result), nullptr, algorithmOf(digest), nullptr) == 1,
             "OpenSSL cannot compute a hash");
  return result;
}

std::string hmac(Digest digest, std::string_view key, std::string_view data) {
  std::string result(sizeOf(digest), '\0');
  KJ_REQUIRE(HMAC(algorithmOf(digest), key.empty() ? "" : key.data(), static_cast<int>(key.size()),
                  asBytes(data).data(), data.size(), writableBytes(result), nullptr) != nullptr,
             "OpenSSL cannot compute an HMAC");
  return result;
}

std::string pbkdf2(Digest digest, std::string_view password, std::string_view salt, int32_t iterations) {
  std::string result(sizeOf(digest), '\0');
  KJ_REQUIRE(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), asBytes(salt).data(),
                               static_cast<int>(salt.size()), iterations, algorithmOf(digest),
                               static_cast<int>(result.size()), writableBytes(result)) == 1,
             "OpenSSL cannot compute PBKDF2");
  return result;
}

bool equalInConstantTime(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string secretBytes(size_t count) {
  std::string bytes(count, '\0');
  KJ_REQUIRE(RAND_bytes(writableBytes(bytes), static_cast<int>(count)) == 1, "OpenSSL has no random bytes");
  return bytes;
}

std::string secretText() {
  constexpr std::string_view kAlphabet = "abcdefghijklmnopqrstuvwxyz234567";
  std::string text = secretBytes(32);
  for (char& c : text) c = kAlphabet[static_cast<uint8_t>(c) % kAlphabet.size()];
  return text;
}

}  // namespace mq::security
