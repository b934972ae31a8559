// Issues the certificates of a private authority, for `mq security` and for tests.
#pragma once
#include <string>
#include <vector>

#include "runtime/certificates.h"

namespace mq::security {

struct KeyPair {
  PrivateKey key;
  Certificate certificate;

  static Result<KeyPair> read(std::string_view pem);  // the message completes a sentence about the file
  std::string pem() const { return pemOf(*key) + pemOf(*certificate); }
};

struct CertificateRequest {
  // A server's certificate cannot log in as a client, and a client's cannot pose as a server. A peer is both.
  enum class Purpose : uint8_t { authority, server, client, peer };
  // Every client supports P-256. Ed25519 signatures have a fixed length, which a simulation needs to repeat.
  enum class KeyType : uint8_t { p256, ed25519 };

  std::string commonName;  // at most 64 characters
  Purpose purpose = Purpose::server;
  std::vector<std::string> hosts = {};  // names and IP addresses
  Validity validity = {};
  KeyType keyType = KeyType::p256;
};

// Generates a key and its certificate. Without an authority, the certificate is self-signed.
Result<KeyPair> issueCertificate(const CertificateRequest& request, const KeyPair* authority);
// A new key, and a certificate with the subject, hosts and purpose of the old one.
Result<KeyPair> renewCertificate(const X509& old, Validity validity, const KeyPair& authority);

}  // namespace mq::security
