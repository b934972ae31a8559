// Explains the replication of a topic: partitions that are offline, why the ISR shrank, and who leads and why.
#include <numeric>

#include <fmt/ranges.h>

#include "base/wording.h"
#include "elections/elections.h"
#include "elections/leaderless.h"
#include "elections/outage.h"
#include "metadata/image.h"
#include "monitor/history/reasons.h"
#include "monitor/rules/recent_changes.h"
#include "monitor/rules/topics.h"
#include "planner/events.h"

namespace mq::monitor {
namespace {

using elections::Outage;

constexpr size_t kEvidenceLinesMax = 8;

using PartitionNumbers = std::vector<int32_t>;

bool hasNode(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::count(nodes, node) > 0; }

const PartitionNumbers& partitionsOfEvent(const Event& event) { return event.topics.at(0).second; }

// `outage` is the state of the follower's broker now, and `reason` is why it left the ISR.
Finding followerFinding(NodeId follower, Outage outage, std::string_view reason, std::string_view storageFault,
                        const std::string& names) {
  const auto with = [&](Finding finding, std::string_view why) {
    finding.summary = fmt::format("Broker {} is outside the ISR of {} because {}.", follower, names, why);
    finding.next = fmt::format("mq explain broker {}", follower);
    finding.involves = {Subject::broker(follower)};
    return finding;
  };
  if (!storageFault.empty()) return with({.cause = "follower-cannot-write"}, storageFault);
  if (outage == Outage::died) return with({.cause = "follower-dead"}, "its process has ended");
  if (outage == Outage::stopped) return with({.cause = "follower-stopped"}, "it was shut down");
  if (outage == Outage::stalled) return with({.cause = "follower-unresponsive"}, "it is stalled");
  if (outage == Outage::silent || outage == Outage::fenced)
    return with({.cause = "follower-unresponsive"}, "it sends no heartbeats");
  if (outage == Outage::restarted || reason == "restarted" || reason == "died" || reason == "stopped")
    return with({.cause = "follower-restarted"}, "it has restarted and not caught up yet");
  if (reason == "lagging") return with({.cause = "follower-slow"}, "it does not keep up with the leader");
  return with({.cause = "follower-catching-up"}, "it has not caught up yet");
}

// The caller puts the partitions in front of the summary.
Finding leaderFinding(const metadata::Partition& partition, const Event* election, WallMs now) {
  const std::string reason = election != nullptr ? reasonIn(*election) : "";
  if (election != nullptr && election->kind == planner::kUncleanElection && now - election->time < kRecentChangeMs)
    return {.cause = "leader-unclean", .summary = "an unclean election chose it, so records may be lost"};
  if (partition.leader == partition.replicas.front())
    return {.cause = "leader-preferred", .summary = "it is the preferred replica"};
  if (election == nullptr && !partition.adding.empty())
    return {.cause = "leader-preferred", .summary = "it led when the reassignment began"};
  if (reason == "moved" || reason == "drained" || reason == "reassigned")
    return {.cause = "leader-moved", .summary = "leadership was moved to it"};
  return {.cause = "leader-failover", .summary = "it took over while the preferred replica could not lead"};
}

class ReplicationRules {
 public:
  ReplicationRules(const ReplicationEvidence& evidence, const config::BrokerSettings& settings, WallMs now,
                   std::vector<Finding>& into)
      : image_(evidence.image),
        topic_(image_->topic(evidence.scope.topic)),
        indexes_(partitionsIn(*topic_, evidence.scope)),
        elections_(*image_, settings),
        now_(now),
        describe_("mq topic describe " + shellWord(topic_->name)),
        findings_(into) {}

  void findOffline(const std::vector<Event>& elections) {
    std::map<std::string, PartitionNumbers> byReason;
    elections::WhyLeaderless whyLeaderless(*image_);
    for (const int32_t index : indexes_)
      if (at(index).leader == kNoNode) byReason[whyLeaderless(*topic_, at(index))].push_back(index);
    for (const auto& [why, offline] : byReason) {
      Finding finding{.cause = "partition-offline",
                      .summary = fmt::format("No broker leads {}: {}.", names(offline), why),
                      .evidence = {replicasOf(offline.front())},
                      .next = nextForMissing(at(offline.front())),
                      .affects = {"topic:" + topic_->name}};
      if (const Event* lost = latestAbout(elections, offline.front()))
        finding.evidence.push_back(datedSentenceOf(*lost, now_));
      findings_.push_back(std::move(finding));
    }
  }

  void findUnderMinInSync() {
    std::map<size_t, size_t> needed;  // by replication factor
    PartitionNumbers under;
    for (const int32_t index : indexes_) {
      const size_t factor = at(index).replicationFactor();
      if (!needed.contains(factor)) needed[factor] = elections_.rulesOf(*topic_, factor).minInSync;
      if (at(index).leader != kNoNode && at(index).isr.size() < needed[factor]) under.push_back(index);
    }
    if (under.empty()) return;
    const metadata::Partition& first = at(under.front());
    findings_.push_back(
        {.cause = "under-min-isr",
         .summary = fmt::format("Produce with acks=all is refused for {}: too few replicas are in sync.", names(under)),
         .evidence = {replicasOf(under.front()),
                      fmt::format("min.insync.replicas asks for {}.", needed[first.replicationFactor()])},
         .next = nextForMissing(first),
         .affects = {"topic:" + topic_->name}});
    for (const auto& entry : outsideIsr(*topic_, {topic_->name, under.front()}))
      findings_.back().involves.push_back(Subject::broker(entry.first));
  }

  void findFollowers(const TopicScope& scope, const std::vector<Event>& shrinks, const FollowerEvidence& fromLeaders,
                     StorageFaults storageFaults) {
    const auto outside = outsideIsr(*topic_, scope);
    for (const auto& [follower, missed] : outside) {
      const metadata::Broker* broker = image_->broker(follower);
      const auto hasLeader = [&](int32_t index) { return at(index).leader != kNoNode; };
      if (broker != nullptr && broker->mayHold() && std::ranges::none_of(missed, hasLeader)) continue;
      const Event* shrink = latestAbout(shrinks, missed.front(), follower);
      if (hasNode(at(missed.front()).away, follower)) storageFaults[follower] = "one of its disks is offline";
      Finding finding =
          followerFinding(follower, broker != nullptr ? elections::outageOf(*broker) : Outage::none,
                          shrink != nullptr ? reasonIn(*shrink) : "", storageFaults[follower], names(missed));
      if (shrink != nullptr) finding.evidence.push_back(datedSentenceOf(*shrink, now_));
      if (const auto lines = fromLeaders.find(follower); lines != fromLeaders.end())
        finding.evidence.insert(finding.evidence.end(), lines->second.begin(), lines->second.end());
      finding.evidence.push_back(replicasOf(missed.front()));
      findings_.push_back(std::move(finding));
    }
  }

  // The followers that have left the ISR and are back.
  void findEarlierShrinks(const std::vector<Event>& shrinks) {
    std::vector<std::string> evidence;
    for (const Event& shrink : shrinks) {
      PartitionNumbers back = partitionsOfEvent(shrink);
      std::erase_if(back, [&](int32_t index) {
        return topic_->partition(index) == nullptr || !hasNode(at(index).isr, nodeIn(shrink, "broker"));
      });
      if (!back.empty() && now_ - shrink.time < kRecentChangeMs)
        evidence.push_back(fmt::format("{} ({})", datedSentenceOf(shrink, now_), names(back)));
    }
    if (evidence.empty()) return;
    const std::string times = counted(evidence.size(), "time");
    cutEvidence(evidence, kEvidenceLinesMax);
    findings_.push_back(
        {.cause = "isr-shrank-earlier",
         .summary = fmt::format("The ISR shrank {} in the last day, and those followers are back.", times),
         .evidence = std::move(evidence),
         .next = "mq cluster events --kind isr"});
  }

  // One finding for each cause, with a line for the partitions that one election gave to one broker.
  void findLeaders(const std::vector<Event>& elections) {
    struct Led {
      Finding finding;
      PartitionNumbers all;
      std::map<std::pair<NodeId, ptrdiff_t>, PartitionNumbers> byElection;  // its place in `elections`, or -1
    };
    std::map<std::string, Led> byCause;
    for (const int32_t index : indexes_) {
      const NodeId leader = at(index).leader;
      if (leader == kNoNode) continue;
      const Event* election = latestAbout(elections, index);
      if (election != nullptr && nodeIn(*election, "broker") != leader) election = nullptr;
      const Finding finding = leaderFinding(at(index), election, now_);
      Led& led = byCause.try_emplace(finding.cause, finding).first->second;
      led.all.push_back(index);
      led.byElection[{leader, election != nullptr ? election - elections.data() : -1}].push_back(index);
    }
    for (auto& [cause, led] : byCause) {
      Finding& finding = led.finding;
      const NodeId first = led.byElection.begin()->first.first;
      const bool hasOneLeader = first == led.byElection.rbegin()->first.first;
      finding.summary = hasOneLeader
                            ? fmt::format("Broker {} leads {} because {}.", first, names(led.all), finding.summary)
                            : fmt::format("Each of {} has its leader because {}.", names(led.all), finding.summary);
      for (const auto& [key, partitions] : led.byElection) {
        const std::string how = key.second < 0 ? "No election is on record."
                                               : datedSentenceOf(elections[static_cast<size_t>(key.second)], now_);
        finding.evidence.push_back(fmt::format("Broker {} leads {}. {}", key.first, names(partitions), how));
      }
      cutEvidence(finding.evidence, kEvidenceLinesMax);
      if (led.all.size() == 1) finding.evidence.push_back(replicasOf(led.all.front()));
      finding.next = describe_;
      findings_.push_back(std::move(finding));
    }
  }

 private:
  const metadata::Partition& at(int32_t index) const { return *topic_->partition(index); }
  std::string names(const PartitionNumbers& partitions) const { return partitionList(topic_->name, partitions); }

  std::string replicasOf(int32_t index) const {
    const std::string inSync = fmt::format("{}", fmt::join(at(index).isr, ","));
    return fmt::format("{}:{} has the replicas {} and the ISR {}.", topic_->name, index,
                       fmt::join(at(index).replicas, ","), inSync.empty() ? "(none)" : inSync);
  }

  std::string nextForMissing(const metadata::Partition& partition) const {
    const std::vector<NodeId> wanted = partition.leader == kNoNode ? candidatesOf(partition) : partition.replicas;
    for (const NodeId node : wanted) {
      const metadata::Broker* broker = image_->broker(node);
      if (broker != nullptr && (!broker->mayHold() || !hasNode(partition.isr, node)))
        return fmt::format("mq explain broker {}", node);
    }
    return describe_;
  }

  static const Event* latestAbout(const std::vector<Event>& events, int32_t index, NodeId broker = kNoNode) {
    const auto found = std::ranges::find_if(events, [&](const Event& event) {
      return std::ranges::binary_search(partitionsOfEvent(event), index) &&
             (broker == kNoNode || nodeIn(event, "broker") == broker);
    });
    return found == events.end() ? nullptr : &*found;
  }

  const metadata::ImageRef image_;
  const metadata::TopicRef topic_;
  const PartitionNumbers indexes_;
  const elections::Elections elections_;
  const WallMs now_;
  const std::string describe_;
  std::vector<Finding>& findings_;
};

// Leaves out the events of an earlier topic with the same name.
std::vector<Event> sinceCreation(std::vector<Event> events) {
  const auto beginsTopic = [](const Event& one) { return one.kind == "topic-created" || one.kind == "topic-restored"; };
  events.erase(std::ranges::find_if(events, beginsTopic), events.end());
  return events;
}

}  // namespace

std::vector<int32_t> partitionsIn(const metadata::Topic& topic, const TopicScope& scope) {
  if (scope.partition)
    return topic.partition(*scope.partition) ? std::vector{*scope.partition} : std::vector<int32_t>();
  std::vector<int32_t> all(topic.partitions.size());
  std::iota(all.begin(), all.end(), 0);
  return all;
}

std::map<NodeId, PartitionNumbers> outsideIsr(const metadata::Topic& topic, const TopicScope& scope) {
  std::map<NodeId, PartitionNumbers> outside;
  const PartitionNumbers indexes = partitionsIn(topic, scope);
  for (const int32_t index : indexes) {
    const metadata::Partition& partition = *topic.partition(index);
    for (const NodeId node : partition.replicas)
      if (!hasNode(partition.isr, node) && !hasNode(partition.adding, node)) outside[node].push_back(index);
  }
  return outside;
}

std::vector<Finding> judgeReplication(const ReplicationEvidence& evidence, const config::BrokerSettings& settings,
                                      WallMs now) {
  const std::vector<Event> elections = sinceCreation(evidence.elections), shrinks = sinceCreation(evidence.shrinks);
  std::vector<Finding> findings;
  ReplicationRules rules(evidence, settings, now, findings);
  rules.findOffline(elections);
  rules.findUnderMinInSync();
  rules.findFollowers(evidence.scope, shrinks, evidence.fromLeaders, evidence.storageFaults);
  rules.findLeaders(elections);
  rules.findEarlierShrinks(shrinks);
  return findings;
}

}  // namespace mq::monitor
