#include "runtime/tls_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <array>

#include <kj/debug.h>

#include "base/check.h"
#include "runtime/tls_session.h"

namespace mq {
namespace {

// Encrypted and written at a time: few system calls, and the copies stay in the processor's cache.
constexpr size_t kTlsWriteBytes = 7 * kTlsRecordBytes;
constexpr size_t kTlsTurnBytesMax = 1_MiB;       // one connection's share of a turn
constexpr size_t kFirstCiphertextBytes = 1_KiB;  // after a wait; they are copied
constexpr Duration kAlertLinger = 1s;

kj::Exception tlsError(kj::Exception::Type type, std::string_view text) {
  return {type, __FILE__, __LINE__, kj::heapString(text.data(), text.size())};
}

class TlsStream final : public Stream {
 public:
  TlsStream(Shard& shard, kj::Own<Stream> inner, std::shared_ptr<TlsSession> session, Instant began)
      : shard_(shard), inner_(kj::mv(inner)), session_(std::move(session)), facts_{session_->peer(), began} {}
  ~TlsStream() noexcept(false) {
    if (session_ != nullptr) sendCloseNotice();
  }

  size_t readNow(MutableBytes into, bool* open) override {
    const Result<size_t> count = decrypt(into);
    *open = count && (*count > 0 || !hasEnded());
    return count.value_or(0);
  }

  kj::Promise<size_t> tryRead(void* buffer, size_t minBytes, size_t maxBytes) override {
    return kj::evalNow([&] { return readAtLeast({static_cast<uint8_t*>(buffer), maxBytes}, minBytes, 0); });
  }

  kj::Promise<void> write(const void* buffer, size_t size) override {
    return writeAll({Bytes(static_cast<const uint8_t*>(buffer), size)});
  }

  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override {
    std::vector<Bytes> all;
    all.reserve(pieces.size());
    for (const auto& piece : pieces) all.emplace_back(piece.begin(), piece.size());
    return writeAll(std::move(all));
  }

  kj::Promise<void> sendFile(const File& file, uint64_t offset, uint64_t length) override {
    return writeFile(file, offset, length);
  }

  void shutdownWrite() override {
    sendCloseNotice();
    inner_->shutdownWrite();
  }
  void resetAfterClose() override { inner_->resetAfterClose(); }
  void abortRead() override { inner_->abortRead(); }
  kj::Promise<void> whenWriteDisconnected() override { return inner_->whenWriteDisconnected(); }
  kj::Promise<void> whenPeerClosed() override { return inner_->whenPeerClosed(); }
  const Address& peer() const override { return inner_->peer(); }
  const Address& local() const override { return inner_->local(); }
  void cork(bool on) override { inner_->cork(on); }
  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    inner_->getsockopt(level, option, value, length);
  }
  const TlsFacts* tls() const override { return &facts_; }

  int release() override {
    MQ_CHECK(session_ == nullptr);  // releaseStream() has taken it
    return inner_->release();
  }
  std::shared_ptr<TlsSession> takeSession() { return std::move(session_); }

 private:
  bool hasEnded() const { return isInnerClosed_ || session_->isClosed(); }

  // What can be had without waiting.
  Result<size_t> decrypt(MutableBytes into) {
    size_t total = 0;
    for (;;) {
      const Result<size_t> count = session_->read(into.subspan(total));
      if (!count) return total > 0 ? total : count;
      total += *count;
      if (total == into.size() || hasEnded()) return total;
      if (*count > 0) continue;  // a failure may follow the data
      bool open = true;
      const MutableBytes space = session_->inputSpace(into.size() - total);
      const size_t received = inner_->readNow(space, &open);
      isInnerClosed_ = !open;
      if (received == 0) {
        session_->freeInputSpace();
        return total;
      }
      session_->received(space.first(received));
    }
  }

  // An idle connection waits here. So this has no coroutine frame, and the first ciphertext arrives in the caller's
  // buffer.
  kj::Promise<size_t> readAtLeast(MutableBytes into, size_t minBytes, size_t total) {
    for (;;) {
      const Result<size_t> count = decrypt(into.subspan(total));
      if (!count) return tlsError(kj::Exception::Type::DISCONNECTED, count.failure().message);
      total += *count;
      if (total >= minBytes || hasEnded()) return total;
      if (*count == 0) break;
    }
    return inner_->tryRead(into.data() + total, 1, std::min(into.size() - total, kFirstCiphertextBytes))
        .then([this, into, minBytes, total](size_t received) {
          isInnerClosed_ = received == 0;
          const MutableBytes space = session_->inputSpace(into.size() - total).first(received);
          std::copy_n(into.data() + total, received, space.data());
          session_->received(space);
          return readAtLeast(into, minBytes, total);
        });
  }

  IoBuffer encrypt(std::span<const Bytes> pieces) {
    if (Result<void> written = session_->write(pieces); !written)
      throw tlsError(kj::Exception::Type::DISCONNECTED, written.failure().message);
    return session_->takeOutput();
  }

  // A write that is cancelled or fails leaves isWriting_ set, because it may have sent half a record.
  Co<void> send(IoBuffer ciphertext) {
    isWriting_ = true;
    co_await inner_->write(ciphertext.bytes().data(), ciphertext.bytes().size());
    isWriting_ = false;
    sentThisTurn_ += ciphertext.bytes().size();
    if (sentThisTurn_ < kTlsTurnBytesMax) co_return;
    sentThisTurn_ = 0;
    co_await shard_.call(shard_.index(), [] {});
  }

  Co<void> writeAll(std::vector<Bytes> pieces) {
    for (std::span<Bytes> left = pieces; !left.empty();) {
      size_t count = 0, bytes = 0;
      while (count < left.size() && bytes < kTlsWriteBytes) bytes += left[count++].size();
      Bytes& last = left[count - 1];
      const Bytes rest = last.last(bytes - std::min(bytes, kTlsWriteBytes));
      last = last.first(last.size() - rest.size());
      if (bytes > 0) co_await send(encrypt(left.first(count)));
      last = rest;
      left = left.subspan(rest.empty() ? count : count - 1);
    }
  }

  IoBuffer encryptRange(const File& file, uint64_t offset, size_t length) {
    const size_t onDisk = file.frontOf(offset, length).onDisk;
    IoBuffer copied;
    const size_t count = onDisk > 0 ? file.read(offset, copied.extend(onDisk)) : 0;
    const Bytes inMemory = file.frontOf(offset + onDisk, length - onDisk).inMemory;
    KJ_REQUIRE(count + inMemory.size() == length, "a file is shorter than the range to send", file.path().c_str(),
               offset, length);
    return encrypt(std::array{copied.bytes(), inMemory});
  }

  Co<void> writeFile(const File& file, uint64_t offset, uint64_t length) {
    for (const uint64_t end = offset + length; offset < end; offset += kTlsWriteBytes)
      co_await send(encryptRange(file, offset, std::min<uint64_t>(end - offset, kTlsWriteBytes)));
  }

  // Only if the socket takes it at once: the protocols above have lengths, so they do not depend on it.
  void sendCloseNotice() {
    if (std::exchange(isWriting_, true) || isInnerClosed_) return;
    session_->close();
    const IoBuffer notice = session_->takeOutput();
    if (notice.bytes().empty()) return;
    (void)kj::runCatchingExceptions([&] { std::ignore = inner_->write(notice.bytes().data(), notice.bytes().size()); });
  }

  Shard& shard_;
  kj::Own<Stream> inner_;
  std::shared_ptr<TlsSession> session_;
  TlsFacts facts_;
  size_t sentThisTurn_ = 0;
  bool isInnerClosed_ = false;
  bool isWriting_ = false;
};

// Closing a socket that has unread bytes resets the connection, and the other side may then never read the alert.
Co<void> deliverAlert(Stream& stream, IoBuffer alert) {
  co_await stream.write(alert.bytes().data(), alert.bytes().size());
  stream.shutdownWrite();
  std::array<uint8_t, 4096> unread{};
  co_await stream.tryRead(unread.data(), unread.size(), unread.size());
}

// A server sends nothing after the last message of a TLS 1.3 handshake, so Linux delays its acknowledgement by 40 ms. A
// client that uses Nagle's algorithm would hold its first request back for that long.
void acknowledgeNow(Stream& stream) {
  const int on = 1;
  (void)kj::runCatchingExceptions([&] { stream.setsockopt(IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on); });
}

// `hasInput`: the session can take a step at once.
Co<kj::Own<Stream>> shakeHands(Shard& shard, Pool pool, kj::Own<Stream> stream, std::shared_ptr<TlsSession> session,
                               bool hasInput) {
  const Instant began = shard.now();
  for (bool isComplete = false; !isComplete; hasInput = false) {
    if (!hasInput) {
      MutableBytes space = session->idleInputSpace();
      const size_t count = co_await stream->tryRead(space.data(), 1, space.size());
      if (count == 0)
        throw tlsError(kj::Exception::Type::DISCONNECTED, "the other side closed the connection in the TLS handshake");
      session->received(space.first(count));
    }
    // A connection that has timed out in the pool's queue costs no signature.
    auto step = [waiting = std::weak_ptr(session)] {
      const std::shared_ptr<TlsSession> alive = waiting.lock();
      return alive != nullptr ? alive->handshake() : Result<bool>(false);
    };
    const Result<bool> outcome = co_await shard.run(pool, std::move(step));
    IoBuffer output = session->takeOutput();
    if (!outcome) {
      if (!output.bytes().empty()) {
        kj::Promise<void> delivered = deliverAlert(*stream, std::move(output));
        co_await shard.within(kAlertLinger, kj::mv(delivered)).catch_([](kj::Exception&&) {});
      }
      throw tlsError(kj::Exception::Type::FAILED, outcome.failure().message);
    }
    if (!output.bytes().empty()) co_await stream->write(output.bytes().data(), output.bytes().size());
    isComplete = *outcome;
    if (isComplete && output.bytes().empty()) acknowledgeNow(*stream);
  }
  co_return kj::heap<TlsStream>(shard, kj::mv(stream), std::move(session), began);
}

Co<std::string> tryHandshake(Shard& shard, std::shared_ptr<TlsSession> session, Address address) {
  try {
    kj::Own<Stream> stream = co_await shard.network().connect(address);
    stream = co_await shakeHands(shard, Pool::compute, kj::mv(stream), session, true);
    // With TLS 1.3, the verdict on a client's certificate comes after the client's handshake has ended.
    stream->shutdownWrite();
    uint8_t byte = 0;
    co_await stream->tryRead(&byte, 1, 1);
    co_return "";
  } catch (const kj::Exception&) {
    co_return session->whyFailed();
  }
}

}  // namespace

Co<kj::Own<Stream>> acceptTls(Shard& shard, Pool pool, kj::Own<Stream> stream, std::shared_ptr<TlsPort> port,
                              Buffer first) {
  auto session = std::make_shared<TlsSession>(port->context(), TlsSession::Options{.now = shard.wallNow()});
  const MutableBytes space = session->idleInputSpace();
  MQ_CHECK(first.size() <= space.size());
  std::ranges::copy(first, space.begin());
  session->received(space.first(first.size()));
  bool isComplete = false;
  KJ_DEFER(++(isComplete ? port->handshakes : port->failedHandshakes));
  stream = co_await shakeHands(shard, pool, kj::mv(stream), std::move(session), !first.empty());
  isComplete = true;
  co_return kj::mv(stream);
}

Co<kj::Own<Stream>> connectTls(Shard& shard, Pool pool, kj::Own<Stream> stream, std::shared_ptr<TlsPort> port,
                               std::string host, bool checksHost) {
  TlsSession::Options options{
      .role = TlsSession::Role::client, .host = std::move(host), .checksHost = checksHost, .now = shard.wallNow()};
  return shakeHands(shard, pool, kj::mv(stream), std::make_shared<TlsSession>(port->context(), std::move(options)),
                    true);
}

kj::Promise<std::string> whyHandshakeFails(Shard& shard, std::shared_ptr<const TlsContext> context, Address address) {
  TlsSession::Options options{.role = TlsSession::Role::client, .host = address.host, .now = shard.wallNow()};
  kj::Promise<std::string> tried =
      tryHandshake(shard, std::make_shared<TlsSession>(std::move(context), std::move(options)), std::move(address));
  return shard.within(2s, kj::mv(tried)).catch_([](kj::Exception&&) { return std::string(); });
}

MovedStream releaseStream(Stream& stream) {
  std::shared_ptr<TlsSession> session =
      stream.tls() != nullptr ? static_cast<TlsStream&>(stream).takeSession() : nullptr;
  return {stream.release(), std::move(session)};
}

kj::Own<Stream> adoptStream(Shard& shard, MovedStream moved) {
  kj::Own<Stream> stream = shard.network().adopt(moved.descriptor);
  if (moved.session == nullptr) return stream;
  return kj::heap<TlsStream>(shard, kj::mv(stream), std::move(moved.session), shard.now());
}

}  // namespace mq
