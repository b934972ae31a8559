// Asks the brokers whether a replication throttle holds back followers that no reassignment has added.
#include <fmt/ranges.h>

#include "admin/context.h"
#include "api/explain/rules.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"
#include "monitor/history/reasons.h"

namespace mq::api {

struct HeldReplica {
  std::string topic;
  int32_t partition = 0;
  NodeId follower;
  int64_t rate = 0;
};
template <>
inline constexpr auto kMembers<HeldReplica> =
    std::array{member<&HeldReplica::topic>("topic"), member<&HeldReplica::partition>("partition"),
               member<&HeldReplica::follower>("follower"), member<&HeldReplica::rate>("rate")};

namespace {

constexpr std::string_view kOwnThrottlesRoute = "explain.own-throttles";
constexpr std::string_view kThrottledLists[] = {"leader.replication.throttled.replicas",
                                                "follower.replication.throttled.replicas"};
constexpr Duration kHeldWithin = 50ms;  // a throttle that is used up has no debt for a moment after each wait

// The replicas outside the ISR whose topics list throttled replicas.
std::vector<HeldReplica> throttleCandidates(Call& call) {
  std::vector<HeldReplica> replicas;
  for (const metadata::TopicRef& topic : describableTopics(call)) {
    const metadata::ConfigsRef own = call.context.image().topicConfigs(topic->name);
    if (!own->contains(kThrottledLists[0]) && !own->contains(kThrottledLists[1])) continue;
    for (const auto& [follower, indexes] : monitor::outsideIsr(*topic, {}))
      for (const int32_t index : indexes) replicas.push_back({topic->name, index, follower});
  }
  return replicas;
}

bool isHeldNow(replica::Partitions& partitions, const TopicIdPartition& id, NodeId follower, Instant now) {
  const replica::Partition* partition = partitions.find(id);
  if (partition == nullptr) return false;
  const bool isOwn = follower == partition->self();
  if (!isOwn && !(partition->isLeader() && partition->followers().wasConnectedSince(follower, now))) return false;
  const replica::Throttle& throttle = isOwn ? partitions.throttles().follower : partitions.throttles().leader;
  return partition->isThrottled(follower) && throttle.delay(now - kHeldWithin) > 0s;
}

Reply ownHeldReplicas(Call& call) {
  admin::Context& context = call.context;
  std::map<uint32_t, std::vector<std::pair<TopicIdPartition, HeldReplica>>> byShard;
  for (HeldReplica& one : throttleCandidates(call)) {
    const TopicIdPartition id{context.image().topic(one.topic)->id, one.partition};
    one.rate = one.follower == context.node() ? context.settings().followerThrottledRate
                                              : context.settings().leaderThrottledRate;
    byShard[context.shardOf(id)].emplace_back(id, std::move(one));
  }
  std::vector<HeldReplica> held;
  for (auto& owned : byShard) {
    auto select = [&partitions = context.partitionsOf(owned.first), replicas = std::move(owned.second)](Shard& there) {
      std::vector<HeldReplica> found;
      for (const auto& [id, one] : replicas)
        if (isHeldNow(partitions, id, one.follower, there.now())) found.push_back(one);
      return found;
    };
    const std::vector<HeldReplica> part = co_await context.shard().call(owned.first, std::move(select));
    held.insert(held.end(), part.begin(), part.end());
  }
  co_return Json{{"held", encoded(held)}};
}

struct HeldTopic {
  std::set<int32_t> partitions;
  std::set<NodeId> followers;
  std::set<std::string> rates;
};

Finding throttleFinding(const std::string& topic, const HeldTopic& held) {
  Finding finding{.cause = "follower-throttled",
                  .summary = fmt::format(
                      "A replication throttle keeps broker {} outside the ISR of {}.", fmt::join(held.followers, ", "),
                      monitor::partitionList(topic, {held.partitions.begin(), held.partitions.end()})),
                  .evidence = {held.rates.begin(), held.rates.end()},
                  .next = fmt::format("mq config set --topic={} -d {}", topic, fmt::join(kThrottledLists, " -d ")),
                  .subject = Subject{Subject::Kind::topic, topic}};
  finding.evidence.emplace_back("The topic lists these replicas as throttled, although no reassignment adds them.");
  finding.evidence.emplace_back("Without those lists, the copy takes more of the network and the disks from clients.");
  for (const NodeId follower : held.followers) finding.involves.push_back(Subject::broker(follower));
  return finding;
}

constexpr Route kThrottleRoutes[] = {{.name = kOwnThrottlesRoute, .handle = ownHeldReplicas}};

}  // namespace

Co<void> explainThrottles(Call& call, Subject subject, Explanation& into) {
  const auto isAsked = [&](const HeldReplica& one) {
    return subject == Subject() || subject == Subject::broker(one.follower) ||
           subject == Subject{Subject::Kind::topic, one.topic};
  };
  if (std::ranges::none_of(throttleCandidates(call), isAsked)) co_return;
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnThrottlesRoute, {});
  std::map<std::string, HeldTopic> byTopic;
  for (const auto& [broker, answer] : replies) {
    const auto replicas = decoded<std::vector<HeldReplica>>(answer, "held");
    if (!replicas) {
      into.unknown.push_back(fmt::format("Whether broker {} throttles replication.", broker));
      continue;
    }
    for (const HeldReplica& one : *replicas) {
      if (!isAsked(one)) continue;
      HeldTopic& held = byTopic[one.topic];
      held.partitions.insert(one.partition);
      held.followers.insert(one.follower);
      held.rates.insert(fmt::format("Broker {} has used up its {}.replication.throttled.rate of {}/s.", broker,
                                    broker == one.follower ? "follower" : "leader",
                                    humanBytes(static_cast<uint64_t>(one.rate))));
    }
  }
  for (const auto& [topic, held] : byTopic) into.findings.push_back(throttleFinding(topic, held));
}

std::span<const Route> throttleRoutes() { return kThrottleRoutes; }

}  // namespace mq::api
