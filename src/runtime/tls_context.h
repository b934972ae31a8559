// TlsContext: one side's certificate, trusted authorities and protocol choices. It does not change once it is in use,
// so all threads share it. TlsPort holds the current context of one port; a renewal replaces the context as a whole.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/types.h"

struct ssl_ctx_st;
struct x509_st;
struct x509_store_ctx_st;

namespace mq {

struct TlsCertificates;  // certificates.h

// Keys or certificates in any format of key_store.h.
struct KeyStore {
  std::string bytes;
  std::string origin;         // for messages: a path or the name of a setting; empty: not given
  std::string password = {};  // of a PKCS12 or JKS store
  bool isOfClient = false;    // decides among several keys
  friend bool operator==(const KeyStore&, const KeyStore&) = default;
};

// A certificate's subject, or the user name for it. OpenSSL and Java spell some subjects differently.
struct TlsName {
  std::string name;
  std::string alias = {};  // the other spelling; empty: there is only one
};

// The other side of a connection, as its verified certificate shows it.
struct TlsPeer {
  TlsName user;
  std::vector<std::shared_ptr<x509_st>> chain;  // as it was presented
};

struct TlsOptions {
  enum class Verify : uint8_t { never, ifPresented, always };

  KeyStore key = {};
  KeyStore chain = {};
  std::string keyPassword = {};
  std::vector<KeyStore> authorities = {};
  std::vector<KeyStore> excluded = {};  // authorities of clients; a chain that passes through one is refused
  Verify verify = Verify::always;       // the other side's certificate
  bool allowsTls12 = true;
  bool allowsTls13 = true;
  std::vector<std::string> cipherSuites = {};  // IANA names; none: AEAD suites with forward secrecy
  // The user for the subject of a verified certificate; nullopt refuses the certificate. Called on any thread.
  std::function<std::optional<TlsName>(const TlsName& subject)> userOf = nullptr;
};

class TlsContext {
 public:
  struct CertificateFacts {
    std::string subject;
    WallMs validFrom{0};
    WallMs validUntil{0};
  };

  // Fails with a sentence that names the unusable part. An expired certificate is no failure here.
  static Result<std::shared_ptr<TlsContext>> make(TlsOptions options);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  const std::vector<CertificateFacts>& chain() const { return chain_; }
  const std::vector<CertificateFacts>& authorities() const { return authorityFacts_; }
  const TlsCertificates& certificates() const { return *certificates_; }

  // The verdict on the certificate at which OpenSSL's verification stands. `host` is the one that it must be for.
  Result<TlsName> judge(x509_store_ctx_st& verification, bool isValid, const std::string& host) const;
  // The verdict of a handshake, for a client that has proved its key at another port.
  Result<TlsName> admit(const TlsPeer& client, WallMs now) const;

  ssl_ctx_st* native() const { return native_; }

 private:
  TlsContext();
  Result<void> useCertificate(const TlsOptions& options);
  Result<void> useAuthorities(const TlsOptions& options);

  ssl_ctx_st* native_;
  std::vector<CertificateFacts> chain_;
  std::vector<CertificateFacts> authorityFacts_;
  std::unique_ptr<TlsCertificates> certificates_;
  decltype(TlsOptions::userOf) userOf_;
};

// Any thread may use it. Connections read it once, when they begin.
class TlsPort {
 public:
  explicit TlsPort(std::shared_ptr<const TlsContext> context) : context_(std::move(context)) {}

  std::shared_ptr<const TlsContext> context() const {
    const std::lock_guard lock(mutex_);
    return context_;
  }
  void replace(std::shared_ptr<const TlsContext> context) {
    const std::lock_guard lock(mutex_);
    context_.swap(context);
  }

  // Of accepted connections.
  std::atomic<uint64_t> handshakes = 0;
  std::atomic<uint64_t> failedHandshakes = 0;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const TlsContext> context_;
};

using TlsPortsByName = std::map<std::string, std::shared_ptr<TlsPort>, std::less<>>;

}  // namespace mq
