#include "runtime/tls_session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "base/check.h"
#include "base/escape.h"
#include "runtime/certificates.h"
#include "runtime/proxy_header.h"

namespace mq {
namespace {

constexpr size_t kRecordOverheadBytes = 96;  // header, padding and tag of any suite
constexpr size_t kInputBytesMax = 4 * (kTlsRecordBytes + kRecordOverheadBytes);
// The other side can send records that carry no data, and records that OpenSSL answers. Both are bounded.
constexpr size_t kHandshakeBytesMax = 40 << 10;
constexpr size_t kBytesWithoutDataMax = 4 * kInputBytesMax;
constexpr size_t kUnrequestedOutputBytesMax = 4 << 10;

// Why the first bytes of a connection cannot be a TLS handshake that fits the bounds; empty: they can.
std::string notTls(Bytes first) {
  const std::string_view text(reinterpret_cast<const char*>(first.data()), first.size());
  if (first[0] == kTlsFirstByte) {
    constexpr size_t kLengthAt = 5;  // of the first message, after its type in the top byte
    const bool isTooLarge = first.size() >= kLengthAt + 4 &&
                            (loadBigEndian<uint32_t>(first.data() + kLengthAt) & 0xffffff) > kTlsRecordBytes;
    return isTooLarge ? "the other side began a TLS handshake that is too large" : "";
  }
  for (std::string_view method : {"GET ", "POST", "PUT ", "HEAD", "DELE", "OPTI", "PRI "}) {
    if (text.starts_with(method)) return "the other side sent a plaintext HTTP request, but this port requires TLS";
  }
  if (startsLikeProxyHeader(text)) return fmt::format("the other side sent {}", kProxyHeader);
  return "the other side sent plaintext, but this port requires TLS";
}

// What a TLS alert of the other side means, as far as an operator can act on it.
std::string_view meaningOfAlert(int alert) {
  switch (alert) {
    case SSL_AD_CERTIFICATE_EXPIRED: return "the other side refused our certificate as expired";
    case SSL_AD_UNKNOWN_CA: return "the other side does not trust the CA of our certificate";
    case SSL_AD_CERTIFICATE_REQUIRED: return "the other side requires a client certificate";
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
      return "the other side refused our certificate; check its host names, subject, dates and CA";
    case SSL_AD_UNSUPPORTED_CERTIFICATE: return "the other side refused our certificate for this purpose";
    case SSL_AD_PROTOCOL_VERSION: return "the other side accepts none of our TLS versions";
    default: return "the other side ended the TLS connection";
  }
}

}  // namespace

// What OpenSSL calls: a BIO over the session's buffers, and the check of each certificate.
struct TlsCallbacks {
  static TlsSession& sessionOf(BIO* bio) { return *static_cast<TlsSession*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* into, size_t capacity, size_t* count) {
    Bytes& input = sessionOf(bio).input_;
    BIO_clear_retry_flags(bio);
    *count = std::min(capacity, input.size());
    if (*count == 0) {
      BIO_set_retry_read(bio);
      return 0;
    }
    std::memcpy(into, input.data(), *count);
    input = input.subspan(*count);
    return 1;
  }

  static int write(BIO* bio, const char* data, size_t size, size_t* count) {
    std::memcpy(sessionOf(bio).output_.extend(size).data(), data, size);
    *count = size;
    return 1;
  }

  static const BIO_METHOD* method() {
    static const BIO_METHOD* const shared = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "mq");
      MQ_CHECK(made != nullptr);
      BIO_meth_set_read_ex(made, read);
      BIO_meth_set_write_ex(made, write);
      BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH ? 1 : 0; });
      return made;
    }();
    return shared;
  }

  static int verify(int isValid, X509_STORE_CTX* store) {
    auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    TlsSession& session = sessionOf(SSL_get_rbio(ssl));
    if (isValid == 1 && X509_STORE_CTX_get_error_depth(store) > 0) return 1;
    Result<TlsName> user = session.context_->judge(*store, isValid == 1, session.options_.host);
    if (!user) {
      session.refusal_ = "the other side's " + user.failure().message;
      return 0;
    }
    session.peer_ = {.user = std::move(*user)};
    const STACK_OF(X509)* presented = X509_STORE_CTX_get0_untrusted(store);
    for (int i = 0; i < sk_X509_num(presented); ++i) {
      X509_up_ref(sk_X509_value(presented, i));
      session.peer_.chain.emplace_back(sk_X509_value(presented, i), X509_free);
    }
    return 1;
  }
};

TlsSession::TlsSession(std::shared_ptr<const TlsContext> context, Options options)
    : context_(std::move(context)), options_(std::move(options)) {}

TlsSession::~TlsSession() { SSL_free(ssl_); }

MutableBytes TlsSession::inputSpace(size_t plaintextBytes) {
  MQ_CHECK(input_.empty());
  const size_t records = std::min(plaintextBytes, kInputBytesMax) / kTlsRecordBytes + 1;
  const size_t bytes = std::min(records * (kTlsRecordBytes + kRecordOverheadBytes), kInputBytesMax);
  space_.clear();
  space_.reserve(bytes);
  return space_.extend(bytes);
}

MutableBytes TlsSession::idleInputSpace() {
  freeInputSpace();
  return space_.extend(1024);
}

void TlsSession::freeInputSpace() {
  MQ_CHECK(input_.empty());
  space_ = {};
}

void TlsSession::received(Bytes ciphertext) {
  input_ = ciphertext;
  bytesWithoutData_ += ciphertext.size();
}

Failure TlsSession::fail(std::string why) {
  ERR_clear_error();
  return failure_.emplace(Error::networkException, std::move(why));
}

Failure TlsSession::failByOpenSsl() {
  if (!refusal_.empty() && SSL_get_verify_mode(ssl_) != SSL_VERIFY_NONE) return fail(refusal_);
  const int reason = ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL ? ERR_GET_REASON(ERR_peek_error()) : 0;
  if (reason >= SSL_AD_REASON_OFFSET && reason <= SSL_AD_REASON_OFFSET + UINT8_MAX)
    return fail(fmt::format("{} ({})", meaningOfAlert(reason - SSL_AD_REASON_OFFSET), takeOpenSslError()));
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
    return fail("the other side presented no certificate, but this port requires one");
  return fail("TLS error: " + takeOpenSslError());
}

Result<void> TlsSession::begin() {
  ssl_ = SSL_new(context_->native());
  BIO* bio = ssl_ != nullptr ? BIO_new(TlsCallbacks::method()) : nullptr;
  if (bio == nullptr) return fail("TLS error: " + takeOpenSslError());
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_verify(ssl_, options_.checksCertificate ? SSL_get_verify_mode(ssl_) : SSL_VERIFY_NONE, TlsCallbacks::verify);
  X509_VERIFY_PARAM* checks = SSL_get0_param(ssl_);
  X509_VERIFY_PARAM_set_time(checks, options_.now.value() / 1000);
  if (options_.role == Role::server) {
    SSL_set_accept_state(ssl_);
    return {};
  }
  SSL_set_connect_state(ssl_);
  std::string host = options_.host;
  if (host.ends_with('.')) host.pop_back();
  const bool isAddress = isIpAddress(host);
  bool isSet = !host.empty() && (isAddress || SSL_set_tlsext_host_name(ssl_, host.c_str()) == 1);
  if (isSet && options_.checksHost) {
    X509_VERIFY_PARAM_set_hostflags(checks, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    isSet = (isAddress ? X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str())
                       : X509_VERIFY_PARAM_set1_host(checks, host.data(), host.size())) == 1;
  }
  if (!isSet) return fail(fmt::format("{} is not a valid host name for TLS", quoteShort(host)));
  return {};
}

Result<bool> TlsSession::handshake() {
  if (failure_) return *failure_;
  ERR_clear_error();
  if (ssl_ == nullptr) {
    if (options_.role == Role::server) {
      if (input_.empty()) return false;
      if (std::string why = notTls(input_); !why.empty()) return fail(std::move(why));
    }
    if (Result<void> begun = begin(); !begun) return begun.failure();
  }
  const int outcome = SSL_do_handshake(ssl_);
  if (outcome == 1) return true;
  if (SSL_get_error(ssl_, outcome) != SSL_ERROR_WANT_READ || !input_.empty()) return failByOpenSsl();
  if (bytesWithoutData_ > kHandshakeBytesMax) return fail("the other side's TLS handshake is too large");
  return false;
}

Result<size_t> TlsSession::read(MutableBytes into) {
  size_t total = 0;
  if (!failure_) ERR_clear_error();
  while (total < into.size() && !failure_ && !isClosed_) {
    size_t count = 0;
    if (SSL_read_ex(ssl_, into.data() + total, into.size() - total, &count) == 1) {
      total += count;
      bytesWithoutData_ = 0;
      continue;
    }
    const int error = SSL_get_error(ssl_, 0);
    if (error == SSL_ERROR_ZERO_RETURN) {
      isClosed_ = true;
    } else if (error != SSL_ERROR_WANT_READ || !input_.empty()) {
      failByOpenSsl();
    } else if (bytesWithoutData_ > kBytesWithoutDataMax || output_.bytes().size() > kUnrequestedOutputBytesMax) {
      fail("the other side sent too many TLS records without data");
    }
    break;
  }
  if (total == 0 && failure_) return *failure_;  // what arrived before a failure is delivered first
  return total;
}

Result<void> TlsSession::writeRecords(Bytes plaintext) {
  size_t count = 0;
  if (!plaintext.empty() && SSL_write_ex(ssl_, plaintext.data(), plaintext.size(), &count) != 1) return failByOpenSsl();
  return {};
}

// Pieces share records, because each record costs a header, a tag and a call of the cipher.
Result<void> TlsSession::write(std::span<const Bytes> pieces) {
  if (failure_) return *failure_;
  ERR_clear_error();
  size_t left = 0;
  for (Bytes piece : pieces) left += piece.size();
  output_.reserve(output_.bytes().size() + left + (left / kTlsRecordBytes + 1) * kRecordOverheadBytes);
  std::array<uint8_t, kTlsRecordBytes> gathered;
  size_t filled = 0;
  for (Bytes piece : pieces) {
    while (!piece.empty()) {
      const bool isDirect = filled == 0 && (piece.size() == left || piece.size() >= kTlsRecordBytes);
      const size_t count = std::min(piece.size(), kTlsRecordBytes - filled);
      if (!isDirect) std::memcpy(gathered.data() + filled, piece.data(), count);
      filled += count;
      left -= count;
      if (filled == kTlsRecordBytes || left == 0) {
        Result<void> written = writeRecords({isDirect ? piece.data() : gathered.data(), std::exchange(filled, 0)});
        if (!written) return written;
      }
      piece = piece.subspan(count);
    }
  }
  return {};
}

void TlsSession::close() {
  if (failure_ || ssl_ == nullptr) return;
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

}  // namespace mq
