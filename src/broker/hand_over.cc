#include "broker/hand_over.h"

#include <algorithm>

#include "base/saturating.h"
#include "elections/elections.h"
#include "elections/hand_overs.h"
#include "kafka/server.h"

namespace mq::broker {
namespace {

// The broker does this itself, because no controller may be left when the whole cluster stops.
Co<Registration::Prepared> prepareSuccessors(NodeParts& node, Instant end) {
  while (node.first.now() < end) {
    const auto all = elections::handOversAtStop(*node.controller->image(), node.id);
    auto handOvers = all;
    std::erase_if(handOvers, [&](const auto& each) { return node.neighbours->refusedAt(each.successor); });
    const bool isReady =
        co_await node.neighbours->prepareHandOvers(node.id, handOvers)
            .then([&](const std::vector<elections::HandOver>& ready) { return ready.size() == handOvers.size(); })
            .exclusiveJoin(node.first.after(end - node.first.now()).then([] { return false; }));
    if (isReady) co_return all;
  }
  node.first.log().warning("successors-behind",
                           "broker {} stops although other replicas lack its newest records, so records with "
                           "acks=1 may be lost. It waits for a fifth of shutdown.timeout.ms",
                           node.id);
  co_return std::nullopt;
}

// Whether a running leader commits nothing until its proposal has ended the eligibility of this broker.
bool isProposalDue(NodeParts& node) {
  const metadata::ImageRef image = node.controller->image();
  const elections::Elections elections(*image, node.settings);
  for (const auto& [name, topic] : image->topics()) {
    for (const metadata::PartitionRef& partition : topic->partitions) {
      if (std::ranges::count(partition->eligibleLeaders, node.id) > 0 &&
          elections::mayLead(*image, partition->leader) != elections::MayLead::no &&
          !node.neighbours->refusedAt(partition->leader) &&
          partition->isr.size() >= elections.rulesOf(*topic, partition->replicationFactor()).minInSync)
        return true;
    }
  }
  return false;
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
  const Instant preparedBy = node.first.now() + limit / 5;
  auto left = Registration::Left::unprepared;
  while (left == Registration::Left::unprepared) {  // the broker may be elected while it waits
    Registration::Prepared prepared = co_await prepareSuccessors(node, preparedBy);
    left = co_await registration.leave(std::min(limit / 3, preparedBy + limit / 3 - node.first.now()),
                                       std::move(prepared));
  }
  // Clients handle a response that names the new leaders better than a refused connection.
  constexpr Duration kRedirectsFor = 3500ms;  // consumers send a heartbeat every 3 s
  const Instant end = node.first.now() + std::min(kRedirectsFor, limit / 8);
  // The quorum may need this node to commit those proposals.
  while (left == Registration::Left::done && node.controller->leader() != kNoNode && isProposalDue(node) &&
         node.first.now() < end)
    co_await node.first.after(20ms);
  while (acceptor.connectionCount() > 0 && isServedElsewhere(node) && node.first.now() < end)
    co_await node.first.after(20ms);
}

}  // namespace mq::broker
