// The first step of a connection between nodes: TLS or plaintext, as peer.tls says.
//
// One port serves both during a migration, because the first byte tells them apart: a TLS handshake begins with 0x16,
// and a greeting with 0. A node that connects with TLS never falls back to plaintext.
#pragma once
#include "peer/identity.h"
#include "runtime/shard.h"

namespace mq::peer {

// `host`: the name under which the other node is known. Its certificate must be for that name.
Co<kj::Own<Stream>> callWithTls(Shard& shard, std::shared_ptr<TlsPort> tls, kj::Own<Stream> stream, std::string host);

struct Call {
  kj::Own<Stream> stream;
  std::optional<Greeting> greeting;  // nullopt: the TLS handshake was refused
  std::optional<std::string> refusal;
};
// Takes an accepted connection up to the end of its greeting. Rejects if the caller sends neither TLS nor a greeting.
Co<Call> answerCall(Shard& shard, Transport transport, kj::Own<Stream> stream);

}  // namespace mq::peer
