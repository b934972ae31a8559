// Has brokers call each other, so that any broker can tell which path between two of them is broken.
#include "admin/context.h"
#include "api/explain/client_activity.h"
#include "api/explain/rules.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "metadata/image.h"
#include "monitor/rules/brokers.h"
#include "runtime/pace.h"

namespace mq::api {

using monitor::PeerProbe;
template <>
inline constexpr auto kMembers<PeerProbe> =
    std::array{member<&PeerProbe::from>("from"), member<&PeerProbe::to>("to"), member<&PeerProbe::failure>("failure")};

namespace {

constexpr std::string_view kOwnLinksRoute = "explain.own-links";
constexpr Duration kLinkTriedFor = 3s;  // longer than a link pauses between two attempts to connect
constexpr Duration kLinkRetryPause = 250ms;
constexpr size_t kLinkedBrokersMax = 8;  // each calls all others

// Any answer counts.
Co<PeerProbe> tryLink(Call& call, NodeId peer) {
  Shard& shard = call.context.shard();
  const Instant end = shard.now() + kLinkTriedFor;
  PeerProbe outcome{call.context.node(), peer, ""};
  while (shard.now() + kLinkRetryPause < end) {
    const Result<Json> answer = co_await call.askBroker(peer, kOwnLinksRoute, {}, end - shard.now());
    const bool isAnswered =
        answer.errorCode() != Error::brokerNotAvailable && answer.errorCode() != Error::requestTimedOut;
    outcome.failure = isAnswered ? "" : answer.failure().message;
    if (isAnswered) break;
    co_await shard.after(kLinkRetryPause);
  }
  co_return outcome;
}

// Leaves the access check to its caller.
Reply ownLinks(Call& call) {
  std::vector<NodeId> peers;
  if (call.has("peers")) decodeInto(call.at("peers"), peers);
  std::vector<kj::Promise<PeerProbe>> pending;
  for (const NodeId peer : peers)
    if (peer != call.context.node()) pending.push_back(tryLink(call, peer));
  std::vector<PeerProbe> outcomes;
  outcomes.reserve(pending.size());
  for (auto& attempt : pending) outcomes.push_back(co_await attempt);
  co_return Json{{"links", encoded(outcomes)}};
}

// The followers outside an ISR with their leaders, the fenced brokers, and then others as witnesses. Empty if there
// is no reason to suspect a link.
Co<std::set<NodeId>> brokersToTry(Call& call, Subject subject) {
  const metadata::ImageRef image = call.context.feed().image();
  std::set<NodeId> brokers;
  const auto add = [&](NodeId broker) {
    if (brokers.size() < kLinkedBrokersMax) brokers.insert(broker);
  };
  const auto isAsked = [&](NodeId broker) {
    return subject.kind != Subject::Kind::broker || subject == Subject::broker(broker);
  };
  Pace pace(call.context.shard());
  for (const auto& entry : image->topics()) {
    const metadata::Topic& topic = *entry.second;
    if (subject.kind == Subject::Kind::topic && subject.name != topic.name) continue;
    for (int32_t index = 0; index < topic.partitionCount(); ++index) {
      const metadata::Partition& partition = *topic.partition(index);
      for (const NodeId follower : partition.replicas) {
        if (partition.leader == kNoNode || !(isAsked(follower) || isAsked(partition.leader))) continue;
        if (std::ranges::count(partition.isr, follower) > 0) continue;
        add(follower);
        if (isInService(call.context, follower)) add(partition.leader);
      }
    }
    if (pace.isDue()) co_await pace.pause();
  }
  for (const auto& [id, broker] : image->brokers())
    if (broker->fenced && subject.kind != Subject::Kind::topic && isAsked(id)) add(id);
  if (brokers.empty()) co_return brokers;
  brokers.insert(call.context.node());
  for (const auto& [id, broker] : image->brokers()) add(id);
  co_return brokers;
}

constexpr Route kLinkRoutes[] = {{.name = kOwnLinksRoute, .handle = ownLinks}};

}  // namespace

Co<void> explainLinks(Call& call, Subject subject, Explanation& into) {
  const std::set<NodeId> brokers = co_await brokersToTry(call, subject);
  Json arguments = {{"peers", Json::array()}};
  for (const NodeId broker : brokers)
    if (isInService(call.context, broker)) arguments["peers"].push_back(broker.value());
  // A fenced broker is asked too, because a broken link may be why it is fenced.
  std::vector<std::pair<NodeId, kj::Promise<Result<Json>>>> pending;
  pending.reserve(brokers.size());
  for (const NodeId broker : brokers)
    pending.emplace_back(broker, call.askBroker(broker, kOwnLinksRoute, arguments, kLinkTriedFor + kBrokerTimeout));
  std::vector<PeerProbe> outcomes;
  for (auto& asked : pending) {
    const auto links = decoded<std::vector<PeerProbe>>(co_await asked.second, "links");
    if (links)
      outcomes.insert(outcomes.end(), links->begin(), links->end());
    else if (isInService(call.context, asked.first))
      into.unknown.push_back(fmt::format("Whether broker {} reaches the other brokers.", asked.first));
  }
  std::vector<Finding> findings = monitor::judgeLinks(outcomes);
  std::erase_if(findings, [&](const Finding& finding) {
    return subject.kind == Subject::Kind::broker && std::ranges::count(finding.involves, subject) == 0;
  });
  into.add(std::move(findings));
}

std::span<const Route> linkRoutes() { return kLinkRoutes; }

}  // namespace mq::api
