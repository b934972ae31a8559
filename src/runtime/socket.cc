#include "runtime/socket.h"

#include <cerrno>
#include <cstring>
#include <string_view>

namespace mq {

kj::Promise<void> Stream::whenPeerClosed() { return kj::NEVER_DONE; }

kj::Promise<std::vector<Address>> Network::lookUp(const Address& address) { return std::vector<Address>{address}; }

bool Network::isReserved(int, Port) const { return false; }

bool isRefused(const kj::Exception& failedConnect) {
  std::string_view text(failedConnect.getDescription().cStr());
  return failedConnect.getType() == kj::Exception::Type::DISCONNECTED && text.starts_with("cannot connect to ") &&
         text.ends_with(strerror(ECONNREFUSED));
}

}  // namespace mq
