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

std::mutex libraryTlsMutex;
Security libraryTls;  // a command has only one
thread_local bool isCreatingLibraryClient = false;

void useRenewedFiles(SSL* connection) try {
  const std::lock_guard lock(libraryTlsMutex);
  const std::shared_ptr<TlsContext> context = clientTlsOf(libraryTls).context;
  SSL_CTX* native = context->native();
  if (STACK_OF(X509)* chain = nullptr; !context->chain().empty() && SSL_CTX_get0_chain_certs(native, &chain) == 1) {
    SSL_certs_clear(connection);
    SSL_use_cert_and_key(connection, SSL_CTX_get0_certificate(native), SSL_CTX_get0_privatekey(native), chain, 1);
  }
  if (context->authorities().empty()) return;
  SSL_set1_verify_cert_store(connection, SSL_CTX_get_cert_store(native));
  X509_VERIFY_PARAM_set_flags(SSL_get0_param(connection), X509_VERIFY_PARAM_get_flags(SSL_CTX_get0_param(native)));
} catch (const CommandError&) {
  return;  // a renewal is under way, so the files of the command's start are used
}

// librdkafka takes a bootstrap address such as [::1] for a host name, which no certificate has.
void expectIpv6Address(X509_VERIFY_PARAM* checks) {
  const char* expected = X509_VERIFY_PARAM_get0_host(checks, 0);
  const std::string host = expected != nullptr ? expected : "";
  if (host.starts_with('[') && X509_VERIFY_PARAM_set1_ip_asc(checks, host.substr(1, host.size() - 2).c_str()) == 1)
    X509_VERIFY_PARAM_set1_host(checks, nullptr, 0);
}

void onLibraryTlsEvent(const SSL* given, int event, int) {
  if (event != SSL_CB_HANDSHAKE_START) return;
  SSL* connection = const_cast<SSL*>(given);
  useRenewedFiles(connection);
  expectIpv6Address(SSL_get0_param(connection));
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
  const std::lock_guard lock(libraryTlsMutex);
  libraryTls = std::move(own);
}

// librdkafka does not show its SSL_CTX, but OpenSSL announces each new one to those who attach data to such objects.
void followTlsFiles(const std::function<void()>& create) {
  const auto onNewContext = [](void* context, void*, CRYPTO_EX_DATA*, int, long, void*) {
    if (isCreatingLibraryClient) SSL_CTX_set_info_callback(static_cast<SSL_CTX*>(context), onLibraryTlsEvent);
  };
  static std::once_flag once;
  if (const std::lock_guard lock(libraryTlsMutex); libraryTls.usesTls())
    std::call_once(once, [&] { SSL_CTX_get_ex_new_index(0, nullptr, onNewContext, nullptr, nullptr); });
  isCreatingLibraryClient = true;
  create();
  isCreatingLibraryClient = false;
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
