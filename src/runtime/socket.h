// Stream, Listener, Network: sockets of one shard. Real: uv_poll_t (runtime/uv/). Fake, with delay, loss and
// partitions: test/sim/. A Stream is a kj::AsyncIoStream, so Cap'n Proto and kj-http run over it as they are.
//
// Dropping the promise of a read or write cancels it at once; the buffers are free from then on.
#pragma once
#include <vector>

#include <kj/async-io.h>

#include "base/address.h"
#include "base/types.h"
#include "runtime/file.h"

namespace mq {

struct TlsPeer;  // tls_context.h

// What the TLS handshake of a stream established.
struct TlsFacts {
  const TlsPeer* peer = nullptr;  // lives as long as the stream; null: the other side presented no certificate
  Instant began;                  // when the handshake started
};

class Stream : public kj::AsyncIoStream {
 public:
  // Sends bytes [offset, offset + length) of the file from where they are, without a copy in user space. Rejects as
  // DISCONNECTED when the peer is gone; a file shorter than asked rejects as FAILED and the stream must be closed (the
  // peer has been promised more bytes). The file outlives the promise: the caller keeps its FileRef.
  virtual kj::Promise<void> sendFile(const File& file, uint64_t offset, uint64_t length) = 0;
  // Bytes that can be had without waiting; 0: none now. False in *open once the peer has closed or the stream failed.
  // For parsing every whole frame before going back to the loop.
  virtual size_t readNow(MutableBytes into, bool* open) = 0;
  // Resolves when the peer has closed its side, even if bytes that it sent are still unread. One promise at a time. A
  // stream that cannot tell never resolves it; a read then finds the end.
  virtual kj::Promise<void> whenPeerClosed();
  virtual const Address& peer() const = 0;                 // numeric
  virtual const Address& local() const = 0;                // the address the peer reached: numeric
  virtual void cork(bool on) = 0;                          // hold small writes back until uncorked (TCP_CORK)
  virtual const TlsFacts* tls() const { return nullptr; }  // null: plaintext
  // If the peer has received everything, a TCP reset follows the orderly close. A peer that reads still finds the end
  // of the stream, and one that does not read can see an error on its socket.
  virtual void resetAfterClose() {}
  // Gives the connection away, for Network::adopt on another shard: no read or write is under way. What is left of the
  // stream may only be destroyed.
  virtual int release() = 0;
};

class Listener {
 public:
  virtual ~Listener() = default;
  virtual kj::Promise<kj::Own<Stream>> accept() = 0;  // backs off by itself when descriptors run out
  // As accept(), but a connection that another shard will own: adopt it there with Network::adopt.
  virtual kj::Promise<int> acceptDescriptor() = 0;
  virtual const Address& local() const = 0;  // with the real port when 0 was asked
};

// The port on which a connection was accepted. When descriptors run short, connections are refused in this order.
enum class Port : uint8_t { kafka, http, peer };

class Network {
 public:
  virtual ~Network() = default;
  // Throws (kj::Exception) naming address and reason, for instance a port in use.
  virtual kj::Own<Listener> listen(const Address& address) = 0;
  // As listen(), but clients are refused until the first accept(): the address is had early and served late.
  virtual kj::Own<Listener> reserve(const Address& address) = 0;
  virtual kj::Promise<kj::Own<Stream>> connect(const Address& address) = 0;
  // The numeric addresses of a host, at least one, in the order in which to try them. May take as long as the name
  // server does, so a caller starts its deadline for connecting afterwards. Rejects as DISCONNECTED.
  virtual kj::Promise<std::vector<Address>> lookUp(const Address& address);
  // Whether a connection that was just accepted has taken a descriptor of the share that is reserved for more important
  // uses, such as log files. The caller must then close it.
  virtual bool isReserved(int descriptor, Port port) const;
  // Moves a connection to the lowest free descriptor, and returns that.
  virtual int renumber(int descriptor) { return descriptor; }
  // Takes ownership; from Listener::acceptDescriptor or Stream::release.
  virtual kj::Own<Stream> adopt(int descriptor) = 0;
};

// Whether connect() was refused by the host itself: it is alive, and nobody listens there.
bool isRefused(const kj::Exception& failedConnect);

}  // namespace mq
