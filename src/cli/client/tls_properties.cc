#include "cli/client/tls_properties.h"

#include <openssl/pkcs12.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "base/escape.h"
#include "cli/client/security_errors.h"
#include "cli/small_files.h"
#include "runtime/certificates.h"
#include "runtime/tls_session.h"

namespace mq::cli {
namespace {

constexpr std::string_view kThinTlsProperties[] = {"ssl.ca.location",
                                                   "ssl.ca.pem",
                                                   "ssl.certificate.location",
                                                   "ssl.certificate.pem",
                                                   "ssl.key.location",
                                                   "ssl.key.pem",
                                                   "ssl.key.password",
                                                   "ssl.keystore.location",
                                                   "ssl.keystore.password",
                                                   "ssl.cipher.suites",
                                                   "ssl.curves.list",
                                                   "ssl.sigalgs.list",
                                                   "ssl.crl.location",
                                                   "ssl.endpoint.identification.algorithm",
                                                   kVerifyProperty};

class TlsProperties {
 public:
  explicit TlsProperties(const Security& security) : given_(security.tls) {}

  std::string valueOf(std::string_view key) const {
    const auto found = given_.find(key);
    return found == given_.end() ? "" : found->second;
  }

  // Whether the property has the value `off`. Any value but the two is an error.
  bool isOff(std::string_view key, std::string_view on, std::string_view off) const {
    const std::string value = valueOf(key);
    auto is = [&](std::string_view word) { return ::strcasecmp(value.c_str(), std::string(word).c_str()) == 0; };
    if (!value.empty() && !is(on) && !is(off)) refuseSecurityProperty(fmt::format("{} must be {} or {}", key, on, off));
    return is(off);
  }

  std::shared_ptr<TlsContext> context() const {
    const std::string location = valueOf("ssl.ca.location");
    std::error_code ignored;
    const bool isDirectory = std::filesystem::is_directory(location, ignored);
    TlsOptions options{
        .key = pem("ssl.key"),
        .chain = pem("ssl.certificate"),
        .keyPassword = valueOf("ssl.key.password"),
        .authorities = isDirectory || location == "probe" ? Pem() : pem("ssl.ca"),
        .verify = isOff(kVerifyProperty, "true", "false") ? TlsOptions::Verify::never : TlsOptions::Verify::always};
    if (!valueOf("ssl.keystore.location").empty()) options.key = options.chain = keystore();
    if (options.key.origin.empty() != options.chain.origin.empty())
      refuseSecurityProperty("a client certificate needs both ssl.certificate.location and ssl.key.location");
    const bool trustsSystem =
        options.authorities.origin.empty() && !isDirectory && options.verify != TlsOptions::Verify::never;
    Result<std::shared_ptr<TlsContext>> made = TlsContext::make(std::move(options));
    if (!made) refuseSecurityProperty(made.failure().message);

    SSL_CTX* native = (*made)->native();
    if (trustsSystem) SSL_CTX_set_default_verify_paths(native);
    if (isDirectory) apply("ssl.ca.location", [&](const char* path) { return SSL_CTX_load_verify_dir(native, path); });
    apply("ssl.cipher.suites", [&](const char* list) { return SSL_CTX_set_cipher_list(native, list); });
    apply("ssl.curves.list", [&](char* list) { return SSL_CTX_set1_groups_list(native, list); });
    apply("ssl.sigalgs.list", [&](char* list) { return SSL_CTX_set1_sigalgs_list(native, list); });
    apply("ssl.crl.location", [&](const char* path) {
      X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(native), X509_V_FLAG_CRL_CHECK);
      return SSL_CTX_load_verify_file(native, path);
    });
    return std::move(*made);
  }

 private:
  // From NAME.location or NAME.pem.
  Pem pem(const std::string& name) const {
    if (const std::string path = valueOf(name + ".location"); !path.empty()) return {readSmallFile(path), path};
    const std::string text = valueOf(name + ".pem");
    return text.empty() ? Pem() : Pem{rewrappedPem(text), name + ".pem"};
  }

  // The key and the chain of a PKCS12 file.
  Pem keystore() const {
    const std::string path = valueOf("ssl.keystore.location"), bytes = readSmallFile(path);
    const auto* begin = reinterpret_cast<const unsigned char*>(bytes.data());
    const OpenSslOwned<PKCS12, PKCS12_free> store(d2i_PKCS12(nullptr, &begin, std::ssize(bytes)));
    EVP_PKEY* key = nullptr;
    X509* own = nullptr;
    STACK_OF(X509)* issuers = nullptr;
    if (store != nullptr) PKCS12_parse(store.get(), valueOf("ssl.keystore.password").c_str(), &key, &own, &issuers);
    const PrivateKey ownedKey(key);
    const Certificate ownedCertificate(own);
    if (key == nullptr || own == nullptr) {
      refuseSecurityProperty(fmt::format("{} is not a PKCS12 file with a key, or ssl.keystore.password is wrong ({})",
                                         path, takeOpenSslError()));
    }
    std::string text = pemOf(*key) + pemOf(*own);
    while (const Certificate issuer{sk_X509_shift(issuers)}) text += pemOf(*issuer);
    sk_X509_free(issuers);
    return {std::move(text), path};
  }

  template <class Set>
  void apply(std::string_view key, Set set) const {
    std::string value = valueOf(key);
    if (!value.empty() && set(value.data()) != 1)
      refuseSecurityProperty(fmt::format("{} cannot be {} ({})", key, quoteShort(value), takeOpenSslError()));
  }

  const decltype(Security::tls)& given_;
};

}  // namespace

std::string libraryOnlyTlsProperty(const Security& security) {
  for (const auto& [key, value] : security.tls) {
    if (std::ranges::count(kThinTlsProperties, key) == 0) return key;
  }
  return "";
}

std::unique_ptr<TlsSession> makeTlsSession(const Security& security, const std::string& host) {
  if (const std::string key = libraryOnlyTlsProperty(security); !key.empty())
    refuseSecurityProperty(fmt::format("this command does not support {}", quoteShort(key)));
  const TlsProperties properties(security);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::make_unique<TlsSession>(
      properties.context(),
      TlsSession::Options{.role = TlsSession::Role::client,
                          .host = host,
                          .checksHost = !properties.isOff("ssl.endpoint.identification.algorithm", "https", "none"),
                          .now = WallMs(std::chrono::duration_cast<std::chrono::milliseconds>(now).count())});
}

}  // namespace mq::cli
