// TlsSession: the TLS state of one connection, without any I/O. The owner moves ciphertext in and out, so the same code
// serves the event loops, the simulation and the blocking client. One thread uses it at a time, but any thread may.
//
// A failure is final, and its message names the cause for a person.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "runtime/io_buffer.h"
#include "runtime/tls_context.h"

struct ssl_st;

namespace mq {

inline constexpr uint8_t kTlsFirstByte = 0x16;  // of every TLS connection
inline constexpr size_t kTlsRecordBytes = 16384;

class TlsSession {
 public:
  enum class Role : uint8_t { server, client };
  struct Options {
    Role role = Role::server;
    std::string host = {};          // of a client: the name or address that it connects to
    bool checksHost = true;         // the server's certificate must be for that host
    bool checksCertificate = true;  // false: not even if the context asks for it
    WallMs now{0};                  // certificates must be valid at this time
  };

  TlsSession(std::shared_ptr<const TlsContext> context, Options options);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Where the next ciphertext goes, once handshake() or read() needs more. inputSpace() is large enough for
  // `plaintextBytes`, within bounds. idleInputSpace() is small and frees the large one: use it in a handshake.
  MutableBytes inputSpace(size_t plaintextBytes);
  MutableBytes idleInputSpace();
  void freeInputSpace();
  void received(Bytes ciphertext);  // the start of that space

  Result<bool> handshake();                // true: complete; false: it needs more input
  Result<size_t> read(MutableBytes into);  // short: it needs more input, or isClosed()
  Result<void> write(std::span<const Bytes> pieces);
  void close();  // queues the notice that this side sends no more

  // What must be sent next, also after a failure: it tells the other side why. An empty result means nothing.
  IoBuffer takeOutput() { return std::exchange(output_, {}); }

  bool isClosed() const { return isClosed_; }  // by the other side
  const TlsPeer* peer() const { return peer_.chain.empty() ? nullptr : &peer_; }
  bool hasSeenCertificate() const { return peer() != nullptr || !refusal_.empty(); }  // valid or not
  std::string whyFailed() const { return failure_ ? failure_->message : ""; }

 private:
  friend struct TlsCallbacks;
  Result<void> begin();
  Result<void> writeRecords(Bytes plaintext);
  Failure fail(std::string why);
  Failure failByOpenSsl();

  std::shared_ptr<const TlsContext> context_;
  Options options_;
  ssl_st* ssl_ = nullptr;  // made by the first handshake()
  Bytes input_;            // received, and not yet taken by OpenSSL
  IoBuffer space_;
  size_t bytesWithoutData_ = 0;  // received after the last plaintext
  IoBuffer output_;
  TlsPeer peer_;
  std::string refusal_;  // why the other side's certificate was refused
  std::optional<Failure> failure_;
  bool isClosed_ = false;
};

}  // namespace mq
