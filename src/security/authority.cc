#include "security/authority.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace mq::security {
namespace {

using Purpose = CertificateRequest::Purpose;

Failure cannotIssue() { return failure(Error::invalidRequest, "cannot issue the certificate: {}", takeOpenSslError()); }

PrivateKey generateKey(CertificateRequest::KeyType type) {
  return PrivateKey(type == CertificateRequest::KeyType::ed25519 ? EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")
                                                                 : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
}

// `value` has the syntax of OpenSSL's configuration files.
bool setExtension(X509& certificate, X509& issuer, int id, const char* value) {
  X509_EXTENSION_free(X509_delete_ext(&certificate, X509_get_ext_by_NID(&certificate, id, -1)));
  X509V3_CTX context{};
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  const OpenSslOwned<X509_EXTENSION, X509_EXTENSION_free> extension(X509V3_EXT_nconf_nid(nullptr, &context, id, value));
  return extension != nullptr && X509_add_ext(&certificate, extension.get(), -1) == 1;
}

bool setHosts(X509& certificate, const std::vector<std::string>& hosts) {
  const OpenSslOwned<GENERAL_NAMES, GENERAL_NAMES_free> names(GENERAL_NAMES_new());
  for (const std::string& host : hosts) {
    GENERAL_NAME* name =
        a2i_GENERAL_NAME(nullptr, nullptr, nullptr, isIpAddress(host) ? GEN_IPADD : GEN_DNS, host.c_str(), 0);
    if (name == nullptr || sk_GENERAL_NAME_push(names.get(), name) == 0) return false;
  }
  return hosts.empty() ||
         X509_add1_ext_i2d(&certificate, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

bool setPurpose(X509& certificate, Purpose purpose) {
  auto set = [&](int id, const char* value) { return setExtension(certificate, certificate, id, value); };
  if (purpose == Purpose::authority)
    return set(NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           set(NID_key_usage, "critical,keyCertSign,cRLSign");
  return set(NID_basic_constraints, "critical,CA:FALSE") && set(NID_key_usage, "critical,digitalSignature") &&
         set(NID_ext_key_usage, purpose == Purpose::server   ? "serverAuth"
                                : purpose == Purpose::client ? "clientAuth"
                                                             : "serverAuth,clientAuth");
}

// Gives the certificate its key, serial number, dates and issuer, and signs it.
Result<KeyPair> signedPair(KeyPair pair, Validity validity, const KeyPair* authority) {
  constexpr int kSerialBits = 127;
  const KeyPair& issuer = authority != nullptr ? *authority : pair;
  X509* certificate = pair.certificate.get();
  const OpenSslOwned<BIGNUM, BN_free> serial(BN_new());
  const bool isSigned = pair.key != nullptr && certificate != nullptr && serial != nullptr &&
                        X509_set_pubkey(certificate, pair.key.get()) == 1 &&
                        BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                        BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
                        ASN1_TIME_set(X509_getm_notBefore(certificate), validity.from.value() / 1000) != nullptr &&
                        ASN1_TIME_set(X509_getm_notAfter(certificate), validity.until.value() / 1000) != nullptr &&
                        X509_set_issuer_name(certificate, X509_get_subject_name(issuer.certificate.get())) == 1 &&
                        setExtension(*certificate, *issuer.certificate, NID_subject_key_identifier, "hash") &&
                        (authority == nullptr ||
                         setExtension(*certificate, *issuer.certificate, NID_authority_key_identifier, "keyid")) &&
                        X509_sign(certificate, issuer.key.get(),
                                  EVP_PKEY_is_a(issuer.key.get(), "ED25519") == 1 ? nullptr : EVP_sha256()) > 0;
  if (!isSigned) return cannotIssue();
  return pair;
}

}  // namespace

Result<KeyPair> KeyPair::read(std::string_view pem) {
  Result<std::vector<Certificate>> chain = readCertificates(pem);
  if (!chain) return chain.failure();
  Result<PrivateKey> key = readPrivateKey(pem, "");
  if (!key) return key.failure();
  if (X509_check_private_key(chain->front().get(), key->get()) != 1)
    return failure(Error::invalidConfig, "has a private key that does not match its certificate");
  return KeyPair{std::move(*key), std::move(chain->front())};
}

Result<KeyPair> issueCertificate(const CertificateRequest& request, const KeyPair* authority) {
  ERR_clear_error();
  Certificate certificate(X509_new());
  const auto* name = reinterpret_cast<const unsigned char*>(request.commonName.c_str());
  if (certificate == nullptr || X509_set_version(certificate.get(), X509_VERSION_3) != 1 ||
      X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, MBSTRING_UTF8, name, -1, -1,
                                 0) != 1 ||
      !setPurpose(*certificate, request.purpose) || !setHosts(*certificate, request.hosts))
    return cannotIssue();
  return signedPair({generateKey(request.keyType), std::move(certificate)}, request.validity, authority);
}

Result<KeyPair> renewCertificate(const X509& old, Validity validity, const KeyPair& authority) {
  ERR_clear_error();
  return signedPair({generateKey(CertificateRequest::KeyType::p256), Certificate(X509_dup(&old))}, validity,
                    &authority);
}

}  // namespace mq::security
