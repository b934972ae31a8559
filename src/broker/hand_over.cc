#include "broker/hand_over.h"

#include <algorithm>

#include "base/saturating.h"
#include "controller/hand_overs.h"
#include "kafka/server.h"

namespace mq::broker {
namespace {

// The broker does this itself, because no controller may be left when the whole cluster stops.
Co<bool> prepareSuccessors(NodeParts& node, Duration limit) {
  bool isReady = false;
  for (const Instant end = node.first.now() + limit; !isReady && node.first.now() < end;) {
    auto handOvers = controller::handOversAtStop(*node.controller->image(), node.id);
    std::erase_if(handOvers, [&](const auto& each) { return node.neighbours->refusedAt(each.successor); });
    isReady =
        co_await node.neighbours->prepareHandOvers(node.id, handOvers)
            .then([&](const std::vector<controller::HandOver>& ready) { return ready.size() == handOvers.size(); })
            .exclusiveJoin(node.first.after(end - node.first.now()).then([] { return false; }));
  }
  co_return isReady;
}

bool isServedElsewhere(NodeParts& node) {
  return std::ranges::any_of(node.controller->image()->brokers(), [&](const auto& row) {
    return row.first != node.id && row.second->mayHold() && !node.neighbours->refusedAt(row.first);
  });
}

}  // namespace

Co<void> handOverAtStop(NodeParts& node, Registration& registration, kafka::Acceptor& acceptor) {
  const Duration limit = durationOfMs(node.settings.shutdownTimeoutMs);
  for (uint32_t i = 0; i < node.servers.size(); ++i)
    node.first.post(i, [server = node.servers[i]] { server->beginStop(); });
  if (!co_await prepareSuccessors(node, limit / 5))
    node.first.log().warning("successors-behind",
                             "broker {} stops although other replicas lack its newest records, so records with "
                             "acks=1 may be lost. It waits for a fifth of shutdown.timeout.ms",
                             node.id);
  co_await registration.leave(limit / 3);
  // Clients handle a response that names the new leaders better than a refused connection.
  constexpr Duration kRedirectsFor = 3500ms;  // consumers send a heartbeat every 3 s
  const Instant end = node.first.now() + std::min(kRedirectsFor, limit / 8);
  while (acceptor.connectionCount() > 0 && isServedElsewhere(node) && node.first.now() < end)
    co_await node.first.after(20ms);
}

}  // namespace mq::broker
