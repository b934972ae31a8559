#include "runtime/socket.h"

#include "runtime/cause.h"

namespace mq {

kj::Promise<void> Stream::whenPeerClosed() { return kj::NEVER_DONE; }

kj::Promise<std::vector<Address>> Network::lookUp(const Address& address) { return std::vector<Address>{address}; }

bool Network::isReserved(int, Port) const { return false; }

bool isRefused(const kj::Exception& failedConnect) { return causeOf(failedConnect) == Cause::connectionRefused; }

}  // namespace mq
