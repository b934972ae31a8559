// Keys and X.509 certificates as OpenSSL objects, and their PEM form. A failure's message completes a sentence whose
// subject is the file, as in "FILE contains no private key".
#pragma once
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "base/types.h"

namespace mq {

template <auto Free>
struct OpenSslDeleter {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
template <class T, auto Free>
using OpenSslOwned = std::unique_ptr<T, OpenSslDeleter<Free>>;
using Certificate = OpenSslOwned<X509, X509_free>;
using PrivateKey = OpenSslOwned<EVP_PKEY, EVP_PKEY_free>;

// Null unless the bytes are the DER form of such an object.
template <class T>
T* fromDer(T* (*decode)(T**, const unsigned char**, long), std::string_view bytes) {
  const unsigned char* begin = asBytes(bytes).data();
  return decode(nullptr, &begin, std::ssize(bytes));
}

// The reason of the first error in this thread's OpenSSL error queue. Clears the queue.
std::string takeOpenSslError();

Result<std::vector<Certificate>> readCertificates(std::string_view pem);  // at least one
Result<PrivateKey> readPrivateKey(std::string_view pem, const std::string& password);
std::string pemOf(const X509& certificate);  // with OpenSSL's trust settings, if it has any
std::string pemOf(const EVP_PKEY& key);
// Restores the line breaks of PEM text, which a continued line of a Java properties file loses.
std::string rewrappedPem(std::string_view pem);

bool isIpAddress(const std::string& host);                  // as opposed to a name
std::string subjectOf(const X509& certificate);             // RFC 2253 as OpenSSL writes it, in UTF-8
std::string javaSubjectOf(const X509& certificate);         // RFC 2253 as Java, and so Kafka, writes it
std::vector<std::string> hostsOf(const X509& certificate);  // its alternative names and addresses
std::string titleOf(const X509& certificate);               // for messages: the subject, or else the first host

bool isForHost(X509& certificate, const std::string& host);
bool hasIssued(const X509& issuer, X509& certificate);  // by name and signature
bool haveSameKey(const X509& a, const X509& b);

// What a TlsContext has read from the stores of its TlsOptions.
struct TlsCertificates {
  std::vector<Certificate> chain, authorities, excluded;
};

struct Validity {
  WallMs from{0};
  WallMs until{0};
};
Validity validityOf(const X509& certificate);
std::string certificateTime(WallMs time);  // "2027-01-31 12:00:00 UTC"

}  // namespace mq
