#include "cli/client/tls_properties.h"

#include <openssl/ssl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <chrono>
#include <cstring>
#include <mutex>

#include "base/escape.h"
#include "cli/client/security_errors.h"
#include "cli/small_files.h"
#include "runtime/certificates.h"
#include "runtime/tls_session.h"
#include "security/client/client_tls.h"

namespace mq::cli {
namespace {

security::ClientTls clientTlsOf(const Security& security) {
  Result<security::ClientTls> made = security::makeClientTls(security.tls, readSmallFile);
  if (!made) refuseSecurityProperty(made.failure().message);
  return std::move(*made);
}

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
  auto set = [&](const char* key, const char* value) {
    if (char error[512]; rd_kafka_conf_set(conf, key, value, error, sizeof error) != RD_KAFKA_CONF_OK)
      refuseSecurityProperty(error);
  };
  const bool namesCas = !security::propertyValue(security.tls, "ssl.ca.location").empty() ||
                        !security::propertyValue(security.tls, "ssl.ca.pem").empty();
  if (const char* file = security::caFileUnknownToOpenSsl(); file != nullptr && !namesCas) set("ssl.ca.location", file);
  Security own = security;
  // These may need the provider or engine, which only librdkafka loads.
  if (!libraryOnlyTlsProperty(security).empty())
    for (const char* key : {"ssl.key.location", "ssl.key.pem", "ssl.certificate.location", "ssl.certificate.pem",
                            "ssl.curves.list", "ssl.sigalgs.list"})
      own.tls.erase(key);
  const std::shared_ptr<TlsContext> context = clientTlsOf(own).context;
  const TlsCertificates& certificates = context->certificates();
  if (!certificates.chain.empty()) {
    for (const char* key : {"ssl.keystore.location", "ssl.key.location", "ssl.certificate.pem"}) set(key, nullptr);
    set("ssl.certificate.location", certificateFile(certificates.chain).c_str());
    set("ssl.key.pem", pemOf(*SSL_CTX_get0_privatekey(context->native())).c_str());
  }
  if (!certificates.authorities.empty() && !security::hasAuthorityDirectory(security.tls)) {
    // Without this mark, librdkafka trusts an intermediate authority only together with its root.
    for (const Certificate& each : certificates.authorities)
      X509_add1_trust_object(each.get(), OBJ_nid2obj(NID_server_auth));
    set("ssl.ca.pem", nullptr);
    set("ssl.ca.location", certificateFile(certificates.authorities).c_str());
  }
  if (security::hasIanaSuites(security.tls) || !security::propertyValue(security.tls, "ssl.enabled.protocols").empty())
    set("ssl.cipher.suites", tls12SuitesOf(context->native()).c_str());
}

std::string libraryOnlyTlsProperty(const Security& security) {
  for (const auto& [key, value] : security.tls) {
    if (!security::isClientTlsProperty(key)) return key;
  }
  return "";
}

std::unique_ptr<TlsSession> makeTlsSession(const Security& security, const std::string& host) {
  if (const std::string key = libraryOnlyTlsProperty(security); !key.empty())
    refuseSecurityProperty(fmt::format("this command does not support {}", quoteShort(key)));
  const security::ClientTls tls = clientTlsOf(security);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::make_unique<TlsSession>(
      tls.context,
      TlsSession::Options{.role = TlsSession::Role::client,
                          .host = host,
                          .checksHost = tls.checksHost,
                          .now = WallMs(std::chrono::duration_cast<std::chrono::milliseconds>(now).count())});
}

}  // namespace mq::cli
