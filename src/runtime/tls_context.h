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

namespace mq {

// PEM text, and how messages refer to it: a path or the name of a setting.
struct Pem {
  std::string text;
  std::string origin;  // empty: not given
  friend bool operator==(const Pem&, const Pem&) = default;
};

struct TlsOptions {
  enum class Verify : uint8_t { never, ifPresented, always };

  Pem key = {};
  Pem chain = {};  // this side's certificate first
  std::string keyPassword = {};
  Pem authorities = {};
  Verify verify = Verify::always;  // the other side's certificate
  bool allowsTls12 = true;
  bool allowsTls13 = true;
  std::vector<std::string> cipherSuites = {};  // IANA names; none: AEAD suites with forward secrecy
  // The name for the subject of a verified certificate; nullopt refuses the certificate. Called on any thread.
  // Without it, the name is the subject.
  std::function<std::optional<std::string>(const std::string& subject)> nameOf = nullptr;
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
  // The subject of an authority of `other` whose certificates this context would accept too; nullopt: there is none.
  std::optional<std::string> sharedAuthority(const TlsContext& other) const;
  std::optional<std::string> nameOf(const std::string& subject) const;
  ssl_ctx_st* native() const { return native_; }

 private:
  struct Authorities;
  TlsContext();
  Result<void> useCertificate(const TlsOptions& options);
  Result<void> useAuthorities(const Pem& pem);

  ssl_ctx_st* native_;
  std::vector<CertificateFacts> chain_;
  std::vector<CertificateFacts> authorityFacts_;
  std::unique_ptr<Authorities> authorities_;
  decltype(TlsOptions::nameOf) nameOf_;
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
