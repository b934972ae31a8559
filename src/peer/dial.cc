#include "peer/dial.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "peer/handshake.h"
#include "peer/transport.h"
#include "runtime/tasks.h"

namespace mq::peer {
namespace {

constexpr Duration kLookUpWithin = 120s;  // a look-up that takes longer goes on, and a later attempt gets its result

Co<Dialed> dialAddress(Shard& shard, const Identity& self, std::string host, Address address, Greeting hello) {
  kj::Own<Stream> stream = co_await shard.network().connect(address);
  if (self.transport.callsWithTls)
    stream = co_await callWithTls(shard, self.transport.tls, kj::mv(stream), std::move(host));
  hello.identity = self;
  const NodeId wanted = hello.wanted;
  Greeting welcome = co_await greet(*stream, std::move(hello));
  if (auto wrong = mismatch(self, wanted, welcome.identity))
    throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(wrong->c_str()));
  co_return Dialed{kj::mv(stream), std::move(welcome), std::move(address)};
}

// The origin may be a gateway that drops connections. So it gets little time, is given up unless it works soon, and its
// failure says nothing about the node.
Co<std::optional<Dialed>> dialOrigin(Shard& shard, const Identity& self, const Dial& request,
                                     std::vector<Address>& known) {
  constexpr Duration kNewFor = 60s, kOriginLimit = 1s;
  if (!self.greetedFrom || !self.greetedFrom->contains(request.hello.wanted)) co_return std::nullopt;
  const Origin origin = self.greetedFrom->at(request.hello.wanted);
  const Address address{origin.host, request.address.port};
  const bool isNumeric = std::ranges::count(known, request.address) > 0, hasWorked = address == request.preferred;
  if (isNumeric || std::ranges::count(known, address) > 0 || (!hasWorked && shard.now() - origin.since > kNewFor))
    co_return std::nullopt;
  known.push_back(address);
  try {
    co_return co_await shard.within(
        hasWorked ? request.limit : std::min(request.limit, kOriginLimit),
        kj::Promise<Dialed>(dialAddress(shard, self, request.address.host, address, request.hello)));
  } catch (...) {
    shard.log().debug("peer-origin-failed", "{}: {}", address.toString(), describe(caughtException()));
  }
  co_return std::nullopt;
}

}  // namespace

Co<Dialed> dial(Shard& shard, const Identity& self, Dial request) {
  std::vector<Address> addresses;
  std::optional<kj::Exception> failure;
  try {
    addresses = co_await shard.within(kLookUpWithin, shard.network().lookUp(request.address));
  } catch (...) {
    failure.emplace(caughtException());
  }
  if (auto at = std::ranges::find(addresses, request.preferred); at != addresses.end())
    std::rotate(addresses.begin(), at, at + 1);
  std::vector<Address> known = addresses;
  for (size_t i = 0;; ++i) {
    // After every attempt, because the node may have greeted meanwhile.
    if (self.greetedFrom) {
      std::optional<Dialed> dialed = co_await dialOrigin(shard, self, request, known);
      if (dialed) co_return std::move(*dialed);
    }
    if (i == addresses.size()) throw kj::Exception(kj::mv(failure.value()));
    try {
      co_return co_await shard.within(
          request.limit * shard.timeoutFactor(),
          kj::Promise<Dialed>(dialAddress(shard, self, request.address.host, addresses[i], request.hello)));
    } catch (...) {
      kj::Exception reason = caughtException();
      if (!failure || reason.getType() == kj::Exception::Type::FAILED) failure.emplace(kj::mv(reason));
    }
  }
}

}  // namespace mq::peer
