// UvNetwork, UvListener: TCP over IPv4 and IPv6. Names are looked up on a thread of their own pool, since a resolver
// may take many seconds; only listen() blocks for one, at the start of a process.
//
// Shard 0 looks names up for all shards, each name once at a time, and remembers the result. If the name server is slow
// or down, callers get the last result while the look-up goes on.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/coro.h"
#include "runtime/socket.h"
#include "runtime/uv/event_port.h"

namespace mq {

class UvShard;

class UvNetwork final : public Network {
 public:
  explicit UvNetwork(UvShard& shard) : shard_(shard) {}

  kj::Own<Listener> listen(const Address& address) override;
  kj::Own<Listener> reserve(const Address& address) override;
  kj::Promise<kj::Own<Stream>> connect(const Address& address) override;
  kj::Own<Stream> adopt(int descriptor) override;
  kj::Promise<std::vector<Address>> lookUp(const Address& address) override;
  bool isReserved(int descriptor, Port port) const override;
  int renumber(int descriptor) override;

 private:
  struct Name {
    std::vector<Address> addresses;        // of the last look-up that succeeded
    std::optional<kj::Exception> failure;  // of the last look-up
    bool isLookingUp = false;
    std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiters;
  };
  Co<std::vector<Address>> lookUpHere(Address address);
  void startLookUp(const Address& address, Name& name);

  UvShard& shard_;
  std::map<std::string, Name> names_;  // by host and port; on shard 0 only
};

class UvListener final : public Listener {
 public:
  UvListener(UvShard& shard, int descriptor, const Address& asked);  // of a bound socket
  ~UvListener();
  void listen();  // throws as Network::listen

  kj::Promise<kj::Own<Stream>> accept() override;
  kj::Promise<int> acceptDescriptor() override { return acceptNext(); }
  const Address& local() const override { return local_; }

 private:
  class Waiter;

  Co<int> acceptNext();
  void turnOneAway();

  UvShard& shard_;
  const int fd_;
  const Address asked_;
  bool listening_ = false;
  uv_poll_t* const poll_;
  Waiter* waiting_ = nullptr;
  // Kept open for when descriptors run out: giving it up lets us take the connection at the head of the queue and close
  // it, so that its client learns at once, instead of waiting for an accept that cannot come.
  int spare_ = -1;
  Address local_;
};

}  // namespace mq
