// Reads keys and certificates from a KeyStore. The content tells the format: PEM, PKCS12, JKS, or one DER certificate.
// A failure's message is a sentence that names the store.
#pragma once
#include "runtime/certificates.h"
#include "runtime/tls_context.h"

namespace mq {

struct KeyAndChain {
  PrivateKey key;
  std::vector<Certificate> chain;  // the key's certificate first
};

// `key` and `chain` may be the same store. Of several keys, one is used.
Result<KeyAndChain> readKeyAndChain(const KeyStore& key, const KeyStore& chain, const std::string& keyPassword);

// At least one. As in Java, the issuers that a store has only for its key are not among them.
Result<std::vector<Certificate>> readAuthorities(const KeyStore& store);

}  // namespace mq
