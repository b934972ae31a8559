// RpcStream: the messages of Cap'n Proto RPC on one stream, without the library's RpcSystem.
//
// Replication calls one interface and passes no capabilities, so it needs only level 0 of the protocol: Bootstrap,
// Call, Return and Finish. RpcSystem would take most of the allocations and events of a commit. The other side may
// use either.
#pragma once
#include <capnp/message.h>
#include <capnp/rpc.capnp.h>
#include <kj/async-io.h>
#include <kj/function.h>

#include <functional>
#include <memory>

#include "base/bytes.h"
#include "peer/file_parts.h"
#include "runtime/coro.h"

namespace mq::peer {

class RpcStream {
 public:
  // `memory` keeps the message's bytes. Whoever holds it may change them.
  using Handler = kj::Function<void(capnp::rpc::Message::Reader message, const std::shared_ptr<void>& memory)>;

  // `files` belongs to the same stream, and outlives this.
  RpcStream(kj::Own<kj::AsyncIoStream> stream, size_t messageBytesMax, FileParts* files = nullptr);
  KJ_DISALLOW_COPY(RpcStream);

  // From now on a large message waits for its memory before it is read, and TCP holds the sender back meanwhile.
  // The result is kept as long as the message.
  using Borrow = std::function<kj::Promise<std::shared_ptr<void>>(size_t bytes)>;
  void borrowWith(Borrow borrow) { borrow_ = std::move(borrow); }
  bool isWaitingForMemory() const { return isWaitingForMemory_; }

  // Called once. Resolves when the other side closes. Rejects if a read, a write or the handler fails.
  kj::Promise<void> receive(Handler handler);
  // Grows while a large message arrives. A caller that waits for it takes that as a sign of life.
  uint64_t largeBytesRead() const { return largeBytesRead_; }

  // The message leaves with the next flush(), so one that nobody waits for costs no packet.
  void queue(kj::FunctionParam<void(capnp::rpc::Message::Builder)> fill);
  size_t queuedMessages() const { return queuedMessages_; }
  size_t queuedBytes() const { return queued_.size(); }
  void flush();
  // Flushes with this message last, which is not copied and may have file parts. Throws if another one still waits.
  void flush(std::unique_ptr<capnp::MallocMessageBuilder> message);

 private:
  Co<void> readAll(Handler handler);
  size_t nextMessageBytes() const;
  void makeRoom(size_t messageBytes, std::shared_ptr<void> loan);
  Co<void> writeAll();

  kj::Own<kj::AsyncIoStream> stream_;
  const size_t messageBytesMax_;
  FileParts* const files_;

  Borrow borrow_;
  bool isWaitingForMemory_ = false;
  std::shared_ptr<void> in_;
  size_t inCapacity_ = 0;
  size_t inBegin_ = 0, inEnd_ = 0;  // read, and not handled yet
  uint64_t largeBytesRead_ = 0;

  Buffer queued_, writing_;
  size_t queuedMessages_ = 0;
  std::unique_ptr<capnp::MallocMessageBuilder> uncopied_;
  std::vector<FileParts::Piece> pieces_;
  bool isFlushWanted_ = false;
  bool isWriting_ = false;  // stays true after a failed write
  kj::PromiseFulfillerPair<void> writeFailure_ = kj::newPromiseAndFulfiller<void>();
  kj::Promise<void> writer_ = nullptr;  // last: uses what is above
};

}  // namespace mq::peer
