// The trial of a port's new certificate and authorities, before they replace those in use.
//
// A flaw counts only if the context in use is free of it. So a repair is never refused for a flaw that stays.
#pragma once
#include <memory>
#include <string>

#include "runtime/tls_context.h"

namespace mq::security {

struct TlsTrial {
  std::shared_ptr<const TlsContext> present, next;
  std::string host;  // under which the others reach the port
  bool isPeerPort = false;
  WallMs now{0};
};

// Why `next` would lock out clients or peers; empty: it would not. It computes handshakes, so it runs in a pool.
std::string whyLockedOut(const TlsTrial& trial);

// Why no handshake can succeed with the context's key; empty: one can.
std::string whyKeyIsUnusable(const std::shared_ptr<const TlsContext>& context);

// An authority of `clients` whose certificates `peers` would accept too, through any number of the intermediate
// authorities that the two contexts have; empty: there is none.
std::string sharedAuthority(const TlsContext& peers, const TlsContext& clients);

}  // namespace mq::security
