#include "sigv4.h"

#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <ctime>
#include <vector>

namespace mq::stores {
namespace {

constexpr size_t kDigestReadBytes = 1 << 20;

using Sha256 = std::array<uint8_t, 32>;

void requireDigest(bool isComputed, std::string_view algorithm) {
  if (!isComputed) fail(MQ_REFUSED, "OpenSSL cannot compute {}; enable it in the OpenSSL configuration", algorithm);
}

std::string hexOf(std::span<const uint8_t> digest) { return fmt::format("{:02x}", fmt::join(digest, "")); }

Sha256 sha256(std::string_view text) {
  Sha256 digest{};
  requireDigest(EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha256(), nullptr) == 1, "SHA-256");
  return digest;
}

Sha256 hmacSha256(const auto& key, std::string_view text) {
  Sha256 digest{};
  requireDigest(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                     reinterpret_cast<const uint8_t*>(text.data()), text.size(), digest.data(), nullptr) != nullptr,
                "HMAC-SHA-256");
  return digest;
}

std::string amzDate(Time time) {
  const time_t seconds = std::chrono::system_clock::to_time_t(time);
  std::tm fields{};
  ::gmtime_r(&seconds, &fields);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", fields.tm_year + 1900, fields.tm_mon + 1, fields.tm_mday,
                     fields.tm_hour, fields.tm_min, fields.tm_sec);
}

}  // namespace

std::string encodeQuery(const Query& query) {
  Query encoded;  // the order is that of the encoded names
  for (const auto& [name, value] : query) encoded[percentEncode(name)] = percentEncode(value);
  std::string text;
  for (const auto& [name, value] : encoded) text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, value);
  return text;
}

Headers sign(const RequestToSign& request, const AccessKey& key, std::string_view region, Time now) {
  const std::string date = amzDate(now);
  const std::string day = date.substr(0, 8);
  Headers headers = request.headers;
  headers["x-amz-date"] = date;
  headers["x-amz-content-sha256"] = request.payloadHash;
  if (!key.sessionToken.empty()) headers["x-amz-security-token"] = key.sessionToken;

  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines += fmt::format("{}:{}\n", name, trimmed(value));
    names += fmt::format("{}{}", names.empty() ? "" : ";", name);
  }
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path,
                                            encodeQuery(request.query), lines, names, request.payloadHash);
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const std::string toSign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, hexOf(sha256(canonical)));

  Sha256 signingKey = hmacSha256("AWS4" + key.secret, day);
  for (const std::string_view part : {region, {"s3"}, {"aws4_request"}}) signingKey = hmacSha256(signingKey, part);
  headers["authorization"] = fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", key.id,
                                         scope, names, hexOf(hmacSha256(signingKey, toSign)));
  return headers;
}

Md5 contentMd5(Deadline deadline, const Content& content) {
  // MD5 is only a checksum here, so it need not come from a FIPS provider, which has none. If the configuration loads
  // no other provider, a library context without a configuration has the default one.
  std::unique_ptr<OSSL_LIB_CTX, void (*)(OSSL_LIB_CTX*)> library(nullptr, OSSL_LIB_CTX_free);
  std::unique_ptr<EVP_MD, void (*)(EVP_MD*)> md5(EVP_MD_fetch(nullptr, "MD5", "-fips"), EVP_MD_free);
  if (!md5) {
    ERR_clear_error();
    library.reset(OSSL_LIB_CTX_new());
    md5.reset(EVP_MD_fetch(library.get(), "MD5", "-fips"));
  }
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  requireDigest(md5 && state && EVP_DigestInit_ex(state.get(), md5.get(), nullptr) == 1, "MD5");
  std::vector<char> buffer(std::min<uint64_t>(content.size, kDigestReadBytes));
  for (uint64_t offset = 0; offset < content.size; offset += buffer.size()) {
    deadline.check();
    buffer.resize(std::min<uint64_t>(buffer.size(), content.size - offset));
    content.read(offset, buffer);
    requireDigest(EVP_DigestUpdate(state.get(), buffer.data(), buffer.size()) == 1, "MD5");
  }
  std::array<uint8_t, 16> digest{};
  requireDigest(EVP_DigestFinal_ex(state.get(), digest.data(), nullptr) == 1, "MD5");
  std::array<uint8_t, 25> base64{};
  const int length = EVP_EncodeBlock(base64.data(), digest.data(), digest.size());
  return {std::string(base64.begin(), base64.begin() + length), hexOf(digest)};
}

}  // namespace mq::stores
