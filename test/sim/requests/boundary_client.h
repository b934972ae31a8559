// BoundaryClient: one connection to the simulated node. It sends requests in any version, replaces a field with a
// boundary value now and then, and checks what holds for every exchange:
//   - a response comes within a time limit, can be decoded, and has no string that a Kafka client would refuse;
//   - the node closes the connection only when it restarts, or when the request has a string above 32,767 bytes.
// A broken rule throws.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/random.h"
#include "runtime/coro.h"
#include "runtime/shard.h"
#include "wire/codec.h"

namespace mq::sim {

// What the clients of one run know about the node.
struct Target {
  Address address;
  bool isServing = false;
  uint64_t stops = 0;
  std::map<std::string, uint64_t> successes;  // responses without any error, by request name; 0: sent in vain
};

// The longest string that a request may carry.
std::string longestString(char letter);

class BoundaryClient {
 public:
  enum class Mutation : uint8_t { never, sometimes };
  static constexpr int16_t kAnyVersion = -1;

  BoundaryClient(Shard& shard, Target& target, Prng random, Mutation mutation)
      : shard_(shard), target_(target), random_(random), mutation_(mutation) {}

  Prng& random() { return random_; }
  kj::Promise<void> pause(Duration atMost);
  int16_t between(int16_t first, int16_t last);
  void setClientId(std::string id) { clientId_ = std::move(id); }

  // Uses the first version from `version` on that can carry the request. False: there is no response, for a valid
  // reason. Only strings and numbers of the response stay valid; its bytes fields do not.
  template <class Request>
  kj::Promise<bool> call(Request request, typename Request::Response& response, int16_t version = kAnyVersion) {
    response = {};
    return start(Request::kDescriptor, &request, Request::Response::kDescriptor, &response, version);
  }
  template <class Request>
  kj::Promise<bool> send(Request request, int16_t version = kAnyVersion) {
    return start(Request::kDescriptor, &request, Request::Response::kDescriptor, nullptr, version);
  }

 private:
  struct Exchange {
    const wire::Message& request;
    const wire::Message& response;
    void* into = nullptr;
    int16_t version = 0;
    bool hasOverlongString = false;
    Buffer frame;
  };

  kj::Promise<bool> start(const wire::Message& descriptor, void* request, const wire::Message& responseDescriptor,
                          void* response, int16_t version);
  void mutate(const wire::Message& descriptor, void* request, int16_t version);
  Co<bool> perform(Exchange exchange);
  Co<Buffer> transfer(const Buffer& frame);
  void checkResponse(const Exchange& exchange, Bytes frame);

  Shard& shard_;
  Target& target_;
  Prng random_;
  const Mutation mutation_;
  std::string clientId_ = "client";
  kj::Own<Stream> stream_;  // null: not connected
  uint64_t stopsAtConnect_ = 0;
};

}  // namespace mq::sim
