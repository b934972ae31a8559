#include "cli/client/tls_properties.h"

#include <openssl/ssl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <mutex>

#include "base/escape.h"
#include "cli/client/security_errors.h"
#include "cli/small_files.h"
#include "config/java_security_keys.h"
#include "config/text.h"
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

  bool has(std::string_view key) const { return !valueOf(key).empty(); }
  bool hasAuthorityDirectory() const {
    std::error_code ignored;
    return std::filesystem::is_directory(valueOf("ssl.ca.location"), ignored);
  }
  bool hasAuthorityFile() const {
    return has("ssl.ca.location") && valueOf("ssl.ca.location") != "probe" && !hasAuthorityDirectory();
  }
  // Java lists IANA's names, and librdkafka takes OpenSSL's.
  bool hasIanaSuites() const {
    const std::string suites = valueOf("ssl.cipher.suites");
    return suites.starts_with("TLS_") && suites.find_first_of(":-") == suites.npos;
  }

  std::shared_ptr<TlsContext> context() const {
    const bool isDirectory = hasAuthorityDirectory();
    TlsOptions options{
        .key = fileOrText("ssl.key"),
        .chain = fileOrText("ssl.certificate"),
        .keyPassword = valueOf("ssl.key.password"),
        .verify = isOff(kVerifyProperty, "true", "false") ? TlsOptions::Verify::never : TlsOptions::Verify::always};
    if (has("ssl.keystore.location"))
      options.key = options.chain = file("ssl.keystore.location", "ssl.keystore.password");
    if (hasAuthorityFile()) options.authorities.push_back(file("ssl.ca.location", "ssl.truststore.password"));
    if (has("ssl.ca.pem")) options.authorities.push_back(text("ssl.ca.pem"));
    if (hasIanaSuites()) options.cipherSuites = config::listItems(valueOf("ssl.cipher.suites"));
    if (has("ssl.enabled.protocols")) chooseVersions(options);
    if (options.key.origin.empty() != options.chain.origin.empty())
      refuseSecurityProperty("a client certificate needs both ssl.certificate.location and ssl.key.location");
    const bool trustsSystem =
        options.authorities.empty() && !isDirectory && options.verify != TlsOptions::Verify::never;
    Result<std::shared_ptr<TlsContext>> made = TlsContext::make(std::move(options));
    if (!made) refuseSecurityProperty(made.failure().message);

    SSL_CTX* native = (*made)->native();
    if (trustsSystem) SSL_CTX_set_default_verify_paths(native);
    if (isDirectory) apply("ssl.ca.location", [&](const char* path) { return SSL_CTX_load_verify_dir(native, path); });
    if (!hasIanaSuites())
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
  KeyStore file(const std::string& key, std::string_view passwordKey) const {
    return {readSmallFile(valueOf(key)), valueOf(key), valueOf(passwordKey)};
  }
  KeyStore text(const std::string& key) const {
    return has(key) ? KeyStore{rewrappedPem(valueOf(key)), key} : KeyStore();
  }
  KeyStore fileOrText(const std::string& name) const {
    return has(name + ".location") ? file(name + ".location", "ssl.keystore.password") : text(name + ".pem");
  }

  void chooseVersions(TlsOptions& options) const {
    std::vector<std::string> versions =
        config::listItems(config::withoutOldTlsVersions(valueOf("ssl.enabled.protocols")));
    options.allowsTls12 = std::erase(versions, "TLSv1.2") > 0;
    options.allowsTls13 = std::erase(versions, "TLSv1.3") > 0;
    if (!versions.empty() || (!options.allowsTls12 && !options.allowsTls13))
      refuseSecurityProperty("ssl.enabled.protocols must list TLSv1.2, TLSv1.3 or both");
  }

  template <class Set>
  void apply(std::string_view key, Set set) const {
    std::string value = valueOf(key);
    if (!value.empty() && set(value.data()) != 1)
      refuseSecurityProperty(fmt::format("{} cannot be {} ({})", key, quoteShort(value), takeOpenSslError()));
  }

  const decltype(Security::tls)& given_;
};

// The path of a file in memory that lasts as long as the process. librdkafka 2.0 reads a chain only from a PEM file.
std::string certificateFile(const std::vector<Certificate>& certificates) {
  static std::mutex mutex;
  static std::map<std::string, std::string> paths;
  std::string text;
  for (const Certificate& certificate : certificates) text += pemOf(*certificate);
  const std::lock_guard lock(mutex);
  std::string& path = paths[text];
  if (!path.empty()) return path;
  const int descriptor = ::memfd_create("certificates", MFD_CLOEXEC);
  if (descriptor < 0 || ::write(descriptor, text.data(), text.size()) != std::ssize(text))
    fail(exitFailed, "cannot pass the certificates to librdkafka: {}", std::strerror(errno));
  return path = fmt::format("/proc/self/fd/{}", descriptor);
}

// librdkafka has no setting for TLS versions. Suites that need a pre-shared key leave it only TLS 1.3.
std::string tls12SuitesOf(SSL_CTX* native) {
  if (SSL_CTX_get_min_proto_version(native) == TLS1_3_VERSION) return "kPSK+AESGCM";
  std::string list;
  const STACK_OF(SSL_CIPHER)* suites = SSL_CTX_get_ciphers(native);
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
    const std::string_view name = SSL_CIPHER_get_name(sk_SSL_CIPHER_value(suites, i));
    if (!name.starts_with("TLS_")) list.append(list.empty() ? "" : ":").append(name);
  }
  return list;
}

}  // namespace

void configureLibraryTls(const Security& security, rd_kafka_conf_t* conf) {
  if (!security.usesTls()) return;
  if (const std::string other = libraryOnlyTlsProperty(security); !other.empty()) {
    for (const auto& [key, value] : security.tls)
      if (isOwnTlsProperty(key))
        refuseSecurityProperty(fmt::format("{} cannot be used with {}", key, quoteShort(other)));
    return;
  }
  auto set = [&](const char* key, const char* value) {
    if (char error[512]; rd_kafka_conf_set(conf, key, value, error, sizeof error) != RD_KAFKA_CONF_OK)
      refuseSecurityProperty(error);
  };
  const TlsProperties properties(security);
  const std::shared_ptr<TlsContext> context = properties.context();
  const TlsCertificates& certificates = context->certificates();
  if (!certificates.chain.empty()) {
    for (const char* key : {"ssl.keystore.location", "ssl.key.location", "ssl.certificate.pem"}) set(key, nullptr);
    set("ssl.certificate.location", certificateFile(certificates.chain).c_str());
    set("ssl.key.pem", pemOf(*SSL_CTX_get0_privatekey(context->native())).c_str());
  }
  if (!certificates.authorities.empty() && !properties.hasAuthorityDirectory()) {
    // Without this mark, librdkafka trusts an intermediate authority only together with its root.
    for (const Certificate& each : certificates.authorities)
      X509_add1_trust_object(each.get(), OBJ_nid2obj(NID_server_auth));
    set("ssl.ca.pem", nullptr);
    set("ssl.ca.location", certificateFile(certificates.authorities).c_str());
  }
  if (properties.hasIanaSuites() || properties.has("ssl.enabled.protocols"))
    set("ssl.cipher.suites", tls12SuitesOf(context->native()).c_str());
}

std::string libraryOnlyTlsProperty(const Security& security) {
  for (const auto& [key, value] : security.tls) {
    if (std::ranges::count(kThinTlsProperties, key) == 0 && !isOwnTlsProperty(key)) return key;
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
