#include "peer/transport.h"

#include <kj/debug.h>

#include "peer/handshake.h"
#include "runtime/tasks.h"
#include "runtime/tls_session.h"
#include "runtime/tls_stream.h"

namespace mq::peer {
namespace {

// Not the pool of the clients' handshakes: a storm of logins must not delay an election.
constexpr Pool kPeerHandshakePool = Pool::compute;

// A stream whose first byte has been read already.
class WithFirstByte final : public kj::AsyncInputStream {
 public:
  WithFirstByte(uint8_t first, Stream& rest) : first_(first), rest_(rest) {}

  kj::Promise<size_t> tryRead(void* buffer, size_t minBytes, size_t maxBytes) override {
    if (!first_ || maxBytes == 0) return rest_.tryRead(buffer, minBytes, maxBytes);
    auto* into = static_cast<uint8_t*>(buffer);
    *into = *std::exchange(first_, std::nullopt);
    if (minBytes <= 1) return size_t{1};
    return rest_.tryRead(into + 1, minBytes - 1, maxBytes - 1).then([](size_t count) { return count + 1; });
  }

 private:
  std::optional<uint8_t> first_;
  Stream& rest_;
};

}  // namespace

Co<kj::Own<Stream>> callWithTls(Shard& shard, std::shared_ptr<TlsPort> tls, kj::Own<Stream> stream, std::string host) {
  try {
    co_return co_await connectTls(shard, kPeerHandshakePool, kj::mv(stream), std::move(tls), std::move(host));
  } catch (const kj::Exception& reason) {
    if (reason.getType() != kj::Exception::Type::DISCONNECTED) throw;
    throw kj::Exception(reason.getType(), __FILE__, __LINE__,
                        kj::str(reason.getDescription(), "; is peer.tls off on that node?"));
  }
}

Co<Call> answerCall(Shard& shard, Transport transport, kj::Own<Stream> stream) {
  uint8_t first = 0;
  co_await stream->read(&first, 1);
  if (first != kTlsFirstByte) {
    WithFirstByte whole(first, *stream);
    Greeting greeting = co_await hear(whole);
    std::optional<std::string> refusal;
    if (transport.requiresTls)
      refusal = "this port requires TLS (peer.tls=require); set peer.tls to call or require on the connecting node";
    co_return Call{kj::mv(stream), std::move(greeting), std::move(refusal)};
  }
  if (transport.tls == nullptr) co_return Call{.refusal = "it began a TLS handshake, but peer.tls is off on this node"};
  try {
    stream = co_await acceptTls(shard, kPeerHandshakePool, kj::mv(stream), transport.tls, Buffer(1, first));
  } catch (const kj::Exception& reason) {
    co_return Call{.refusal = "the TLS handshake failed: " + describe(reason)};
  }
  Greeting greeting = co_await hear(*stream);
  co_return Call{kj::mv(stream), std::move(greeting), std::nullopt};
}

}  // namespace mq::peer
