#include "peer/dial.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "peer/handshake.h"
#include "peer/transport.h"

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

}  // namespace

Co<Dialed> dial(Shard& shard, const Identity& self, Dial request) {
  std::vector<Address> addresses = co_await shard.within(kLookUpWithin, shard.network().lookUp(request.address));
  std::ranges::stable_partition(addresses, [&](const Address& address) { return address == request.preferred; });
  std::optional<kj::Exception> failure;
  for (const Address& address : addresses) {
    try {
      co_return co_await shard.within(
          request.limit, kj::Promise<Dialed>(dialAddress(shard, self, request.address.host, address, request.hello)));
    } catch (...) {
      kj::Exception reason = caughtException();
      if (!failure || reason.getType() == kj::Exception::Type::FAILED) failure.emplace(kj::mv(reason));
    }
  }
  throw kj::Exception(kj::mv(failure.value()));
}

}  // namespace mq::peer
