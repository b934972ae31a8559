#include "runtime/jks.h"

#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include <kj/common.h>

#include "base/bytes.h"

namespace mq {
namespace {

constexpr size_t kSha1Bytes = SHA_DIGEST_LENGTH;
constexpr uint32_t kKeyTag = 1, kCertificateTag = 2;
constexpr std::string_view kDigestConstant = "Mighty Aphrodite";

// SHA-1 of the password in UTF-16BE, followed by the data. Empty if OpenSSL fails.
std::string passwordDigest(const std::string& password, std::string_view data) {
  int size = 0;
  unsigned char* wide = OPENSSL_utf82uni(password.c_str(), -1, nullptr, &size);
  if (wide == nullptr) return "";
  KJ_DEFER(OPENSSL_free(wide));
  std::string input(asText(Bytes(wide, static_cast<size_t>(size) - 2)));  // without the terminator
  input += data;
  uint8_t digest[kSha1Bytes];
  if (EVP_Digest(input.data(), input.size(), digest, nullptr, EVP_sha1(), nullptr) != 1) return "";
  return std::string(asText(digest));
}

Certificate takeCertificate(ByteReader& reader, uint32_t version) {
  if (version == 2) reader.skip(reader.uint16());  // the type, "X.509"
  const std::string_view der = reader.text(reader.uint32());
  Certificate certificate(reader.ok() ? fromDer(d2i_X509, der) : nullptr);
  if (certificate == nullptr) reader.fail();
  return certificate;
}

}  // namespace

Result<JksStore> JksStore::parse(std::string_view bytes) {
  ByteReader reader(asBytes(bytes));
  if (reader.text(kJksMagic.size()) != kJksMagic) reader.fail();
  const uint32_t version = reader.uint32();
  if (version != 1 && version != 2) reader.fail();
  JksStore store;
  for (uint32_t entries = reader.uint32(); entries > 0 && reader.ok(); --entries) {
    const uint32_t tag = reader.uint32();
    reader.skip(reader.uint16() + sizeof(int64_t));  // the alias and the date
    if (tag == kCertificateTag) {
      store.trusted.push_back(takeCertificate(reader, version));
    } else if (tag == kKeyTag) {
      KeyEntry entry{reader.text(reader.uint32())};
      for (uint32_t left = reader.uint32(); left > 0 && reader.ok(); --left)
        entry.chain.push_back(takeCertificate(reader, version));
      if (!entry.chain.empty()) store.keys.push_back(std::move(entry));
    } else {
      reader.fail();
    }
  }
  store.content = bytes.substr(0, reader.position());
  store.digest = reader.text(kSha1Bytes);
  if (!reader.ok()) return failure(Error::invalidConfig, "is a JKS store that is incomplete or damaged");
  return store;
}

bool JksStore::matchesPassword(const std::string& password) const {
  return passwordDigest(password, std::string(kDigestConstant).append(content)) == digest;
}

// The data is a salt, the key XORed with a chain of digests that begins at the salt, and a digest of the plain key.
PrivateKey JksStore::KeyEntry::decrypt(const std::string& password) const {
  const OpenSslOwned<X509_SIG, X509_SIG_free> envelope(fromDer(d2i_X509_SIG, encrypted));
  if (envelope == nullptr) return nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(envelope.get(), nullptr, &octets);
  const std::string_view data =
      asText(Bytes(ASN1_STRING_get0_data(octets), static_cast<size_t>(ASN1_STRING_length(octets))));
  if (data.size() <= 2 * kSha1Bytes) return nullptr;
  std::string mask(data.substr(0, kSha1Bytes)), plain(data.substr(kSha1Bytes, data.size() - 2 * kSha1Bytes));
  for (size_t at = 0; at < plain.size(); ++at) {
    if (at % kSha1Bytes == 0) mask = passwordDigest(password, mask);
    if (mask.empty()) return nullptr;
    plain[at] = static_cast<char>(plain[at] ^ mask[at % kSha1Bytes]);
  }
  if (passwordDigest(password, plain) != data.substr(data.size() - kSha1Bytes)) return nullptr;
  const OpenSslOwned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> key(fromDer(d2i_PKCS8_PRIV_KEY_INFO, plain));
  return PrivateKey(key != nullptr ? EVP_PKCS82PKEY(key.get()) : nullptr);
}

}  // namespace mq
