// Shared by the handlers of consumer groups.
#pragma once
#include <functional>
#include <set>
#include <string_view>
#include <vector>

#include "admin/coordinators.h"
#include "kafka/handlers/lookup.h"

namespace mq::kafka {

using admin::atCoordinator;

inline coordinator::Caller callerOf(const Request& request) {
  const security::Principal& principal = request.session.principal;
  return {request.session.clientId, "/" + principal.host, request.version,
          request.server.authorizer().policy().isOn ? principal.name : std::string(), principal.alias};
}

// Keeps the first of the items that have the same key. A short request that repeats a large group must not make a
// response of any size.
template <class Item, class KeyOf = std::identity>
void dropRepeats(std::vector<Item>& items, KeyOf keyOf = {}) {
  std::set<std::remove_cvref_t<std::invoke_result_t<KeyOf, const Item&>>> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(std::invoke(keyOf, item)).second; });
}

// Decoded bytes are views into the frame; what outlives the request has its own.
inline void own(wire::Blob& blob) { blob = wire::Blob::copyOf(blob.view()); }

}  // namespace mq::kafka
