#include "security/client/client_tls.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <filesystem>

#include "base/escape.h"
#include "config/java_security_keys.h"
#include "config/text.h"
#include "runtime/certificates.h"
#include "runtime/system_ca_file.h"

namespace mq::security {
namespace {

constexpr std::string_view kClientTlsProperties[] = {"ssl.ca.location",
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
                                                     "ssl.truststore.password",
                                                     "ssl.enabled.protocols",
                                                     kVerifyProperty};

class ClientTlsBuilder {
 public:
  ClientTlsBuilder(const PropertyMap& given, const ReadFile& read) : given_(given), read_(read) {}

  Result<ClientTls> build() {
    const bool checksHost = !isOff("ssl.endpoint.identification.algorithm", "https", "none");
    TlsOptions options = readOptions();
    if (refusal_) return *refusal_;
    const bool isDirectory = hasAuthorityDirectory(given_);
    const bool trustsSystem =
        options.authorities.empty() && !isDirectory && options.verify != TlsOptions::Verify::never;
    Result<std::shared_ptr<TlsContext>> made = TlsContext::make(std::move(options));
    if (!made) return made.failure();

    SSL_CTX* native = (*made)->native();
    if (trustsSystem) SSL_CTX_set_default_verify_paths(native);
    if (const char* file = caFileUnknownToOpenSsl();
        trustsSystem && file != nullptr && SSL_CTX_load_verify_file(native, file) != 1)
      refuse(fmt::format("cannot load the CA certificates of {} ({}); set ssl.ca.location", file, takeOpenSslError()));
    if (isDirectory) apply("ssl.ca.location", [&](const char* path) { return SSL_CTX_load_verify_dir(native, path); });
    if (!hasIanaSuites(given_))
      apply("ssl.cipher.suites", [&](const char* list) { return SSL_CTX_set_cipher_list(native, list); });
    apply("ssl.curves.list", [&](char* list) { return SSL_CTX_set1_groups_list(native, list); });
    apply("ssl.sigalgs.list", [&](char* list) { return SSL_CTX_set1_sigalgs_list(native, list); });
    apply("ssl.crl.location", [&](const char* path) {
      X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(native), X509_V_FLAG_CRL_CHECK);
      return SSL_CTX_load_verify_file(native, path);
    });
    if (refusal_) return *refusal_;
    return ClientTls{std::move(*made), checksHost};
  }

 private:
  std::string valueOf(std::string_view key) const { return propertyValue(given_, key); }
  bool has(std::string_view key) const { return !valueOf(key).empty(); }
  void refuse(std::string why) {
    if (!refusal_) refusal_.emplace(Error::invalidConfig, std::move(why));
  }

  // Whether the property has the value `off`. Any value but the two is an error.
  bool isOff(std::string_view key, std::string_view on, std::string_view off) {
    const std::string value = config::lowerCase(valueOf(key));
    if (!value.empty() && value != on && value != off) refuse(fmt::format("{} must be {} or {}", key, on, off));
    return value == off;
  }

  TlsOptions readOptions() {
    TlsOptions options{
        .key = fileOrText("ssl.key"),
        .chain = fileOrText("ssl.certificate"),
        .keyPassword = valueOf("ssl.key.password"),
        .verify = isOff(kVerifyProperty, "true", "false") ? TlsOptions::Verify::never : TlsOptions::Verify::always};
    if (has("ssl.keystore.location"))
      options.key = options.chain = file("ssl.keystore.location", "ssl.keystore.password");
    if (has("ssl.ca.location") && valueOf("ssl.ca.location") != "probe" && !hasAuthorityDirectory(given_))
      options.authorities.push_back(file("ssl.ca.location", "ssl.truststore.password"));
    if (has("ssl.ca.pem")) options.authorities.push_back(text("ssl.ca.pem"));
    if (hasIanaSuites(given_)) options.cipherSuites = config::listItems(valueOf("ssl.cipher.suites"));
    if (has("ssl.enabled.protocols")) chooseVersions(options);
    if (options.key.origin.empty() != options.chain.origin.empty())
      refuse("a client certificate needs both ssl.certificate.location and ssl.key.location");
    return options;
  }

  KeyStore file(const std::string& key, std::string_view passwordKey) const {
    return {read_(valueOf(key)), valueOf(key), valueOf(passwordKey), /*isOfClient=*/true};
  }
  KeyStore text(const std::string& key) const {
    return has(key) ? KeyStore{rewrappedPem(valueOf(key)), key} : KeyStore();
  }
  KeyStore fileOrText(const std::string& name) const {
    return has(name + ".location") ? file(name + ".location", "ssl.keystore.password") : text(name + ".pem");
  }

  void chooseVersions(TlsOptions& options) {
    std::vector<std::string> versions =
        config::listItems(config::withoutOldTlsVersions(valueOf("ssl.enabled.protocols")));
    options.allowsTls12 = std::erase(versions, "TLSv1.2") > 0;
    options.allowsTls13 = std::erase(versions, "TLSv1.3") > 0;
    if (!versions.empty() || (!options.allowsTls12 && !options.allowsTls13))
      refuse("ssl.enabled.protocols must list TLSv1.2, TLSv1.3 or both");
  }

  template <class Set>
  void apply(std::string_view key, Set set) {
    std::string value = valueOf(key);
    if (!value.empty() && set(value.data()) != 1)
      refuse(fmt::format("{} cannot be {} ({})", key, quoteShort(value), takeOpenSslError()));
  }

  const PropertyMap& given_;
  const ReadFile& read_;
  std::optional<Failure> refusal_;  // the first one
};

}  // namespace

bool isClientTlsProperty(std::string_view key) { return std::ranges::count(kClientTlsProperties, key) > 0; }

bool hasAuthorityDirectory(const PropertyMap& properties) {
  std::error_code ignored;
  return std::filesystem::is_directory(propertyValue(properties, "ssl.ca.location"), ignored);
}

const char* caFileUnknownToOpenSsl() {
  const bool isChosen = std::getenv(X509_get_default_cert_file_env()) != nullptr ||
                        std::getenv(X509_get_default_cert_dir_env()) != nullptr;
  return isChosen || ::access(X509_get_default_cert_file(), R_OK) == 0 ? nullptr : systemCaFile();
}

bool hasIanaSuites(const PropertyMap& properties) {
  const std::string suites = propertyValue(properties, "ssl.cipher.suites");
  return suites.starts_with("TLS_") && suites.find_first_of(":-") == suites.npos;
}

Result<ClientTls> makeClientTls(const PropertyMap& properties, const ReadFile& read) {
  return ClientTlsBuilder(properties, read).build();
}

}  // namespace mq::security
