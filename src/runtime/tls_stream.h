// TLS on a shard: handshakes that turn a Stream into an encrypted Stream.
//
// The steps of a handshake run in a pool, so that their signatures do not delay the loop's other connections. A failed
// handshake rejects with the cause: as FAILED if one side refused the other, and as DISCONNECTED if the connection just
// ended. The caller sets the deadline.
//
// An encrypted stream holds no large buffer while it is idle. sendFile() reads and encrypts the file in bounded pieces.
#pragma once
#include <memory>
#include <string>

#include "runtime/shard.h"
#include "runtime/tls_context.h"

namespace mq {

class TlsSession;

// Counts the handshake in the port. `first`: bytes that the caller has already read from the stream, at most 1 KiB.
Co<kj::Own<Stream>> acceptTls(Shard& shard, Pool pool, kj::Own<Stream> stream, std::shared_ptr<TlsPort> port,
                              Buffer first = {});
// With `checksHost`, the other side's certificate must be for `host`.
Co<kj::Own<Stream>> connectTls(Shard& shard, Pool pool, kj::Own<Stream> stream, std::shared_ptr<TlsPort> port,
                               std::string host, bool checksHost = true);

// Connects only to try a handshake. Empty: it succeeded, or the other side did not answer within two seconds.
kj::Promise<std::string> whyHandshakeFails(Shard& shard, std::shared_ptr<const TlsContext> context, Address address);

// A connection on its way to another shard, with its TLS state if it has any.
struct MovedStream {
  int descriptor = -1;
  std::shared_ptr<TlsSession> session = nullptr;
};
// As Stream::release() and Network::adopt(), for a stream that may be encrypted.
MovedStream releaseStream(Stream& stream);
kj::Own<Stream> adoptStream(Shard& shard, MovedStream moved);

}  // namespace mq
