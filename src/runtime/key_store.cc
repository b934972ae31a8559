#include "runtime/key_store.h"

#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include <kj/common.h>

#include "base/bytes.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "base/wording.h"
#include "runtime/jks.h"

namespace mq {
namespace {

constexpr const char* kJavaTrustedEntry = "2.16.840.1.113894.746875.1.1";

enum class StorePart : uint8_t { key, chain, authorities };

struct StoreContent {
  PrivateKey key;
  std::vector<Certificate> certificates;
  bool hasEntries = false;  // PKCS12 or JKS
};

Failure missingKey(bool isEncrypted) {
  return {Error::invalidConfig,
          isEncrypted ? "has a private key that neither ssl.key.password nor ssl.keystore.password decrypts"
                      : "contains no private key"};
}

// Java 8 encrypts certificates with RC2, which only OpenSSL's legacy provider has.
bool loadLegacyCiphers() {
  static const OSSL_PROVIDER* const provider = [] {
    // A package that brings its own libcrypto has the matching provider beside it.
    Dl_info library{};
    const std::string path = dladdr(OpenSSL_version(OPENSSL_VERSION), &library) != 0 ? library.dli_fname : "";
    auto load = [](const std::string& name) {
      return OSSL_PROVIDER_try_load(nullptr, name.c_str(), /*retain_fallbacks=*/1);
    };
    const OSSL_PROVIDER* own = path.starts_with('/') ? load(path.substr(0, path.rfind('/')) + "/legacy.so") : nullptr;
    return own != nullptr ? own : load("legacy");
  }();
  return provider != nullptr;
}

class Pkcs12Reader {
 public:
  Pkcs12Reader(const std::string& password, const std::string& keyPassword, StorePart part)
      : password_(password.c_str()), keyPassword_(keyPassword), part_(part) {}

  Result<StoreContent> read(PKCS12& store) && {
    const bool hasMac = PKCS12_mac_present(&store) == 1;
    ERR_clear_error();
    bool isVerified = hasMac && PKCS12_verify_mac(&store, password_, -1) == 1;
    if (hasMac && !isVerified) {
      const bool hasNoVerdict = ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_MAC_GENERATION_ERROR;
      if (*password_ != '\0') return hasNoVerdict ? uncheckedPassword() : wrongPassword();
      password_ = nullptr;  // PKCS12 has two encodings of the empty password
      isVerified = PKCS12_verify_mac(&store, nullptr, 0) == 1;
    }
    STACK_OF(PKCS7)* safes = PKCS12_unpack_authsafes(&store);
    KJ_DEFER(sk_PKCS7_pop_free(safes, PKCS7_free));
    for (int i = 0; i < sk_PKCS7_num(safes); ++i) {
      PKCS7* safe = sk_PKCS7_value(safes, i);
      if (readSafe(safe) || (loadLegacyCiphers() && readSafe(safe))) continue;
      if (!isVerified) return wrongPassword();
      return failure(Error::invalidConfig,
                     "is encrypted with a legacy cipher such as RC2, which this OpenSSL lacks; install its legacy "
                     "provider, or export the store again with AES");
    }
    if (part_ == StorePart::key && content_.key == nullptr) return missingKey(hasKey_);
    if (part_ != StorePart::authorities || !hasKey_)
      std::ranges::move(unmarked_, std::back_inserter(content_.certificates));
    if (part_ != StorePart::key && content_.certificates.empty())
      return failure(Error::invalidConfig, "contains no certificate");
    return std::move(content_);
  }

 private:
  static Failure uncheckedPassword() {
    return failure(Error::invalidConfig,
                   "is a PKCS12 store whose password cannot be checked, because this OpenSSL lacks the algorithm of "
                   "its MAC, as it does in FIPS mode; convert the store to PEM");
  }

  Failure wrongPassword() const {
    return failure(Error::invalidConfig, "is a PKCS12 store, and ssl.{}store.password is missing or wrong",
                   part_ == StorePart::authorities ? "trust" : "key");
  }

  bool readSafe(PKCS7* safe) {
    STACK_OF(PKCS12_SAFEBAG)* bags =
        PKCS7_type_is_encrypted(safe) ? PKCS12_unpack_p7encdata(safe, password_, -1) : PKCS12_unpack_p7data(safe);
    KJ_DEFER(sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free));
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) readBag(sk_PKCS12_SAFEBAG_value(bags, i));
    return bags != nullptr;
  }

  void readBag(const PKCS12_SAFEBAG* bag) {
    const int type = PKCS12_SAFEBAG_get_nid(bag);
    if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag) {
      if (!std::exchange(hasKey_, true) && part_ == StorePart::key) content_.key = keyOf(bag);
    } else if (Certificate certificate{PKCS12_SAFEBAG_get1_cert(bag)}) {
      const OpenSslOwned<ASN1_OBJECT, ASN1_OBJECT_free> trusted(OBJ_txt2obj(kJavaTrustedEntry, 1));
      const bool isEntry = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr ||
                           X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), trusted.get(), -1) >= 0;
      (isEntry ? content_.certificates : unmarked_).push_back(std::move(certificate));
    }
  }

  PrivateKey keyOf(const PKCS12_SAFEBAG* bag) const {
    if (const PKCS8_PRIV_KEY_INFO* plain = PKCS12_SAFEBAG_get0_p8inf(bag)) return PrivateKey(EVP_PKCS82PKEY(plain));
    for (const char* password : {password_, keyPassword_.c_str()}) {
      const OpenSslOwned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> key(PKCS12_decrypt_skey(bag, password, -1));
      if (key != nullptr) return PrivateKey(EVP_PKCS82PKEY(key.get()));
    }
    return nullptr;
  }

  const char* password_;
  const std::string& keyPassword_;
  const StorePart part_;
  StoreContent content_{.hasEntries = true};
  std::vector<Certificate> unmarked_;  // neither a key's own certificate nor marked as trusted
  bool hasKey_ = false;
};

// The entries of a JKS store are in no order that its owner chooses, so keys that suit TLS come first, and of those the
// one that expires last.
auto rankOf(const JksStore::KeyEntry& entry, const KeyStore& store) {
  X509& own = *entry.chain.front();
  const EVP_PKEY* key = X509_get0_pubkey(&own);
  const uint32_t usage = X509_get_extended_key_usage(&own);
  const bool isForServer = (usage & XKU_SSL_SERVER) != 0, isForClient = (usage & XKU_SSL_CLIENT) != 0;
  const bool isUsable =
      key != nullptr && EVP_PKEY_is_a(key, "DSA") != 1 && (store.isOfClient ? isForClient : isForServer);
  // A node is also a client of its peers. A key for both uses in a client's store may be a broker's.
  const bool isPreferred = store.isOfClient ? !isForServer : isForClient;
  return std::tuple(!isUsable, X509_cmp_current_time(X509_get0_notAfter(&own)) < 0,
                    X509_cmp_current_time(X509_get0_notBefore(&own)) > 0, X509_self_signed(&own, 0) == 1, !isPreferred,
                    -validityOf(own).until.value());
}

// The same key may have several certificates, so their order counts too.
void rankKeys(JksStore& jks, const KeyStore& store) {
  std::multimap<decltype(rankOf(jks.keys.front(), store)), JksStore::KeyEntry> ranked;
  for (JksStore::KeyEntry& entry : jks.keys) {
    const auto rank = rankOf(entry, store);
    ranked.emplace(rank, std::move(entry));
  }
  jks.keys.clear();
  for (auto& [rank, entry] : ranked) jks.keys.push_back(std::move(entry));
}

PrivateKey chooseKey(const JksStore& jks, const KeyStore& store, const std::string& keyPassword) {
  for (const std::string* password : {&keyPassword, &store.password})
    for (const JksStore::KeyEntry& entry : jks.keys)
      if (PrivateKey key = entry.decrypt(*password)) return key;
  return nullptr;
}

Result<StoreContent> decodeJks(const KeyStore& store, StorePart part, const std::string& keyPassword) {
  Result<JksStore> jks = JksStore::parse(store.bytes);
  if (!jks) return jks.failure();
  // As in Java, the certificates can be read without a password.
  if (!store.password.empty() && !jks->matchesPassword(store.password)) {
    return failure(Error::invalidConfig, "is a JKS store, and ssl.{}store.password is wrong or the file is damaged",
                   part == StorePart::authorities ? "trust" : "key");
  }
  rankKeys(*jks, store);
  StoreContent content{.hasEntries = true};
  if (part == StorePart::key) {
    content.key = chooseKey(*jks, store, keyPassword);
    if (content.key == nullptr) return missingKey(!jks->keys.empty());
    return content;
  }
  for (JksStore::KeyEntry& entry : jks->keys) {
    if (part == StorePart::authorities) entry.chain.resize(1);
    std::ranges::move(entry.chain, std::back_inserter(content.certificates));
  }
  std::ranges::move(jks->trusted, std::back_inserter(content.certificates));
  if (content.certificates.empty()) return failure(Error::invalidConfig, "contains no certificate");
  return content;
}

Result<StoreContent> decodeStore(const KeyStore& store, StorePart part, const std::string& keyPassword) {
  if (store.bytes.starts_with(kJksMagic)) return decodeJks(store, part, keyPassword);
  if (store.bytes.starts_with("\xce\xce\xce\xce")) {
    return failure(Error::invalidConfig,
                   "is a JCEKS store, but mq reads PEM, PKCS12 and JKS (`keytool -importkeystore -srckeystore {} "
                   "-srcstoretype JCEKS -destkeystore {} -deststoretype PKCS12` converts it)",
                   shellWord(store.origin), shellWord(store.origin + ".p12"));
  }
  if (const OpenSslOwned<PKCS12, PKCS12_free> pkcs12{fromDer(d2i_PKCS12, store.bytes)})
    return Pkcs12Reader(store.password, keyPassword, part).read(*pkcs12);

  StoreContent content;
  if (Certificate certificate{fromDer(d2i_X509, store.bytes)}; certificate != nullptr && part != StorePart::key) {
    content.certificates.push_back(std::move(certificate));
    return content;
  }
  if (store.bytes.starts_with("\x30\x82")) return failure(Error::invalidConfig, "is incomplete, or not PEM or PKCS12");
  const std::string text = decodeTextFile(store.bytes, InvalidUtf8::keep).value_or(store.bytes);
  if (part == StorePart::key) {
    Result<PrivateKey> key = readPrivateKey(text, keyPassword);
    if (!key) return key.failure();
    content.key = std::move(*key);
  } else {
    Result<std::vector<Certificate>> certificates = readCertificates(text);
    if (!certificates) return certificates.failure();
    content.certificates = std::move(*certificates);
  }
  return content;
}

Result<StoreContent> readStore(const KeyStore& store, StorePart part, const std::string& keyPassword = {}) {
  KJ_DEFER(ERR_clear_error());
  Result<StoreContent> content = decodeStore(store, part, keyPassword);
  if (!content) return failure(Error::invalidConfig, "{} {}", store.origin, content.failure().message);
  return content;
}

}  // namespace

Result<KeyAndChain> readKeyAndChain(const KeyStore& key, const KeyStore& chain, const std::string& keyPassword) {
  Result<StoreContent> ofChain = readStore(chain, StorePart::chain);
  if (!ofChain) return ofChain.failure();
  Result<StoreContent> ofKey = readStore(key, StorePart::key, keyPassword);
  if (!ofKey) return ofKey.failure();

  KJ_DEFER(ERR_clear_error());
  KeyAndChain own{.key = std::move(ofKey->key)};
  std::vector<Certificate>& left = ofChain->certificates;
  auto next = std::ranges::find_if(
      left, [&](const Certificate& each) { return X509_check_private_key(each.get(), own.key.get()) == 1; });
  if (next == left.end()) {
    return failure(Error::invalidConfig, "{} has a private key that does not match the certificate {}", key.origin,
                   quoteShort(titleOf(*left.front())));
  }
  while (next != left.end()) {
    own.chain.push_back(std::move(*next));
    left.erase(next);
    X509& last = *own.chain.back();
    std::erase_if(left, [&](const Certificate& each) { return X509_cmp(each.get(), &last) == 0; });
    next = std::ranges::find_if(left, [&](const Certificate& each) { return hasIssued(*each, last); });
  }
  // The rest of a PEM file may be a second path to a root. The rest of any other store belongs to other entries.
  if (!ofChain->hasEntries) std::ranges::move(left, std::back_inserter(own.chain));
  return own;
}

Result<std::vector<Certificate>> readAuthorities(const KeyStore& store) {
  Result<StoreContent> content = readStore(store, StorePart::authorities);
  if (!content) return content.failure();
  return std::move(content->certificates);
}

}  // namespace mq
