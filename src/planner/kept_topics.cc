#include "planner/kept_topics.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "balance/placement.h"
#include "base/wording.h"
#include "planner/keeping.h"
#include "planner/planner.h"
#include "planner/tier_rules.h"

namespace mq::planner {
namespace {

constexpr int64_t kClientMetadataAgeMs = 300'000;  // the default of metadata.max.age.ms

// Chooses the leader and the replicas of one kept partition.
class PartitionRestorer {
 public:
  using Copies = std::map<NodeId, const KeptCopy*>;

  // `loads` counts the replicas of each broker, with those that earlier partitions have placed anew.
  PartitionRestorer(const metadata::Image& image, const metadata::KeptTopic& kept, int32_t index, Copies copies,
                    const std::set<NodeId>& reporters, const std::set<ProducerId>& committers,
                    std::map<NodeId, int64_t>& loads)
      : image_(image),
        former_(*kept.topic->partition(index)),
        head_(kept.tierHeads.contains(index) ? *kept.tierHeads.at(index) : metadata::TierHead()),
        hidden_(kept.hidden.contains(index) ? kept.hidden.at(index) : nullptr),
        candidates_(candidatesOf(former_)),
        copies_(std::move(copies)),
        reporters_(reporters),
        committers_(committers),
        loads_(loads) {}

  RestoredPartition run() {
    const bool isComplete = std::ranges::any_of(candidates_, [this](NodeId node) { return isProvenComplete(node); });
    RestoredPartition restored{.leader = bestCopy(isComplete)};
    const KeptCopy* copy = copyOf(restored.leader);
    std::vector<NodeId> replicas = placeReplicas(restored.leader);
    if (copy == nullptr) restored.leader = emptyLeaderAmong(replicas);
    const Offset tieredEnd = std::max(head_.start, head_.end);
    restored.end = copy != nullptr ? std::max(copy->end, tieredEnd) : tieredEnd;
    restored.start = copy != nullptr && head_.isEmpty() ? std::max(copy->start, head_.start) : head_.start;
    if (hidden_) restored.start = std::clamp(hidden_->start, restored.start, restored.end);
    restored.localStart = copy != nullptr && copy->end >= tieredEnd ? std::min(copy->start, tieredEnd) : tieredEnd;
    // In an incomplete copy, the open transaction of a committer may be an earlier one that was aborted.
    for (const KeptCopy::Transaction& open :
         copy != nullptr ? std::span(copy->transactions) : std::span<const KeptCopy::Transaction>()) {
      if (isComplete && hasCommitted(*copy, open))
        restored.state.commits.push_back({open.producer, open.first});
      else
        restored.aborted.push_back(open);
    }
    if (!isComplete) restored.missing = describeMissing(copy, restored.end);

    // The leader is in sync alone, because an election among the copies could choose a shorter one.
    metadata::Partition& state = restored.state;
    state.replicas = std::move(replicas);
    state.isr = {restored.leader};
    state.leader = restored.leader;
    state.leaderEpoch = std::max(former_.leaderEpoch, head_.lastEpoch);
    for (const auto& [node, other] : copies_) state.leaderEpoch = std::max(state.leaderEpoch, other->lastEpoch);
    state.restoredEpoch = state.leaderEpoch = state.leaderEpoch + 1;
    state.partitionEpoch = former_.partitionEpoch + 1;
    state.cutHidden = former_.cutHidden;
    state.diverged = former_.diverged;
    for (const NodeId node : former_.replicas)
      if (!isComplete && std::ranges::count(state.diverged, node) == 0) state.diverged.push_back(node);
    std::erase(state.diverged, state.leader);
    return restored;
  }

 private:
  // A transaction is still open from an earlier deletion if the topic was deleted again before the markers of that
  // restore. They come before any other batch, so the log then has no later epoch than the restore's.
  bool hasCommitted(const KeptCopy& copy, const KeptCopy::Transaction& open) const {
    const bool isOfEarlierDeletion = copy.lastEpoch < former_.restoredEpoch ||
                                     (copy.lastEpoch == former_.restoredEpoch && copy.start < copy.lastEpochStart &&
                                      open.first < copy.lastEpochStart);
    return isOfEarlierDeletion
               ? std::ranges::contains(former_.commits, metadata::Partition::Commit{open.producer, open.first})
               : committers_.contains(open.producer);
  }

  const KeptCopy* copyOf(NodeId node) const { return copies_.contains(node) ? copies_.at(node) : nullptr; }
  bool isWholeCandidate(NodeId node) const {
    return copyOf(node) != nullptr && copyOf(node)->isWhole() && std::ranges::count(candidates_, node) > 0;
  }

  // As in an election: a verified candidate has all committed records, and so has the best of all candidates.
  bool isProvenComplete(NodeId node) const {
    if (!isWholeCandidate(node)) return false;
    if (copyOf(node)->wasOpen && !former_.unverified.contains(node)) return true;
    return !isSoleCandidateInDoubt(former_) && former_.absentDirectories.empty() &&
           former_.unverified.trustOf(node) != metadata::Trust::olderCopy &&
           std::ranges::all_of(candidates_, [this](NodeId other) { return isWholeCandidate(other); });
  }

  // Among equal logs the first one wins: drained brokers last, otherwise in the order of the replicas.
  NodeId bestCopy(bool amongCandidates) const {
    std::vector<NodeId> nodes = former_.replicas;
    std::ranges::stable_partition(
        nodes, [this](NodeId node) { return elections::mayLead(image_, node) == elections::MayLead::yes; });
    const auto logOf = [this](NodeId node) {
      const KeptCopy& copy = *copyOf(node);
      return elections::ReplicaLog{.lastEpoch = copy.lastEpoch,
                                   .lastEpochStart = copy.lastEpochStart,
                                   .start = copy.start,
                                   .highWatermark = copy.highWatermark,
                                   .end = copy.end};
    };
    NodeId best = kNoNode;
    for (const NodeId node : nodes) {
      if (copyOf(node) == nullptr || copyOf(node)->end < Offset(0) || (amongCandidates && !isWholeCandidate(node)))
        continue;
      if (best == kNoNode || elections::isBetterLog(logOf(node), logOf(best), {.wasTiered = head_.sequence > 0}))
        best = node;
    }
    return best;
  }

  // A reassignment that was under way is cancelled. Brokers that have left the cluster are replaced.
  std::vector<NodeId> placeReplicas(NodeId leader) {
    std::vector<NodeId> replicas;
    for (const NodeId node : former_.replicas)
      if (image_.broker(node) != nullptr && (node == leader || std::ranges::count(former_.adding, node) == 0))
        replicas.push_back(node);
    // Without a copy, any broker can lead, but one must run.
    if (leader == kNoNode && emptyLeaderAmong(replicas) == kNoNode) replicas.insert(replicas.begin(), spare(replicas));
    while (replicas.size() > former_.replicationFactor())
      replicas.erase(replicas.back() == leader ? replicas.end() - 2 : replicas.end() - 1);
    while (replicas.size() < former_.replicationFactor()) {
      const NodeId added = spare(replicas);
      if (added == kNoNode) break;
      replicas.push_back(added);
    }
    return replicas;
  }

  NodeId spare(const std::vector<NodeId>& replicas) {
    const auto rankOf = [&](const metadata::Broker& broker) {
      const auto sharesRack = [&](NodeId node) { return image_.broker(node)->rack == broker.rack; };
      return std::tuple(elections::mayLead(image_, broker) == elections::MayLead::no,
                        balance::isCordoned(image_, broker) || elections::isDrained(image_, broker.id),
                        std::ranges::count_if(replicas, sharesRack), loads_[broker.id]);
    };
    const metadata::Broker* best = nullptr;
    for (const auto& [id, broker] : image_.brokers())
      if (std::ranges::count(replicas, id) == 0 && (best == nullptr || rankOf(*broker) < rankOf(*best)))
        best = broker.get();
    if (best == nullptr) return kNoNode;
    ++loads_[best->id];
    return best->id;
  }

  // A broker with an unreadable copy would open that one, and serve nothing.
  NodeId emptyLeaderAmong(const std::vector<NodeId>& replicas) const {
    NodeId found = kNoNode;
    for (const NodeId node : replicas)
      if (elections::mayLead(image_, node) != elections::MayLead::no &&
          (found == kNoNode || (copyOf(found) && !copyOf(node))))
        found = node;
    return found;
  }

  std::string describeMissing(const KeptCopy* best, Offset end) const {
    Offset knownEnd = end;
    for (const auto& [node, copy] : copies_) knownEnd = std::max(knownEnd, copy->formerEnd);
    std::string text = knownEnd > end ? fmt::format("offsets {} to {} are missing", end, knownEnd - 1)
                                      : fmt::format("any records from offset {} on are missing", end);
    if (best != nullptr && best->start > best->formerStart)
      text += fmt::format(", and so are offsets {} to {}", best->formerStart, best->start - 1);
    std::vector<std::string> reasons;
    reasons.reserve(former_.replicas.size());
    for (const NodeId node : former_.replicas) reasons.push_back(fmt::format("broker {} {}", node, stateOf(node)));
    return fmt::format("{} ({})", text, fmt::join(reasons, ", "));
  }

  std::string_view stateOf(NodeId node) const {
    if (image_.broker(node) == nullptr) return "has left the cluster";
    if (!reporters_.contains(node)) return "does not answer";
    const KeptCopy* copy = copyOf(node);
    if (copy == nullptr) return "has no copy, unless in quarantine/";
    if (copy->isDamaged) return "has a damaged copy";
    if (!copy->isWhole()) return "has lost a part of its copy";
    return isWholeCandidate(node) ? "may have lost records in a restart" : "was not in sync";
  }

  const metadata::Image& image_;
  const metadata::Partition& former_;
  const metadata::TierHead head_;
  const metadata::HiddenRef hidden_;
  const std::vector<NodeId> candidates_;
  const Copies copies_;
  const std::set<NodeId>& reporters_;
  const std::set<ProducerId>& committers_;
  std::map<NodeId, int64_t>& loads_;
};

metadata::Retention longestRetention(std::span<const config::TopicSettings> defaults,
                                     const metadata::Configs& configs) {
  metadata::Retention longest{0, 0};
  for (const config::TopicSettings& each : defaults)
    longest = longerOf(longest, retentionOf(config::resolveTopic(each, configs)));
  return longest;
}

metadata::Configs withoutRetention(metadata::Configs configs, const config::BrokerSettings& settings) {
  configs["retention.ms"] = configs["retention.bytes"] = "-1";
  if (!config::resolveTopic(settings.topicDefaults, configs).retentionPolicy.empty()) configs["retention.policy"] = "";
  return configs;
}

// A retention that was lowered before the deletion, or a default that was lowered since, only hides records.
std::optional<metadata::Retention> formerRetentionOf(const metadata::KeptTopic& kept,
                                                     std::span<const config::TopicSettings> defaults,
                                                     const metadata::Configs& configs) {
  const metadata::Retention present = longestRetention(defaults, configs);
  const metadata::Retention former = longerOf(present, kept.retention);
  return former != present ? std::optional(former) : std::nullopt;
}

// Every election writes the lists of commits again.
void limitCommits(std::vector<RestoredPartition>& partitions) {
  size_t left = 20'000;
  for (RestoredPartition& partition : partitions) {
    auto& commits = partition.state.commits;
    for (const auto& [producer, first] : commits | std::views::drop(left))
      partition.aborted.push_back({producer, first});
    commits.resize(std::min(commits.size(), left));
    left -= commits.size();
  }
}

// Clients that have used a namesake ignore a leader in an earlier epoch.
void raiseEpochs(std::vector<RestoredPartition>& partitions, const metadata::Topic& namesake) {
  for (size_t index = 0; index < std::min(partitions.size(), namesake.partitions.size()); ++index) {
    metadata::Partition& state = partitions[index].state;
    state.restoredEpoch = state.leaderEpoch = std::max(state.leaderEpoch, namesake.partitions[index]->leaderEpoch + 1);
  }
}

// A replacement must be one that can be taken back.
Result<void> checkReplaceable(const metadata::Image& image, const config::BrokerSettings& settings,
                              const metadata::Topic& topic) {
  if (!settings.deleteTopics)
    return failure(Error::topicDeletionDisabled, "Topic deletion is disabled (delete.topic.enable).");
  if (whyNotKept(image, settings, topic) == NotKept::no) return {};
  return failure(Error::topicDeletionDisabled,
                 "The present topic {} would not be kept, so it is not replaced. If you can lose it, delete it first.",
                 topic.name);
}

void addErasure(std::vector<metadata::Record>& records, const metadata::KeptTopic& kept) {
  std::ranges::move(tierRecordsForErasure(kept), std::back_inserter(records));
  records.emplace_back(metadata::RemoveTopicRecord{kept.topic->id, {}});
}

}  // namespace

int64_t keptPartitionCount(const metadata::Image& image) {
  int64_t count = 0;
  for (const auto& [id, kept] : image.keptTopics()) count += kept->topic->partitionCount();
  return count;
}

Result<void> checkComplete(const RestorePlan& plan) {
  constexpr size_t kNamedMax = 3;
  std::vector<std::string> named;
  size_t count = 0;
  for (size_t index = 0; index < plan.partitions.size(); ++index)
    if (const std::string& missing = plan.partitions[index].missing; !missing.empty() && ++count <= kNamedMax)
      named.push_back(fmt::format("{}-{}: {}", plan.name, index, missing));
  if (count == 0) return {};
  return failure(Error::policyViolation, "{} cannot be restored completely. {}{}", counted(count, "partition"),
                 fmt::join(named, "; "), count > kNamedMax ? fmt::format("; and {} more", count - kNamedMax) : "");
}

Result<RestorePlan> planTopicRestore(const metadata::Image& present, const config::BrokerConfig& config,
                                     const RestoreKeptTopicRequest& request) {
  const config::BrokerSettings& settings = config.settings();
  const metadata::KeptTopicRef kept = present.keptTopic(request.id);
  if (!kept) return failure(Error::unknownTopicId, "No deleted topic with the id {} is kept.", request.id);
  RestorePlan plan{.name = request.name.empty() ? kept->topic->name : request.name,
                   .configs = request.keepsAll ? withoutRetention(*kept->configs, settings) : *kept->configs,
                   .partitions = {}};
  plan.formerRetention = formerRetentionOf(*kept, retentionDefaultsOfBrokers(present, config), plan.configs);
  plan.idRefusedUntil =
      plan.name == kept->topic->name ? kept->topic->idRefusedUntil : kept->deleted + kClientMetadataAgeMs;
  if (request.replaces) plan.replaced = present.topic(plan.name);
  std::vector<metadata::Record> deletion;
  if (plan.replaced) {
    if (Result<void> may = checkReplaceable(present, settings, *plan.replaced); !may) return may.failure();
    deletion.emplace_back(metadata::KeptTopicRecord{.topicId = plan.replaced->id});
  }
  const metadata::ImageRef freed =
      metadata::apply(std::make_shared<const metadata::Image>(present), deletion, present.offset(), present.epoch())
          .image;
  const metadata::Image& image = *freed;
  if (Result<void> isFree = checkFreeTopicName(image, plan.name); !isFree) return isFree.failure();
  if (metadata::isInternal(plan.name))
    return failure(Error::invalidTopicException, "{} is the name of an internal topic.", plan.name);
  if (Result<void> fits = checkTierSettings(image, settings, plan.name, plan.configs); !fits) return fits.failure();

  std::set<NodeId> reporters;
  std::map<int32_t, PartitionRestorer::Copies> copies;
  for (const KeptReport& report : request.reports) {
    const metadata::Broker* broker = image.broker(report.broker);
    if (elections::mayLead(image, report.broker) == elections::MayLead::no || broker->epoch != report.brokerEpoch)
      return failure(Error::brokerNotAvailable, "Broker {} has stopped during the restore. Try again.", report.broker);
    reporters.insert(report.broker);
    for (const KeptCopy& copy : report.copies) copies[copy.partition][report.broker] = &copy;
  }
  std::map<NodeId, int64_t> loads;
  for (const auto& [id, broker] : image.brokers()) loads[id] = image.replicaCount(id);
  if (std::ranges::all_of(
          loads, [&](const auto& row) { return elections::mayLead(image, row.first) == elections::MayLead::no; }))
    return failure(Error::brokerNotAvailable, "No broker can lead the partitions of {}.", plan.name);
  const std::set<ProducerId> committers(kept->committers.begin(), kept->committers.end());
  std::vector<std::vector<NodeId>> placed;
  for (int32_t index = 0; index < kept->topic->partitionCount(); ++index) {
    plan.partitions.push_back(
        PartitionRestorer(image, *kept, index, std::move(copies[index]), reporters, committers, loads).run());
    placed.push_back(plan.partitions.back().state.replicas);
  }
  if (Result<void> fits = balance::Placement(image, settings.partitionsMax).take(placed); !fits) return fits.failure();
  limitCommits(plan.partitions);
  for (const auto& [id, other] : image.keptTopics())
    if (id != request.id && other->topic->name == plan.name) raiseEpochs(plan.partitions, *other->topic);
  return plan;
}

std::optional<metadata::Record> recordKeepingTopic(const Now& now, const config::BrokerSettings& settings,
                                                   std::span<const config::TopicSettings> defaults,
                                                   const metadata::Topic& topic) {
  if (whyNotKept(now.image, settings, topic) != NotKept::no) return std::nullopt;
  metadata::Retention retention = longestRetention(defaults, *now.image.topicConfigs(topic.name));
  if (const metadata::FormerRetention* former = now.image.formerRetention(topic.id))
    retention = longerOf(retention, former->limits);
  return metadata::KeptTopicRecord{topic.id, now.wall.value(), retention.ms, retention.bytes, {}};
}

Plan<Result<void>> Planner::restoreKeptTopic(Now now, const RestoreKeptTopicRequest& request) const {
  const Result<RestorePlan> plan = planTopicRestore(now.image, effective(now.image), request);
  if (!plan) return {plan.failure(), {}};
  if (Result<void> complete = checkComplete(*plan); !complete && !request.acceptsLoss) return {complete, {}};
  if (now.space != Space::plenty) return {noSpace(), {}};
  metadata::KeptTopic restored = *now.image.keptTopic(request.id);
  metadata::Topic topic{.id = request.id,
                        .name = plan->name,
                        .partitions = {},
                        .created = restored.topic->created,
                        .restored = now.wall,
                        .formerNames = restored.topic->formerNames,
                        .idRefusedUntil = plan->idRefusedUntil > now.wall ? plan->idRefusedUntil : WallMs(0)};
  if (const std::string& was = restored.topic->name;
      was != topic.name && std::ranges::count(topic.formerNames, was) == 0)
    topic.formerNames.push_back(was);
  for (const RestoredPartition& partition : plan->partitions)
    topic.partitions.push_back(std::make_shared<const metadata::Partition>(partition.state));
  restored.topic = std::make_shared<const metadata::Topic>(std::move(topic));
  restored.configs = std::make_shared<const metadata::Configs>(plan->configs);
  std::vector<metadata::Record> records;
  if (plan->replaced) {
    Plan<DeleteTopicsResponse> deletion = deleteTopics(now, {{{{}, plan->replaced->id}}});
    if (!deletion.response.topics.front().result) return {deletion.response.topics.front().result, {}};
    records = std::move(deletion.records);
  }
  std::ranges::move(metadata::recordsCreating(restored), std::back_inserter(records));
  if (plan->formerRetention) {
    const metadata::FormerRetention former{*plan->formerRetention, now.wall};
    records.push_back(metadata::recordOf(request.id, &former));
  }
  return {{}, std::move(records)};
}

Plan<Result<void>> Planner::eraseKeptTopics(Now now, const EraseKeptTopicsRequest& request) const {
  Plan<Result<void>> plan;
  for (const TopicId& id : std::set(request.topics.begin(), request.topics.end()))
    if (const metadata::KeptTopicRef kept = now.image.keptTopic(id)) addErasure(plan.records, *kept);
  if (!plan.records.empty() && now.space == Space::none) return {noSpace(), {}};
  return plan;
}

Plan<Result<void>> Planner::keepCommit(Now now, const KeepCommitRequest& request) const {
  const metadata::KeptTopicRef kept = now.image.keptTopic(request.topic);
  if (!kept || kept->topic->restoredEpoch() != request.restoredEpoch)
    return {failure(Error::unknownTopicId, "the topic has been restored or erased meanwhile"), {}};
  if (std::ranges::count(kept->committers, request.producer) > 0) return {};
  if (now.space == Space::none) return {noSpace(), {}};
  return {{}, {metadata::KeptTopicRecord{.topicId = request.topic, .committers = {request.producer.value()}}}};
}

Plan<std::monostate> Planner::expireKeptTopics(Now now) const {
  constexpr size_t kErasedPerEntry = 2000;
  if (now.space == Space::none) return {};
  const config::BrokerSettings settings = effective(now.image).settings();
  Plan<std::monostate> plan;
  std::vector<const metadata::KeptTopic*> left;
  int64_t partitions = 0;
  for (const auto& [id, kept] : now.image.keptTopics()) {
    // A rebuilt quorum pauses the cleanup. It may have lost a restore, so time alone erases nothing then.
    if (settings.restoreWindowMs == 0 ||
        (!settings.cleanupPaused && now.wall >= kept->expiry(settings.restoreWindowMs))) {
      if (plan.records.size() < kErasedPerEntry) addErasure(plan.records, *kept);
    } else {
      left.push_back(kept.get());
      partitions += kept->topic->partitionCount();
    }
  }
  if (partitions <= kKeptPartitionsMax) return plan;
  std::ranges::sort(left, {}, [](const metadata::KeptTopic* kept) {
    return std::tuple(kept->lifetimeMs(), kept->deleted, kept->topic->id);
  });
  left.pop_back();  // one topic may have more partitions by itself
  for (const metadata::KeptTopic* kept : left) {
    if (partitions <= kKeptPartitionsMax || plan.records.size() >= kErasedPerEntry) break;
    addErasure(plan.records, *kept);
    partitions -= kept->topic->partitionCount();
  }
  return plan;
}

}  // namespace mq::planner
