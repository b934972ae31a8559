// Why a reassignment does not end: its target cannot copy, or its throttle is too low.
#include <charconv>

#include "base/wording.h"
#include "monitor/history/reasons.h"
#include "monitor/rules/topics.h"

namespace mq::monitor {
namespace {

// A lower throttle is probably a mistake in the unit, so it is a concern much sooner.
constexpr int64_t kUsualThrottleMin = 1'000'000;
constexpr int64_t kLowThrottleSecondsMax = 60, kThrottleSecondsMax = 86'400;

// The partitions of one topic that one broker has to copy.
struct PendingCopy {
  std::vector<int32_t> partitions;
  int64_t bytes = 0;
  int64_t rate = INT64_MAX;
  bool lacksLeader = false;
};

// `side` is "leader" or "follower". `rate` comes from this broker's file, which stands for those of the others.
int64_t copyRateLimit(const metadata::Image& image, NodeId broker, const std::string& side, int64_t rate) {
  const std::string names[] = {"", fmt::to_string(broker)};  // the default of all brokers, and then its own value
  for (const std::string& name : names) {
    const metadata::ConfigsRef configs = image.configs({metadata::ResourceType::broker, name});
    if (const auto found = configs->find(side + ".replication.throttled.rate"); found != configs->end())
      std::from_chars(found->second.data(), found->second.data() + found->second.size(), rate);
  }
  return std::max<int64_t>(rate, 1);
}

Finding copyFinding(const std::string& topic, NodeId target, const PendingCopy& copy, std::string_view obstacle) {
  const std::string what =
      fmt::format("The reassignment of {} to broker {}", partitionList(topic, copy.partitions), target);
  Finding finding{.cause = "reassignment-running",
                  .summary = what + " is in progress.",
                  .evidence = {"It ends when the new replicas are in the ISR."},
                  .next = "mq reassign status",
                  .subject = Subject{Subject::Kind::topic, topic}};
  if (!obstacle.empty() || copy.lacksLeader) {
    finding.cause = "reassignment-stuck";
    finding.severity = Severity::problem;
    finding.summary =
        fmt::format("{} cannot end, because {}.", what, obstacle.empty() ? "no leader serves the records" : obstacle);
    if (!obstacle.empty()) finding.next = Subject::broker(target).explainCommand();
    if (!obstacle.empty()) finding.involves = {Subject::broker(target)};
  } else if (copy.rate != INT64_MAX) {
    const int64_t seconds = copy.bytes / copy.rate;
    finding.evidence.push_back(fmt::format("The throttle is {}/s, so the whole copy of {} takes at least {}.",
                                           humanBytes(static_cast<uint64_t>(copy.rate)),
                                           humanBytes(static_cast<uint64_t>(copy.bytes)),
                                           humanDuration(static_cast<uint64_t>(seconds) * 1000)));
    if (seconds <= (copy.rate < kUsualThrottleMin ? kLowThrottleSecondsMax : kThrottleSecondsMax)) return finding;
    finding.cause = "reassignment-slow";
    finding.affects = {"replicas:adding", "topic:" + topic};
    finding.resources = {Subject::broker(target).key()};
    finding.severity = Severity::warning;
    finding.summary = what + " is held back by its throttle.";
    finding.evidence.emplace_back("leader.replication.throttled.rate and follower.replication.throttled.rate set it.");
  }
  return finding;
}

}  // namespace

std::vector<Finding> judgeReassignments(const metadata::Image& image, const std::vector<TopicPartition>& moving,
                                        const GatheredOffsets& offsets, StorageFaults faults,
                                        const config::BrokerSettings& file) {
  std::map<std::pair<std::string, NodeId>, PendingCopy> copies;
  for (size_t i = 0; i < moving.size(); ++i) {
    const std::string& topic = moving[i].topic;
    const metadata::Partition partition = *image.topic(topic)->partition(moving[i].partition);
    for (const NodeId target : partition.adding) {
      if (std::ranges::count(partition.isr, target) > 0) continue;
      PendingCopy& copy = copies[{topic, target}];
      copy.partitions.push_back(moving[i].partition);
      copy.lacksLeader |= partition.leader == kNoNode;
      if (offsets.partitions.empty() || !offsets.partitions[i]) continue;
      copy.bytes += offsets.partitions[i]->bytes;
      copy.rate = std::min({copy.rate, copyRateLimit(image, partition.leader, "leader", file.leaderThrottledRate),
                            copyRateLimit(image, target, "follower", file.followerThrottledRate)});
    }
  }
  std::vector<Finding> findings;
  for (const auto& [key, copy] : copies) {
    const metadata::Broker* broker = image.broker(key.second);
    const bool isDown = broker == nullptr || !broker->mayHold();
    findings.push_back(
        copyFinding(key.first, key.second, copy, isDown ? "that broker is down or stalled" : faults[key.second]));
  }
  return findings;
}

}  // namespace mq::monitor
