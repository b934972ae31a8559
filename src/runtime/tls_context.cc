#include "runtime/tls_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include <kj/common.h>

#include "base/check.h"
#include "base/escape.h"
#include "runtime/key_store.h"

namespace mq {
namespace {

// AES-128 comes first because it is the fastest on processors with AES instructions.
constexpr const char* kTls13Suites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr const char* kTls12Suites = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr long kCertificateListBytesMax = 32 << 10;
constexpr int kAuthorityNamesBytesMax = 15 << 10;
constexpr size_t kSubjectShownBytes = 200;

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
  return {titleOf(certificate), validity.from, validity.until};
}

std::string whyRefused(const X509& certificate, int error, const std::string& host) {
  std::string reason = X509_verify_cert_error_string(error);
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED: return "it expired at " + certificateTime(validityOf(certificate).until);
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "it is not valid before " + certificateTime(validityOf(certificate).from);
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH: return fmt::format("it is not for the host {} ({})", host, reason);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE: return fmt::format("no trusted CA issued it ({})", reason);
    default: return reason;
  }
}

Result<void> appendAuthorities(const std::vector<KeyStore>& stores, std::vector<Certificate>& into) {
  for (const KeyStore& store : stores) {
    Result<std::vector<Certificate>> certificates = readAuthorities(store);
    if (!certificates) return certificates.failure();
    std::ranges::move(*certificates, std::back_inserter(into));
  }
  return {};
}

// A client chooses its certificate by the issuers that the server names. Clients refuse a very long list, and a part of
// it would make some withhold a good certificate, so such a list is left out.
void nameAuthorities(SSL_CTX* native, const std::vector<Certificate>& authorities) {
  STACK_OF(X509_NAME)* names = sk_X509_NAME_new_null();
  int bytes = 0;
  for (const Certificate& each : authorities) {
    const X509_NAME* name =
        X509_check_ca(each.get()) != 0 ? X509_get_subject_name(each.get()) : X509_get_issuer_name(each.get());
    bytes += i2d_X509_NAME(name, nullptr) + 2;
    sk_X509_NAME_push(names, X509_NAME_dup(name));
  }
  if (bytes > kAuthorityNamesBytesMax) return sk_X509_NAME_pop_free(names, X509_NAME_free);
  SSL_CTX_set_client_CA_list(native, names);
}

}  // namespace

TlsContext::TlsContext() : native_(SSL_CTX_new(TLS_method())), certificates_(std::make_unique<TlsCertificates>()) {}
TlsContext::~TlsContext() { SSL_CTX_free(native_); }

Result<std::shared_ptr<TlsContext>> TlsContext::make(TlsOptions options) {
  ERR_clear_error();
  std::shared_ptr<TlsContext> context(new TlsContext);
  SSL_CTX* native = context->native_;
  if (native == nullptr) return failure(Error::invalidConfig, "cannot set up OpenSSL: {}", takeOpenSslError());
  // Sessions are not resumed, so every connection is checked against the current authorities.
  SSL_CTX_set_options(
      native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
  // It would decompress bytes of unknown senders, and give the handshakes of a simulation random sizes.
  SSL_CTX_set_options(native, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION | SSL_OP_NO_TX_CERTIFICATE_COMPRESSION);
#endif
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
  if (done) done = context->useAuthorities(options);
  if (!done) return done.failure();
  context->userOf_ = std::move(options.userOf);
  return context;
}

Result<void> TlsContext::useCertificate(const TlsOptions& options) {
  Result<KeyAndChain> own = readKeyAndChain(options.key, options.chain, options.keyPassword);
  if (!own) return own.failure();
  const std::vector<Certificate>& chain = certificates_->chain = std::move(own->chain);
  for (const Certificate& certificate : chain) chain_.push_back(factsOf(*certificate));
  bool isUsed = SSL_CTX_use_cert_and_key(native_, chain.front().get(), own->key.get(), nullptr, 1) == 1 &&
                SSL_CTX_select_current_cert(native_, chain.front().get()) == 1;
  for (size_t i = 1; isUsed && i < chain.size(); ++i) isUsed = SSL_CTX_add1_chain_cert(native_, chain[i].get()) == 1;
  if (!isUsed) return failure(Error::invalidConfig, "{} cannot be used ({})", options.chain.origin, takeOpenSslError());
  return {};
}

Result<void> TlsContext::useAuthorities(const TlsOptions& options) {
  if (Result<void> read = appendAuthorities(options.authorities, certificates_->authorities); !read) return read;
  for (const Certificate& certificate : certificates_->authorities) {
    authorityFacts_.push_back(factsOf(*certificate));
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(native_), certificate.get()) != 1) {
      return failure(Error::invalidConfig, "the CA {} cannot be used ({})", quoteShort(authorityFacts_.back().subject),
                     takeOpenSslError());
    }
  }
  nameAuthorities(native_, certificates_->authorities);
  return appendAuthorities(options.excluded, certificates_->excluded);
}

Result<TlsName> TlsContext::judge(X509_STORE_CTX& verification, bool isValid, const std::string& host) const {
  const X509* current = X509_STORE_CTX_get_current_cert(&verification);
  const X509& certificate = *(isValid || current == nullptr ? X509_STORE_CTX_get0_cert(&verification) : current);
  auto refuse = [&](std::string_view why) {
    if (isValid) X509_STORE_CTX_set_error(&verification, X509_V_ERR_CERT_REJECTED);
    return failure(Error::saslAuthenticationFailed, "certificate {} was refused: {}",
                   quoteShort(titleOf(certificate), kSubjectShownBytes), why);
  };
  if (!isValid) return refuse(whyRefused(certificate, X509_STORE_CTX_get_error(&verification), host));

  const STACK_OF(X509)* path = X509_STORE_CTX_get0_chain(&verification);
  for (const Certificate& authority : certificates_->excluded) {
    for (int i = 0; i < sk_X509_num(path); ++i) {
      if (haveSameKey(*authority, *sk_X509_value(path, i)))
        return refuse(fmt::format("its CA {} issues the certificates of clients", quoteShort(titleOf(*authority))));
    }
  }
  if (!userOf_) return TlsName();
  TlsName subject{subjectOf(certificate), javaSubjectOf(certificate)};
  if (subject.alias == subject.name) subject.alias.clear();
  if (std::optional<TlsName> user = userOf_(subject)) return std::move(*user);
  return refuse(subject.name.empty() ? "it has no subject, so it names no user; issue it with a common name"
                                     : "no rule of ssl.principal.mapping.rules gives it a user name");
}

Result<TlsName> TlsContext::admit(const TlsPeer& client, WallMs now) const {
  KJ_DEFER(ERR_clear_error());
  STACK_OF(X509)* presented = sk_X509_new_null();
  KJ_DEFER(sk_X509_free(presented));
  for (const auto& certificate : client.chain) sk_X509_push(presented, certificate.get());
  const OpenSslOwned<X509_STORE_CTX, X509_STORE_CTX_free> verification(X509_STORE_CTX_new());
  MQ_CHECK(verification != nullptr && X509_STORE_CTX_init(verification.get(), SSL_CTX_get_cert_store(native_),
                                                          client.chain.front().get(), presented) == 1);
  X509_STORE_CTX_set_default(verification.get(), "ssl_client");
  X509_VERIFY_PARAM* checks = X509_STORE_CTX_get0_param(verification.get());
  X509_VERIFY_PARAM_set1(checks, SSL_CTX_get0_param(native_));
  X509_VERIFY_PARAM_set_auth_level(checks, SSL_CTX_get_security_level(native_));
  X509_VERIFY_PARAM_set_time(checks, now.value() / 1000);
  const bool isValid = X509_verify_cert(verification.get()) == 1;
  return judge(*verification, isValid, "");
}

}  // namespace mq
