// Decisions about brokers, and about who leads when they come and go.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/wording.h"
#include "elections/comeback.h"
#include "elections/elections.h"
#include "elections/outage.h"
#include "planner/impaired_replicas.h"
#include "planner/planner.h"

namespace mq::planner {

using metadata::Broker;
using metadata::Image;
using metadata::Partition;
using metadata::Record;

namespace {

bool has(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

void append(std::vector<Record>& records, std::vector<Record> more) {
  std::ranges::move(more, std::back_inserter(records));
}

Result<void> check(const Image& image, const elections::BrokerRegistration& registration) {
  if (!registration.clusterId.isZero() && registration.clusterId != image.clusterId())
    return failure(Error::inconsistentClusterId, "broker {} belongs to cluster {}, and this is cluster {}",
                   registration.id, registration.clusterId, image.clusterId());
  if (registration.id.value() < 0 || registration.incarnation.isZero() || registration.listeners.empty())
    return failure(Error::invalidRegistration, "broker {}: a registration needs an id, an incarnation and a listener",
                   registration.id);
  auto isTooLong = [](std::string_view text) { return text.size() > INT16_MAX; };  // for Metadata responses
  auto hasLongName = [&](const metadata::Listener& one) { return isTooLong(one.name) || isTooLong(one.host); };
  if (isTooLong(registration.rack.value_or("")) || isTooLong(registration.peer.host) ||
      std::ranges::any_of(registration.listeners, hasLongName))
    return failure(Error::invalidRegistration, "broker {}: its rack, a listener name or a host has more than {} bytes",
                   registration.id, INT16_MAX);
  std::set<std::string_view> names;
  for (const metadata::Listener& listener : registration.listeners) {
    if (!names.insert(listener.name).second)
      return failure(Error::invalidRegistration, "broker {}: two listeners have the same name", registration.id);
  }
  return {};
}

bool isAwaitedAsLeader(const Image& image, NodeId broker) {
  if (image.leaderlessCount() == 0) return false;
  for (const auto& [name, topic] : image.topics())
    for (const metadata::PartitionRef& partition : topic->partitions)
      if (partition->leader == kNoNode && has(candidatesOf(*partition), broker) && !partition->isAway(broker))
        return true;
  return false;
}

// Which partitions have too few in-sync replicas without the broker.
enum class Dependants : uint8_t { none, strictOnes, degradedOnes };  // that need every replica; that have lost another
Dependants dependantsOf(const Image& image, const elections::Elections& elections, NodeId broker) {
  Dependants found = Dependants::none;
  for (const auto& [name, topic] : image.topics()) {
    std::map<size_t, size_t> minInSync;  // by replication factor
    for (const metadata::PartitionRef& partition : topic->partitions) {
      const size_t replicas = partition->replicationFactor();
      if (replicas == 1 || !has(partition->replicas, broker)) continue;
      if (!minInSync.contains(replicas)) minInSync[replicas] = elections.rulesOf(*topic, replicas).minInSync;
      if (partition->isr.size() - has(partition->isr, broker) >= minInSync[replicas]) continue;
      if (replicas > minInSync[replicas]) return Dependants::degradedOnes;
      found = Dependants::strictOnes;
    }
  }
  return found;
}

// The next value of Broker::whyStalled. It is set only if another broker is not slow, and it stays until the broker's
// own pace is normal again. So nothing moves when all brokers are equally slow, or back and forth when one is.
// A slow replica is better than none, so a broker that still makes progress is not kept from partitions that need it.
std::string stallOf(const Now& now, const Broker& broker, const elections::Vitals& vitals,
                    const std::function<Dependants()>& dependants) {
  const bool isHung = vitals.pace == elections::Pace::stalled;
  if (vitals.pace == elections::Pace::normal || (!isHung && isAwaitedAsLeader(now.image, broker.id))) return "";
  bool hasOther = false, hasFaster = false;
  for (const auto& [id, other] : now.image.brokers()) {
    if (id == broker.id || !other->mayHold()) continue;
    hasOther = true;
    hasFaster |= now.vitalsOf(id) != nullptr && now.vitalsOf(id)->pace == elections::Pace::normal;
  }
  if (!broker.whyStalled.empty())
    return hasOther && (isHung || dependants() != Dependants::degradedOnes) ? broker.whyStalled : "";
  return hasFaster && (isHung || (vitals.hasSlowDisk && dependants() == Dependants::none)) ? vitals.cause : "";
}

}  // namespace

Plan<Result<elections::RegisteredBroker>> Planner::registerBroker(
    Now now, const elections::BrokerRegistration& registration) const {
  if (auto ok = check(now.image, registration); !ok) return {ok.failure(), {}};
  const Broker* present = now.image.broker(registration.id);
  Broker next;
  next.id = registration.id;
  next.incarnation = registration.incarnation;
  next.epoch = now.index;
  next.listeners = registration.listeners;
  next.rack = registration.rack;
  next.directories = registration.directories;
  next.peer = registration.peer;
  next.hasSeveralDisks = registration.hasSeveralDisks;
  next.isCordoned = registration.isCordoned;
  next.retention = registration.retention;
  next.fenced = !registration.isAlone;
  // Asked again by one that has not seen our answer.
  if (present && present->incarnation == registration.incarnation) {
    next.epoch = present->epoch;
    next.fenced = present->fenced;
    next.stopping = present->stopping;
    next.fencing = present->fencing;
    next.whyFenced = present->whyFenced;
    next.whyStalled = present->whyStalled;
    if (*present == next) return {elections::RegisteredBroker{next.epoch}, {}};
  }
  if (now.space == Space::none) return {noSpace(), {}};
  Plan<Result<elections::RegisteredBroker>> plan;
  plan.response = elections::RegisteredBroker{next.epoch};
  plan.records.push_back(metadata::recordOf(next));
  if (!present || present->retention != next.retention) addFormerRetentions(now, plan.records);
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  const auto isAffected = [&](const Partition& partition) { return has(partition.replicas, next.id); };
  append(plan.records, elections.change(isAffected, elections::comebackOf(now.image, next, registration)));
  return plan;
}

Plan<std::monostate> Planner::fence(Now now, const FenceReasons& reasons) const {
  Plan<std::monostate> plan;
  std::set<NodeId> gone;
  for (const auto& [id, why] : reasons) {
    const Broker* broker = now.image.broker(id);
    if (!broker || !elections::hasSession(*broker)) continue;
    gone.insert(id);
    Broker next = *broker;
    next.fenced = true;
    next.fencing = why.kind;
    next.whyFenced = why.text;
    next.whyStalled.clear();
    plan.records.push_back(metadata::recordOf(next));
  }
  if (gone.empty() || now.space == Space::none) return {};
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  auto alive = [&](NodeId node) {
    return gone.contains(node) ? elections::MayLead::no : elections::mayLead(now.image, node);
  };
  append(plan.records, elections.change(
                           [&](const Partition& partition) {
                             return gone.contains(partition.leader) ||
                                    std::ranges::any_of(partition.isr,
                                                        [&](NodeId node) { return gone.contains(node); });
                           },
                           [&](Partition& partition, const elections::PartitionRules& rules, const TopicIdPartition&) {
                             for (NodeId node : gone) elections::Elections::leave(partition, node);
                             elections::Elections::elect(partition, alive, rules);
                           }));
  return plan;
}

// The broker keeps the partitions that no other replica can take without a loss. If there are none, it is fenced.
Plan<Result<elections::BrokerState>> Planner::relieve(Now now, Broker stalled) const {
  const Broker& before = *now.image.broker(stalled.id);
  Plan<Result<elections::BrokerState>> plan;
  bool stillLeads = false;
  auto others = [&](NodeId node) {
    const Broker* other = now.image.broker(node);
    return node != stalled.id && other != nullptr && other->mayHold() ? elections::mayLead(now.image, node)
                                                                      : elections::MayLead::no;
  };
  auto handOver = [&](Partition& partition, elections::PartitionRules rules, const TopicIdPartition&) {
    rules.unclean = false;
    Partition without = partition;
    elections::Elections::leave(without, stalled.id);
    if (elections::Elections::elect(without, others, rules)) partition = std::move(without);
    stillLeads |= partition.leader == stalled.id;
  };
  if (!before.fenced || before.whyStalled.empty())
    plan.records = elections::Elections(now.image, effective(now.image).settings())
                       .change([&](const Partition& partition) { return has(partition.isr, stalled.id); }, handOver);
  if (!stillLeads && !before.fenced) {
    stalled.fenced = true;
    stalled.whyFenced = stalled.whyStalled;
  }
  if (stalled != before) plan.records.insert(plan.records.begin(), metadata::recordOf(stalled));
  plan.response = elections::BrokerState{.isFenced = stalled.fenced, .isStalled = true};
  return plan;
}

Plan<Result<elections::BrokerState>> Planner::heartbeat(Now now, const elections::BrokerHeartbeat& beat) const {
  const Broker* broker = now.image.broker(beat.id);
  if (!broker || broker->epoch != beat.epoch)
    return {failure(Error::staleBrokerEpoch, "broker {} is not registered with epoch {}", beat.id, beat.epoch), {}};
  auto dependants = [&] {
    return dependantsOf(now.image, elections::Elections(now.image, effective(now.image).settings()), beat.id);
  };
  if (std::string why = stallOf(now, *broker, beat.vitals, dependants);
      !why.empty() && !beat.wantsStop && now.space != Space::none) {
    Broker stalled = *broker;
    stalled.whyStalled = std::move(why);
    return relieve(now, std::move(stalled));
  }
  bool comesBack = (broker->fenced || !broker->whyStalled.empty()) && !beat.wantsStop && beat.offset >= beat.epoch;
  bool beginsStop = beat.wantsStop && !broker->stopping &&
                    (!beat.prepared || elections::isStopPrepared(now.image, beat.id, *beat.prepared));
  Plan<Result<elections::BrokerState>> plan;
  if ((comesBack || beginsStop) && now.space != Space::none) {
    config::BrokerSettings settings = effective(now.image).settings();
    elections::Elections elections(now.image, settings);
    Broker next = *broker;
    next.fenced = !comesBack && broker->fenced;
    next.stopping = beat.wantsStop;
    if (comesBack) {
      next.fencing = metadata::Fencing::other;
      next.whyFenced = next.whyStalled = "";
    }
    plan.records.push_back(metadata::recordOf(next));
    auto alive = [&](NodeId node) {
      return node == beat.id ? elections::mayLead(now.image, next) : elections::mayLead(now.image, node);
    };
    append(plan.records, elections.change([&](const Partition& partition) { return has(partition.replicas, beat.id); },
                                          [&](Partition& partition, const elections::PartitionRules& rules,
                                              const TopicIdPartition& id) {
                                            // Where nobody else can lead it goes on until its very end.
                                            if (beginsStop) {
                                              Partition without = partition;
                                              elections::Elections::leave(without, beat.id);
                                              if (elections::Elections::elect(without, alive, rules))
                                                partition = std::move(without);
                                            } else {
                                              elections::Elections::elect(partition, alive, rules);
                                              if (now.logs != nullptr)
                                                elections::electByComparison(partition, id, *now.logs, alive, rules);
                                            }
                                          }));
    plan.response = elections::BrokerState{.isFenced = next.fenced, .mayStop = beat.wantsStop};
    return plan;
  }
  if (!beat.logs.empty() && now.logs != nullptr && broker->mayHold() && now.space != Space::none) {
    auto alive = [&](NodeId node) { return elections::mayLead(now.image, node); };
    auto isUnsettled = [&](const Partition& partition) {
      return !partition.unverified.empty() && has(partition.replicas, beat.id);
    };
    auto settle = [&](Partition& partition, const elections::PartitionRules& rules, const TopicIdPartition& id) {
      elections::electByComparison(partition, id, *now.logs, alive, rules);
    };
    std::set<TopicIdPartition> reported;
    for (const elections::ReplicaLog& log : beat.logs) reported.insert(log.id);
    const elections::Elections elections(now.image, effective(now.image).settings());
    plan.records = elections.change(reported, isUnsettled, settle);
  }
  if (plan.records.empty() && !beat.vitals.disks.empty() && now.space != Space::none)
    plan.records = withoutSlowReplicas(now, elections::Elections(now.image, effective(now.image).settings()), beat);
  plan.response = elections::BrokerState{.isFenced = broker->fenced, .mayStop = beat.wantsStop && broker->stopping};
  return plan;
}

Plan<Result<void>> Planner::unregisterBroker(Now now, const UnregisterBrokerRequest& request) const {
  const Broker* broker = now.image.broker(request.id);
  if (!broker)
    return {failure(Error::brokerIdNotRegistered, "Broker ID {} is not currently registered.", request.id), {}};
  if (!broker->fenced && !broker->stopping)
    return {failure(Error::invalidRequest, "broker {} is running and would register again; stop it first", request.id),
            {}};
  if (int64_t count = now.image.replicaCount(request.id); count > 0) {
    return {failure(Error::invalidRequest, "broker {} still has {}; move them first (mq help reassign)", request.id,
                    counted(count, "replica")),
            {}};
  }
  if (now.space == Space::none) return {noSpace(), {}};
  return {{}, {metadata::RemoveBrokerRecord{request.id.value(), {}}}};
}

Plan<std::monostate> Planner::electUnclean(Now now) const {
  if (now.space == Space::none || now.image.leaderlessCount() == 0) return {};
  config::BrokerSettings settings = effective(now.image).settings();
  auto alive = [&](NodeId node) { return elections::mayLead(now.image, node); };
  return {
      {},
      elections::Elections(now.image, settings)
          .change([](const Partition& partition) { return partition.leader == kNoNode; },
                  [&](Partition& partition, const elections::PartitionRules& rules, const TopicIdPartition& id) {
                    if (elections::Elections::elect(partition, alive, rules) || !rules.unclean || now.logs == nullptr)
                      return;
                    if (!elections::electByComparison(partition, id, *now.logs, alive, rules))
                      std::ignore = elections::electBestLog(partition, id, *now.logs, alive, rules);
                  })};
}

bool Planner::hasDrained(const Image& image) {
  return std::ranges::any_of(image.brokers(), [&](const auto& row) { return elections::isDrained(image, row.first); });
}

Plan<std::monostate> Planner::drain(Now now) const {
  if (now.space == Space::none) return {};
  config::BrokerSettings settings = effective(now.image).settings();
  elections::Elections elections(now.image, settings);
  auto alive = [&](NodeId node) { return elections::mayLead(now.image, node); };
  Plan<std::monostate> plan;
  plan.records = elections.change(
      [&](const Partition& partition) {
        return partition.leader != kNoNode && elections::isDrained(now.image, partition.leader);
      },
      [&](Partition& partition, const elections::PartitionRules&, const TopicIdPartition& id) {
        for (const NodeId node : partition.replicas)
          if (alive(node) == elections::MayLead::yes && elections::checkHandOver(now.prepared, id, partition, node) &&
              elections::Elections::electThis(partition, node))
            return;  // it stays in sync
      });
  return plan;
}

}  // namespace mq::planner
