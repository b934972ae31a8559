#include "runtime/tls_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "base/escape.h"
#include "runtime/certificates.h"

namespace mq {
namespace {

// AES-128 comes first because it is the fastest on processors with AES instructions.
constexpr const char* kTls13Suites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr const char* kTls12Suites = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr long kCertificateListBytesMax = 32 << 10;

Result<void> useProtocols(SSL_CTX* native, const TlsOptions& options) {
  std::string tls12 = kTls12Suites, tls13 = kTls13Suites;
  if (!options.cipherSuites.empty()) tls12 = tls13 = "";
  for (const std::string& suite : options.cipherSuites) {
    const std::string_view name = OPENSSL_cipher_name(suite.c_str());
    if (name == "(NONE)" || suite.contains("_NULL_") || suite.contains("_anon_")) {
      return failure(Error::invalidConfig,
                     "ssl.cipher.suites: {} is unknown or insecure; use IANA names such as TLS_AES_256_GCM_SHA384",
                     quoteShort(suite));
    }
    std::string& list = suite.contains("_WITH_") ? tls12 : tls13;
    list.append(list.empty() ? "" : ":").append(name);
  }
  const bool hasTls12 = options.allowsTls12 && !tls12.empty(), hasTls13 = options.allowsTls13 && !tls13.empty();
  if (!hasTls12 && !hasTls13)
    return failure(Error::invalidConfig, "ssl.cipher.suites has no suite for a version in ssl.enabled.protocols");
  SSL_CTX_set_min_proto_version(native, hasTls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(native, hasTls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  if ((hasTls12 && SSL_CTX_set_cipher_list(native, tls12.c_str()) != 1) ||
      (hasTls13 && SSL_CTX_set_ciphersuites(native, tls13.c_str()) != 1))
    return failure(Error::invalidConfig, "ssl.cipher.suites: {}", takeOpenSslError());
  return {};
}

TlsContext::CertificateFacts factsOf(const X509& certificate) {
  const Validity validity = validityOf(certificate);
  return {subjectOf(certificate), validity.from, validity.until};
}

Failure unusable(const Pem& pem, std::string_view why) {
  return failure(Error::invalidConfig, "{} {}", pem.origin, why);
}

}  // namespace

struct TlsContext::Authorities {
  std::vector<Certificate> certificates;
};

TlsContext::TlsContext() : native_(SSL_CTX_new(TLS_method())), authorities_(std::make_unique<Authorities>()) {}
TlsContext::~TlsContext() { SSL_CTX_free(native_); }

Result<std::shared_ptr<TlsContext>> TlsContext::make(TlsOptions options) {
  ERR_clear_error();
  std::shared_ptr<TlsContext> context(new TlsContext);
  SSL_CTX* native = context->native_;
  if (native == nullptr) return failure(Error::invalidConfig, "cannot set up OpenSSL: {}", takeOpenSslError());
  // Sessions are not resumed, so every connection is checked against the current authorities.
  SSL_CTX_set_options(
      native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(native, kCertificateListBytesMax);
  SSL_CTX_set_dh_auto(native, 1);
  // As in Java, every certificate of a truststore is trusted, also an intermediate one.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(native), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(native,
                     options.verify == TlsOptions::Verify::never ? SSL_VERIFY_NONE
                     : options.verify == TlsOptions::Verify::ifPresented
                         ? SSL_VERIFY_PEER
                         : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
  Result<void> done = useProtocols(native, options);
  if (done && !options.key.origin.empty()) done = context->useCertificate(options);
  if (done && !options.authorities.origin.empty()) done = context->useAuthorities(options.authorities);
  if (!done) return done.failure();
  context->nameOf_ = std::move(options.nameOf);
  return context;
}

Result<void> TlsContext::useCertificate(const TlsOptions& options) {
  Result<std::vector<Certificate>> chain = readCertificates(options.chain.text);
  if (!chain) return unusable(options.chain, chain.failure().message);
  Result<PrivateKey> key = readPrivateKey(options.key.text, options.keyPassword);
  if (!key) return unusable(options.key, key.failure().message);
  for (const Certificate& certificate : *chain) chain_.push_back(factsOf(*certificate));
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return unusable(options.key, fmt::format("has a private key that does not match the certificate {}",
                                             quoteShort(chain_.front().subject)));
  }
  bool isUsed = SSL_CTX_use_cert_and_key(native_, chain->front().get(), key->get(), nullptr, 1) == 1 &&
                SSL_CTX_select_current_cert(native_, chain->front().get()) == 1;
  for (size_t i = 1; isUsed && i < chain->size(); ++i)
    isUsed = SSL_CTX_add1_chain_cert(native_, (*chain)[i].get()) == 1;
  if (!isUsed) return unusable(options.chain, fmt::format("cannot be used ({})", takeOpenSslError()));
  return {};
}

Result<void> TlsContext::useAuthorities(const Pem& pem) {
  Result<std::vector<Certificate>> certificates = readCertificates(pem.text);
  if (!certificates) return unusable(pem, certificates.failure().message);
  for (const Certificate& certificate : *certificates) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(native_), certificate.get()) != 1)
      return unusable(pem, fmt::format("cannot be used ({})", takeOpenSslError()));
    authorityFacts_.push_back(factsOf(*certificate));
  }
  authorities_->certificates = std::move(*certificates);
  return {};
}

std::optional<std::string> TlsContext::sharedAuthority(const TlsContext& other) const {
  std::optional<std::string> shared;
  for (const Certificate& ours : authorities_->certificates) {
    EVP_PKEY* key = X509_get0_pubkey(ours.get());
    for (const Certificate& theirs : other.authorities_->certificates) {
      if (EVP_PKEY_eq(key, X509_get0_pubkey(theirs.get())) == 1 || X509_verify(theirs.get(), key) == 1)
        shared = subjectOf(*theirs);
    }
  }
  ERR_clear_error();
  return shared;
}

std::optional<std::string> TlsContext::nameOf(const std::string& subject) const {
  return nameOf_ ? nameOf_(subject) : subject;
}

}  // namespace mq
