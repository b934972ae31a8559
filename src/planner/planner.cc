#include "planner/planner.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <limits>
#include <map>
#include <set>

#include "balance/placement.h"
#include "base/escape.h"
#include "base/wording.h"
#include "config/group_settings.h"
#include "config/subscription_settings.h"
#include "config/topic_settings.h"
#include "elections/elections.h"
#include "elections/safety_settings.h"
#include "planner/dynamic_config.h"
#include "planner/keeping.h"
#include "planner/tier_rules.h"
#include "planner/topic_limits.h"
#include "raft/types.h"

namespace mq::planner {

using metadata::ConfigRecord;
using metadata::ConfigResource;
using metadata::Image;
using metadata::PartitionsRecord;
using metadata::Record;
using metadata::ResourceType;
using metadata::TopicRecord;
using metadata::TopicRef;

namespace {

constexpr size_t kTopicNameMax = 249;  // a directory name has 255, less "-" and the partition
constexpr size_t kReplicasByDefault = 3;
constexpr size_t kConfigValueMax = 32767;
constexpr size_t kPlanBytesMax = 8 << 20;  // a decision is one log entry, which has a limit

// The records of one decision. What one item brings goes in as a whole or not at all.
class Records {
 public:
  explicit Records(const Now& now) : space_(now.space) {}

  // `grows`: refused already while only the reserve of the log is left.
  Result<void> add(std::vector<Record> item, bool grows) {
    if (item.empty()) return {};
    if (space_ == Space::none || (space_ == Space::low && grows)) return noSpace();
    size_t bytes = metadata::encodeRecords(item).size();
    if (bytes_ + bytes > kPlanBytesMax)
      return failure(Error::policyViolation,
                     "the request needs more than {} bytes of metadata; split it into smaller requests", kPlanBytesMax);
    bytes_ += bytes;
    std::move(item.begin(), item.end(), std::back_inserter(records_));
    return {};
  }
  std::vector<Record> take() && { return std::move(records_); }

 private:
  Space space_;
  size_t bytes_ = 0;
  std::vector<Record> records_;
};

PartitionsRecord partitionsRecord(const Image& image, const TopicId& topic, int32_t first,
                                  const std::vector<std::vector<NodeId>>& placed) {
  PartitionsRecord record;
  record.topicId = topic;
  record.first = first;
  for (auto& replicas : placed) {
    PartitionsRecord::Partition partition;
    for (NodeId id : replicas) partition.replicas.push_back(id.value());
    for (NodeId id : replicas)
      if (elections::mayLead(image, id) != elections::MayLead::no) partition.isr.push_back(id.value());
    partition.leader = std::ranges::max(replicas, {}, [&](NodeId id) { return elections::mayLead(image, id); }).value();
    record.partitions.push_back(std::move(partition));
  }
  return record;
}

// The lost metadata may have had this added partition. A broker that is down has not set that one's records aside yet.
// Replicas and groups tell those records from the new ones only by their epochs.
void continueAfterRecovery(PartitionsRecord::Partition& added, int64_t term) {
  if (raft::generationOf(term) == 0) return;
  added.leaderEpoch = static_cast<int32_t>(raft::generationOf(term) * kSkippedEpochs);
  for (const int32_t node : added.replicas)
    if (std::ranges::count(added.isr, node) == 0) added.diverged.push_back(node);
}

ConfigRecord configRecord(const ConfigResource& resource, std::string name, std::optional<std::string> value) {
  ConfigRecord record;
  record.resourceType = static_cast<int8_t>(resource.type);
  record.resourceName = resource.name;
  record.name = std::move(name);
  record.value = std::move(value);
  return record;
}

config::Overrides impliedConfigs(std::string_view topic) {
  if (!metadata::isInternal(topic)) return {};
  return {{"cleanup.policy", "compact"}};
}

Result<void> checkCompacted(std::string_view topic, const config::Overrides& configs) {
  if (std::ranges::includes(configs, impliedConfigs(topic))) return {};
  return failure(Error::invalidConfig,
                 "cleanup.policy of the internal topic {} must be compact, because it holds the state of groups or "
                 "transactions",
                 topic);
}

Result<void> checkValueSize(std::string_view name, std::string_view value) {
  if (value.size() <= kConfigValueMax) return {};
  return failure(Error::invalidConfig, "the value of {} has {} bytes; the limit is {}", name, value.size(),
                 kConfigValueMax);
}

// New partitions avoid the brokers on which every disk refuses producers.
balance::Placement placementAt(const Now& now, int64_t replicasMax) {
  balance::Placement placement(now.image, replicasMax);
  for (const auto& [id, broker] : now.image.brokers())
    if (now.vitalsOf(id) != nullptr && now.vitalsOf(id)->shortage != DiskShortage::none) placement.avoid(id);
  return placement;
}

// The replicas of one partition, chosen by hand.
Result<void> checkReplicas(const balance::Placement& placement, const std::vector<NodeId>& replicas) {
  if (replicas.empty())
    return failure(Error::invalidReplicaAssignment, "The manual partition assignment includes an empty replica list.");
  std::set<NodeId> seen;
  for (NodeId id : replicas) {
    if (!seen.insert(id).second)
      return failure(Error::invalidReplicaAssignment,
                     "The manual partition assignment includes the broker {} more than once.", id);
    if (!placement.isRegistered(id))
      return failure(Error::invalidReplicaAssignment,
                     "The manual partition assignment includes broker {}, but no such broker is registered.", id);
  }
  if (std::ranges::none_of(replicas, [&](NodeId id) { return placement.isUsable(id); }))
    return failure(Error::invalidReplicaAssignment,
                   "All brokers of the manual partition assignment are fenced or in controlled shutdown.");
  return {};
}

// A release that lacks these settings would refuse every later change of the resource's settings.
void unsetLevelSixSettings(const Image& image, std::vector<Record>& records) {
  for (const auto& [resource, configs] : image.allConfigs()) {
    const bool isBounds = resource.type == ResourceType::bounds;
    if (resource.type != ResourceType::broker && resource.type != ResourceType::topic && !isBounds) continue;
    for (const auto& [name, value] : *configs)
      if (isBounds || name.starts_with("log.restore.") || name.starts_with("balance."))
        records.push_back(configRecord(resource, name, std::nullopt));
  }
}

Result<void> checkNoOwnMoves(const Image& image) {
  for (const auto& [name, topic] : image.topics())
    for (const metadata::PartitionRef& partition : topic->partitions)
      if (partition->moveGoal != metadata::MoveGoal::none)
        return failure(Error::invalidUpdateVersion,
                       "The controller is moving replicas of the topic {}. Set balance.mode=off for all brokers, and "
                       "try again once no reassignment is left.",
                       name);
  return {};
}

Result<void> checkNoLimits(const Image& image) {
  if (!hasLimits(image)) return {};
  return failure(Error::invalidUpdateVersion,
                 "The cluster has limits on topics, which a lower level would not enforce. Delete them first.");
}

Failure nameCollision(std::string_view name, std::string_view other) {
  return failure(Error::invalidTopicException,
                 "Topic '{}' collides with existing topic: {} ('.' and '_' are one character in metric names).", name,
                 other);
}

// The topics of one CreateTopics as they come to be: later ones see earlier ones.
class TopicMaker {
 public:
  TopicMaker(const Now& now, const config::BrokerConfig& config, const config::BrokerConfig& started)
      : now_(now),
        config_(config),
        settings_(config.settings()),
        enforced_(elections::enforcedTopicDefaults(settings_.topicDefaults, now.image)),
        placement_(placementAt(now, settings_.partitionsMax)),
        limits_(limitsAt(now, started)),
        records_(now) {}

  Result<CreatedTopic> make(const NewTopic& topic) {
    if (auto ok = checkName(topic.name); !ok) return ok.failure();
    CreatedTopic created;
    created.configs = impliedConfigs(topic.name);
    for (auto& entry : topic.configs) {
      if (!entry.value)
        return failure(Error::invalidConfig, "Null value not supported for topic configs: {}", entry.name);
      if (auto ok = checkValueSize(entry.name, *entry.value); !ok) return ok.failure();
      created.configs[entry.name] = *entry.value;
    }
    if (auto ok = config::checkTopic(settings_.topicDefaults, created.configs); !ok) return ok.failure();
    config::canonicalize(config::topicTable(), created.configs);
    Result<TopicShape> shape = shapeWithinLimits(topic, created.configs);
    if (!shape) return shape.failure();
    const config::Overrides declared = std::exchange(created.configs, shape->configs);
    if (auto ok = checkCompacted(topic.name, created.configs); !ok) return ok.failure();
    if (auto ok = checkTierSettings(now_.image, settings_, topic.name, created.configs); !ok) return ok.failure();

    auto placed = topic.assignments.empty() ? place(*shape) : placeByHand(topic);
    if (!placed) return placed.failure();
    created.id = newId(now_.random);
    created.partitions = static_cast<int32_t>(placed->size());
    created.replicationFactor = static_cast<int16_t>(placed->front().size());
    std::vector<Record> item;
    const bool isTimed = now_.image.level(metadata::kClusterVersion) >= metadata::kClusterVersionRestore;
    item.push_back(TopicRecord{created.id, topic.name, isTimed ? now_.wall.value() : 0});
    item.push_back(partitionsRecord(now_.image, created.id, 0, *placed));
    for (auto& [name, value] : created.configs) {
      item.push_back(configRecord({ResourceType::topic, topic.name}, name, value));
      if (!declared.contains(name)) item.push_back(configRecord(boundsOf(created.id), name, value));
    }
    if (auto ok = records_.add(std::move(item), true); !ok) return ok.failure();
    made_[metadata::metricName(topic.name)] = topic.name;
    limits_.addPartitions(topic.name, created.partitions);
    return created;
  }
  std::vector<Record> take() && { return std::move(records_).take(); }

 private:
  Result<void> checkName(const std::string& name) const {
    if (auto ok = checkFreeTopicName(now_.image, name); !ok) return ok;
    const auto made = made_.find(metadata::metricName(name));
    return made == made_.end() ? Result<void>() : nameCollision(name, made->second);
  }

  Result<TopicShape> shapeWithinLimits(const NewTopic& topic, const config::Overrides& configs) {
    Result<TopicShape> shape = sized(topic);
    if (!shape) return shape;
    shape->configs = configs;
    limits_.storeBounds(*shape);
    if (auto ok = limits_.check(nullptr, *shape); !ok) return ok.failure();
    if (shape->configs.size() == configs.size()) return shape;
    // A bound can contradict a given setting.
    if (auto ok = config::checkTopic(settings_.topicDefaults, shape->configs); !ok) return ok.failure();
    return shape;
  }

  Result<TopicShape> sized(const NewTopic& topic) const {
    if (!topic.assignments.empty())
      return TopicShape{topic.name, static_cast<int32_t>(topic.assignments.size()),
                        static_cast<int32_t>(topic.assignments.front().replicas.size())};
    if (topic.partitions == 0 || topic.partitions < -1)
      return failure(Error::invalidPartitions, "Number of partitions was set to an invalid non-positive value.");
    if (topic.replicationFactor == 0 || topic.replicationFactor < -1)
      return failure(Error::invalidReplicationFactor,
                     "Replication factor must be larger than 0, or -1 to use the default value.");
    const auto orDefault = [&](int32_t given, std::string_view key, int32_t byDefault) {
      return given != -1 ? given : limits_.nearestCount(topic.name, key, byDefault);
    };
    return TopicShape{topic.name, orDefault(topic.partitions, kLimitPartitions, settings_.partitionsDefault),
                      orDefault(topic.replicationFactor, kLimitReplicas, defaultReplicationFactor())};
  }

  Result<std::vector<std::vector<NodeId>>> place(const TopicShape& topic) {
    return placement_.place(
        topic.partitions, topic.replicas,
        config::inSyncNeeded(config::resolveTopic(enforced_, topic.configs), static_cast<size_t>(topic.replicas)));
  }

  int32_t defaultReplicationFactor() const {
    if (config_.isSet("default.replication.factor")) return settings_.replicationFactorDefault;
    return static_cast<int32_t>(std::clamp<size_t>(now_.image.brokers().size(), 1, kReplicasByDefault));
  }

  Result<std::vector<std::vector<NodeId>>> placeByHand(const NewTopic& topic) {
    if (topic.partitions != -1)
      return failure(Error::invalidRequest,
                     "A manual partition assignment was specified, but numPartitions was not set to -1.");
    if (topic.replicationFactor != -1)
      return failure(Error::invalidRequest,
                     "A manual partition assignment was specified, but replication factor was not set to -1.");
    std::vector<std::vector<NodeId>> placed(topic.assignments.size());
    for (auto& assignment : topic.assignments) {
      if (auto ok = checkReplicas(placement_, assignment.replicas); !ok) return ok.failure();
      if (assignment.replicas.size() != topic.assignments.front().replicas.size())
        return failure(Error::invalidReplicaAssignment,
                       "The manual partition assignment gives partitions different numbers of replicas.");
      if (assignment.partition < 0 || assignment.partition >= static_cast<int64_t>(placed.size()) ||
          !placed[static_cast<size_t>(assignment.partition)].empty())
        return failure(Error::invalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence");
      placed[static_cast<size_t>(assignment.partition)] = assignment.replicas;
    }
    if (auto ok = placement_.take(placed); !ok) return ok.failure();
    return placed;
  }

  const Now& now_;
  const config::BrokerConfig& config_;
  const config::BrokerSettings& settings_;
  const config::TopicSettings enforced_;
  balance::Placement placement_;
  TopicLimits limits_;
  Records records_;
  std::map<std::string, std::string> made_;  // by metric name
};

// How often each key occurs: an item given twice is refused.
template <class Items, class KeyOf>
auto countOf(const Items& items, KeyOf keyOf) {
  std::map<decltype(keyOf(*items.begin())), int> counts;
  for (auto& item : items) ++counts[keyOf(item)];
  return counts;
}

}  // namespace

Failure noSpace() {
  return failure(Error::kafkaStorageError, "the disk of the metadata log is full: free some space, then try again");
}

Result<void> checkTopicName(std::string_view name) {
  auto invalid = [](std::string why) { return Failure(Error::invalidTopicException, "Topic name is invalid: " + why); };
  if (name.empty()) return invalid("the empty string is not allowed");
  if (name == "." || name == "..") return invalid(fmt::format("'{}' is not allowed", name));
  if (name.size() > kTopicNameMax)
    return invalid(fmt::format("it has {} characters; the limit is {}", name.size(), kTopicNameMax));
  for (char c : name) {
    bool fine =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
    if (!fine)
      return invalid(fmt::format(
          "'{}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'", escapeText(name)));
  }
  return {};
}

Result<void> checkFreeTopicName(const Image& image, const std::string& name) {
  if (auto ok = checkTopicName(name); !ok) return ok;
  if (name == "__cluster_metadata")
    return failure(Error::invalidRequest, "Creation of internal topic {} is prohibited.", name);
  if (image.topic(name)) return failure(Error::topicAlreadyExists, "Topic '{}' already exists.", name);
  const TopicRef other = image.collidingTopic(name);
  return other ? nameCollision(name, other->name) : Result<void>();
}

Uuid newId(Prng& random) {
  for (;;) {
    Uuid id = random.uuid();
    if (id.toString().front() != '-') return id;
  }
}

config::BrokerConfig Planner::effective(const Image& image) const {
  return configOf(options_.node, options_.config, image);
}

Plan<CreateTopicsResponse> Planner::createTopics(Now now, const CreateTopicsRequest& request) const {
  Plan<CreateTopicsResponse> plan;
  const config::BrokerConfig config = effective(now.image);
  TopicMaker maker(now, config, options_.config);
  auto counts = countOf(request.topics, [](const NewTopic& t) { return std::string_view(t.name); });
  std::set<std::string_view> answered;
  for (auto& topic : request.topics) {
    if (!answered.insert(topic.name).second) continue;
    if (counts[topic.name] > 1)
      plan.response.topics.push_back({topic.name, failure(Error::invalidRequest, "Duplicate topic name.")});
    else
      plan.response.topics.push_back({topic.name, maker.make(topic)});
  }
  if (!request.validateOnly) plan.records = std::move(maker).take();
  return plan;
}

Plan<EnsureTopicsResponse> Planner::ensureTopics(Now now, const EnsureTopicsRequest& request) const {
  Plan<EnsureTopicsResponse> plan;
  const config::BrokerConfig config = effective(now.image);
  TopicMaker maker(now, config, options_.config);
  std::set<std::string_view> answered;
  for (auto& name : request.names) {
    if (!answered.insert(name).second) continue;
    if (TopicRef topic = now.image.topic(name)) {
      plan.response.topics.push_back({name, topic->id});
      continue;
    }
    NewTopic topic;
    topic.name = name;
    auto created = maker.make(topic);
    plan.response.topics.push_back({name, created ? Result<TopicId>(created->id) : Result<TopicId>(created.failure())});
  }
  plan.records = std::move(maker).take();
  return plan;
}

Plan<DeleteTopicsResponse> Planner::deleteTopics(Now now, const DeleteTopicsRequest& request) const {
  Plan<DeleteTopicsResponse> plan;
  Records records(now);
  const config::BrokerSettings settings = effective(now.image).settings();
  const std::vector<config::TopicSettings> defaults = retentionDefaultsOfBrokers(now.image, options_.config);
  auto names = countOf(request.topics, [](const TopicSelector& t) { return std::string_view(t.name); });
  auto ids = countOf(request.topics, [](const TopicSelector& t) { return t.id; });
  std::set<std::pair<std::string_view, TopicId>> answered;
  // By id, once each; a topic asked for by name and by id is asked for twice.
  std::map<TopicId, int> asked;
  auto find = [&](const TopicSelector& selector) {
    return selector.id.isZero() ? now.image.topic(selector.name) : now.image.topic(selector.id);
  };
  for (auto& selector : request.topics)
    if (TopicRef topic = find(selector)) ++asked[topic->id];

  for (auto& selector : request.topics) {
    if (!answered.insert({selector.name, selector.id}).second) continue;
    bool byId = !selector.id.isZero();
    DeleteTopicsResponse::Topic answer;
    if (!byId) answer.name = selector.name;
    answer.id = selector.id;
    TopicRef topic = find(selector);
    answer.result = [&]() -> Result<void> {
      if (byId && !selector.name.empty()) return failure(Error::invalidRequest, "Topic name and id were both given.");
      if (byId && ids[selector.id] > 1) return failure(Error::invalidRequest, "Duplicate topic id.");
      if (!byId && names[selector.name] > 1) return failure(Error::invalidRequest, "Duplicate topic name.");
      if (!topic && byId) return failure(Error::unknownTopicId, "This server does not host this topic ID.");
      if (!topic) return failure(Error::unknownTopicOrPartition, "This server does not host this topic-partition.");
      answer.name = topic->name;
      answer.id = topic->id;
      if (asked[topic->id] > 1) return failure(Error::invalidRequest, "The topic was given both by name and by id.");
      if (!settings.deleteTopics)
        return failure(Error::topicDeletionDisabled, "Topic deletion is disabled (delete.topic.enable).");
      const metadata::LinkedTopicRef linked = now.image.links().topic(topic->id);
      if (linked && linked->isCopy() && linked->fence != metadata::SourceFence::none)
        return failure(Error::policyViolation,
                       "The promotion of {} has not finished, so its source would stay fenced. Promote or return it "
                       "first. Without a source, promote it with --force; see: mq help migration",
                       topic->name);
      const std::optional<Record> kept = recordKeepingTopic(now, settings, defaults, *topic);
      std::vector<Record> item = kept ? std::vector<Record>() : tierRecordsForErasure(now.image.stateOf(topic));
      if (auto name = linkRecordForDeletion(now.image, *topic)) item.push_back(std::move(*name));
      item.push_back(kept.value_or(metadata::RemoveTopicRecord{topic->id, {}}));
      return records.add(std::move(item), false);
    }();
    plan.response.topics.push_back(std::move(answer));
  }
  plan.records = std::move(records).take();
  return plan;
}

Plan<CreatePartitionsResponse> Planner::createPartitions(Now now, const CreatePartitionsRequest& request) const {
  Plan<CreatePartitionsResponse> plan;
  Records records(now);
  const config::BrokerSettings settings = effective(now.image).settings();
  const elections::Elections elections(now.image, settings);
  balance::Placement placement = placementAt(now, settings.partitionsMax);
  TopicLimits limits = limitsAt(now, options_.config);
  auto counts = countOf(request.topics, [](const NewPartitions& t) { return std::string_view(t.topic); });
  std::set<std::string_view> answered;
  for (auto& asked : request.topics) {
    if (!answered.insert(asked.topic).second) continue;
    auto result = [&]() -> Result<void> {
      if (counts[asked.topic] > 1) return failure(Error::invalidRequest, "Duplicate topic name.");
      TopicRef topic = now.image.topic(asked.topic);
      if (!topic) return failure(Error::unknownTopicOrPartition, "This server does not host this topic-partition.");
      if (const auto linked = now.image.links().topic(topic->id); linked && !linked->isWritable())
        return failure(Error::policyViolation,
                       "The topic {} is read-only. Add partitions at the source of the link {}.", asked.topic,
                       linked->link);
      int32_t present = topic->partitionCount();
      if (asked.count == present)
        return failure(Error::invalidPartitions, "Topic already has {}.", counted(present, "partition"));
      if (asked.count < present)
        return failure(Error::invalidPartitions, "The topic {} currently has {}; {} would not be an increase.",
                       asked.topic, counted(present, "partition"), asked.count);
      const TopicShape before = shapeOf(now.image, *topic);
      if (auto ok = limits.check(&before, {before.name, asked.count, before.replicas, before.configs}); !ok) return ok;
      int32_t added = asked.count - present;
      size_t replicationFactor = present > 0 ? topic->partitions.front()->replicationFactor() : 1;
      std::vector<std::vector<NodeId>> placed;
      if (asked.assignments) {
        if (static_cast<int64_t>(asked.assignments->size()) != added)
          return failure(Error::invalidReplicaAssignment, "Attempted to add {}, but {} specified.",
                         counted(added, "additional partition"),
                         counted(asked.assignments->size(), "assignment was", "assignments were"));
        for (auto& replicas : *asked.assignments) {
          if (auto ok = checkReplicas(placement, replicas); !ok) return ok.failure();
          if (replicas.size() != replicationFactor)
            return failure(Error::invalidReplicaAssignment,
                           "The manual partition assignment has {}, but the topic's partitions have {}.",
                           counted(replicas.size(), "replica"), replicationFactor);
        }
        placed = *asked.assignments;
        if (auto ok = placement.take(placed); !ok) return ok.failure();
      } else {
        auto chosen = placement.place(added, static_cast<int32_t>(replicationFactor),
                                      elections.rulesOf(*topic, replicationFactor).minInSync, topic.get());
        if (!chosen) return chosen.failure();
        placed = std::move(*chosen);
      }
      PartitionsRecord record = partitionsRecord(now.image, topic->id, present, placed);
      for (auto& partition : record.partitions) continueAfterRecovery(partition, now.image.epoch());
      if (auto ok = records.add({std::move(record)}, true); !ok) return ok;
      limits.addPartitions(topic->name, added);
      return {};
    }();
    plan.response.topics.push_back({asked.topic, std::move(result)});
  }
  if (!request.validateOnly) plan.records = std::move(records).take();
  return plan;
}

namespace {

// Whether there is such a thing to configure. A group need not exist yet.
Result<void> checkResource(const Image& image, const ConfigResource& resource) {
  switch (resource.type) {
    case ResourceType::topic:
      if (auto ok = checkTopicName(resource.name); !ok) return ok;
      if (image.topic(resource.name)) return {};
      return failure(Error::unknownTopicOrPartition, "The topic '{}' does not exist.", resource.name);
    case ResourceType::broker: {
      if (resource.name.empty()) return {};
      int32_t id = 0;
      auto end = resource.name.data() + resource.name.size();
      auto parsed = std::from_chars(resource.name.data(), end, id);
      if (parsed.ec != std::errc() || parsed.ptr != end || fmt::to_string(id) != resource.name)
        return failure(Error::invalidRequest, "Node id must be an integer, but it is: {}", quoteShort(resource.name));
      if (image.broker(NodeId(id))) return {};
      return failure(Error::invalidRequest, "No broker {} is registered.", id);
    }
    case ResourceType::clientMetrics:
      if (!resource.name.empty()) return checkValueSize("the name of the subscription", resource.name);
      return failure(Error::invalidRequest, "A subscription to client metrics needs a name.");
    case ResourceType::group:
      if (!resource.name.empty()) return {};
      return failure(Error::invalidRequest, "Default group resources are not allowed.");
    case ResourceType::limit:
      if (image.level(metadata::kClusterVersion) >= metadata::kClusterVersionBalance)
        return checkLimitPrefix(resource.name);
      return failure(Error::invalidRequest, "Limits need cluster.version {}. Finalize the upgrade first.",
                     metadata::kClusterVersionBalance);
    default: break;
  }
  return failure(Error::invalidRequest, "Configs of resource type {} cannot be altered.",
                 static_cast<int>(resource.type));
}

Result<config::Overrides> alteredConfigs(const config::BrokerConfig& broker, const ConfigResource& resource,
                                         const config::Overrides& now, std::span<const config::Alteration> changes) {
  const config::BrokerSettings& settings = broker.settings();
  switch (resource.type) {
    case ResourceType::topic: return config::alterTopic(settings.topicDefaults, now, changes);
    case ResourceType::group: return config::alterGroup(config::GroupLimits::of(settings), now, changes);
    case ResourceType::clientMetrics: return config::alterSubscription(now, changes);
    default: return config::alterBroker(broker, now, changes);
  }
}

// A tool that replaces a topic's settings was written for Kafka, and leaves out those that it does not know.
// It may also write back the inherited compression.type=auto, which it could never remove again if that were kept.
config::Overrides keptByReplacement(std::string_view topic, const config::Overrides& present,
                                    const config::TopicSettings& defaults) {
  const bool inheritsAuto = defaults.compression == config::CompressionType::autoLz4;
  config::Overrides kept = impliedConfigs(topic);
  for (const auto& [name, value] : present)
    if (inheritsAuto ? config::isOwnTopicSetting(name) : config::isOwnTopicValue(name, value)) kept[name] = value;
  return kept;
}

Result<void> checkConfigs(const config::BrokerConfig& broker, const ConfigResource& resource,
                          const config::Overrides& next) {
  const config::BrokerSettings& settings = broker.settings();
  switch (resource.type) {
    case ResourceType::topic: return config::checkTopic(settings.topicDefaults, next);
    case ResourceType::group: return config::checkGroup(config::GroupLimits::of(settings), next);
    case ResourceType::clientMetrics: return config::checkSubscription(next);
    default: return config::checkBroker(next);
  }
}

// The active controller's value of these applies, so a value for one broker would be shown and ignored. One that an
// earlier release has stored may stay, or be removed.
Result<void> checkControllerSettings(const ConfigResource& resource, const config::Overrides& present,
                                     const config::Overrides& next) {
  if (resource.type != ResourceType::broker || resource.name.empty()) return {};
  for (const auto& [name, value] : next) {
    const config::Setting* row = config::find(config::brokerTable(), name);
    if (row != nullptr && row->ofController && (!present.contains(name) || present.at(name) != value))
      return failure(Error::invalidConfig,
                     "{} cannot be set for one broker, because the controller's value applies. Set it for all brokers.",
                     name);
  }
  return {};
}

// Whether the change of a topic setting may delete records. A negative retention is endless, or stands for another.
bool mayDeleteMore(const std::string& key, std::string_view was, std::string_view is) {
  if (config::find(config::topicTable(), key)->deletes == config::Deletes::nothing) return false;
  int64_t before = -1, after = 0;
  std::from_chars(was.data(), was.data() + was.size(), before);
  std::from_chars(is.data(), is.data() + is.size(), after);
  return static_cast<uint64_t>(after) < static_cast<uint64_t>(before);
}

// Returns the settings to store. The removal of a setting whose default is not allowed, also by a replacement, stores
// the bound that a new topic would get, unless that may delete records. Tools remove all that they do not know.
// A replacement leaves the `given` bounds alone, because no tool sees them.
Result<config::Overrides> withinLimits(TopicLimits& limits, bool isReplacement, const TopicShape& before,
                                       const metadata::Configs& given, config::Overrides next) {
  TopicShape anew{before.name, before.partitions, before.replicas, next};
  limits.storeBounds(anew);
  for (const auto& [key, value] : limits.storedBounds(before)) {
    const auto bound = anew.configs.find(key);
    if (!isReplacement && bound == anew.configs.end()) continue;
    const bool isUnseen = isReplacement && given.contains(key) && given.at(key) == value;
    const bool stays = isUnseen || bound == anew.configs.end() || mayDeleteMore(key, value, bound->second);
    next.try_emplace(key, stays ? value : bound->second);
  }
  if (auto ok = limits.check(&before, {before.name, before.partitions, before.replicas, next}); !ok)
    return ok.failure();
  return next;
}

// `declared`: the result of the request, before withinLimits() has added to it.
metadata::Configs boundsAfter(metadata::Configs bounds, const AlterConfigsRequest::Resource& asked,
                              const config::Overrides& declared, const config::Overrides& next) {
  for (const auto& change : asked.changes) bounds.erase(change.name);
  std::erase_if(bounds,
                [&](const auto& bound) { return !next.contains(bound.first) || next.at(bound.first) != bound.second; });
  for (const auto& [name, value] : next)
    if (!declared.contains(name)) bounds[name] = value;
  return bounds;
}

void addDifference(std::vector<Record>& records, const ConfigResource& resource, const metadata::Configs& present,
                   const metadata::Configs& next) {
  for (const auto& [name, value] : present)
    if (!next.contains(name)) records.push_back(configRecord(resource, name, std::nullopt));
  for (const auto& [name, value] : next)
    if (!present.contains(name) || present.at(name) != value) records.push_back(configRecord(resource, name, value));
}

}  // namespace

Plan<AlterConfigsResponse> Planner::alterConfigs(Now now, const AlterConfigsRequest& request) const {
  Plan<AlterConfigsResponse> plan;
  Records records(now);
  config::BrokerConfig config = effective(now.image);
  TopicLimits limits = limitsAt(now, options_.config);
  auto counts = countOf(request.resources, [](const AlterConfigsRequest::Resource& r) { return r.resource; });
  std::set<ConfigResource> answered;
  for (auto& asked : request.resources) {
    const ConfigResource& resource = asked.resource;
    if (!answered.insert(resource).second) continue;
    const metadata::Configs& present = *now.image.configs(resource);

    auto alter = [&]() -> Result<config::Overrides> {
      if (counts[resource] > 1) return failure(Error::invalidRequest, "Each resource must appear at most once.");
      if (auto ok = checkResource(now.image, resource); !ok) return ok.failure();
      for (auto& change : asked.changes)
        if (auto ok = checkValueSize(change.name, change.value.value_or("")); !ok) return ok.failure();
      if (resource.type == ResourceType::limit)
        return alterLimit(request.replaceAll ? metadata::Configs() : present, asked.changes);
      const bool isTopic = resource.type == ResourceType::topic;
      if (!request.replaceAll)
        return alteredConfigs(config, resource, isTopic ? *now.image.topicConfigs(resource.name) : present,
                              asked.changes);
      config::Overrides next =
          isTopic ? keptByReplacement(resource.name, present, config.settings().topicDefaults) : config::Overrides();
      for (auto& change : asked.changes) {
        if (change.value)
          next[change.name] = *change.value;
        else
          next.erase(change.name);
      }
      if (auto ok = checkConfigs(config, resource, next); !ok) return ok.failure();
      config::canonicalize(resource.type == ResourceType::topic           ? config::topicTable()
                           : resource.type == ResourceType::group         ? config::groupTable()
                           : resource.type == ResourceType::clientMetrics ? config::subscriptionTable()
                                                                          : config::brokerTable(),
                           next);
      return next;
    };
    auto store = [&](const config::Overrides& declared, const config::Overrides& next) -> Result<void> {
      if (auto ok = checkControllerSettings(resource, present, next); !ok) return ok;
      std::vector<Record> item;
      if (resource.type == ResourceType::topic) {
        if (auto ok = checkCompacted(resource.name, next); !ok) return ok;
        if (auto ok = checkTierSettings(now.image, config.settings(), resource.name, next); !ok) return ok;
        item = tierRecordsForSettings(now.image, resource.name, next);
      }
      addDifference(item, resource, present, next);
      if (resource.type == ResourceType::topic) {
        const ConfigResource bounds = boundsOf(now.image.topic(resource.name)->id);
        addDifference(item, bounds, *now.image.configs(bounds),
                      boundsAfter(*now.image.configs(bounds), asked, declared, next));
      }
      return records.add(std::move(item), false);
    };
    const auto declared = alter();
    auto next = declared;
    if (next && resource.type == ResourceType::topic) {
      const metadata::Topic& topic = *now.image.topic(resource.name);
      next = withinLimits(limits, request.replaceAll, shapeOf(now.image, topic), *now.image.configs(boundsOf(topic.id)),
                          std::move(*next));
    }
    plan.response.resources.push_back({resource, next ? store(*declared, *next) : Result<void>(next.failure())});
  }
  if (!request.validateOnly) plan.records = withConsequences(now, std::move(records).take());
  addFormerRetentions(now, plan.records);
  return plan;
}

namespace {

Result<void> checkFeature(const Image& image, const UpdateFeaturesRequest::Feature& wish) {
  using Kind = UpdateFeaturesRequest::Kind;
  if (wish.kind < Kind::upgrade || wish.kind > Kind::unsafeDowngrade)
    return failure(Error::invalidRequest, "The upgrade type of {} is invalid.", wish.name);
  if (wish.level < 0)
    return failure(Error::invalidUpdateVersion, "Invalid update version {} for feature {}: it cannot be below 0.",
                   wish.level, wish.name);
  auto known = std::ranges::find(metadata::kFeatures, wish.name, &metadata::Feature::name);
  if (known == std::end(metadata::kFeatures)) {
    return failure(Error::invalidUpdateVersion,
                   "Invalid update version {} for feature {}: the controller does not support the feature.", wish.level,
                   wish.name);
  }
  if (wish.level < known->levelMin || wish.level > known->levelMax) {
    return failure(Error::invalidUpdateVersion,
                   "Invalid update version {} for feature {}: the controller supports versions {}-{}.", wish.level,
                   wish.name, known->levelMin, known->levelMax);
  }
  auto at = image.features().find(wish.name);
  int16_t now = at == image.features().end() ? int16_t{0} : at->second;
  if (wish.level < now && wish.kind == Kind::upgrade) {
    return failure(
        Error::invalidUpdateVersion,
        "Invalid update version {} for feature {}: its level is {}, and a lower level needs a downgrade request.",
        wish.level, wish.name, now);
  }
  if (wish.level > now && wish.kind != Kind::upgrade) {
    return failure(Error::invalidUpdateVersion,
                   "Invalid update version {} for feature {}: its level is {}, and a downgrade cannot raise it.",
                   wish.level, wish.name, now);
  }
  return {};
}

}  // namespace

Plan<Result<void>> Planner::updateFeatures(Now now, const UpdateFeaturesRequest& request) const {
  Plan<Result<void>> plan;
  auto counts = countOf(request.features, [](const UpdateFeaturesRequest::Feature& f) { return f.name; });
  for (const auto& wish : request.features) {
    auto ok = counts[wish.name] > 1 ? failure(Error::invalidRequest, "Feature {} is named more than once.", wish.name)
                                    : checkFeature(now.image, wish);
    if (!ok) return {ok.failure(), {}};
    auto at = now.image.features().find(wish.name);
    if (wish.level == (at == now.image.features().end() ? 0 : at->second)) continue;
    if (wish.name == metadata::kClusterVersion && wish.level < metadata::kClusterVersionRestore) {
      if (Result<void> empty = checkNothingKept(now.image); !empty) return {empty.failure(), {}};
      std::ranges::move(recordsForgettingHidden(now.image), std::back_inserter(plan.records));
      if (Result<void> still = checkNoOwnMoves(now.image); !still) return {still.failure(), {}};
      if (Result<void> none = checkNoLimits(now.image); !none) return {none.failure(), {}};
      unsetLevelSixSettings(now.image, plan.records);
    }
    // Until this level, no replica has moved by itself. So an upgraded cluster only repairs, unless it is told more.
    if (wish.name == metadata::kClusterVersion && wish.level >= metadata::kClusterVersionBalance &&
        now.image.level(wish.name) < metadata::kClusterVersionBalance && !effective(now.image).isSet("balance.mode") &&
        elections::enforcedTopicDefaults({}, now.image).balanceMode == config::BalanceMode::on)
      plan.records.push_back(configRecord({ResourceType::broker, ""}, "balance.mode", "repair"));
    plan.records.push_back(metadata::FeatureRecord{wish.name, wish.level, {}});
  }
  if (!plan.records.empty() && now.space == Space::none) return {noSpace(), {}};
  if (request.validateOnly) plan.records.clear();
  return plan;
}

Plan<Result<ProducerIdBlock>> Planner::allocateProducerIds(Now now) const {
  int64_t first = now.image.nextProducerId();
  if (now.space == Space::none) return {noSpace(), {}};
  if (first > std::numeric_limits<int64_t>::max() - options_.producerIdBlock)
    return {failure(Error::unknownServerError, "all producer ids are used up"), {}};
  Plan<Result<ProducerIdBlock>> plan;
  plan.response = ProducerIdBlock{first, options_.producerIdBlock};
  plan.records.push_back(metadata::ProducerIdsRecord{first + options_.producerIdBlock, {}});
  return plan;
}

std::vector<Record> Planner::bootstrap(const Uuid& clusterId, const Image& image) const {
  std::vector<Record> records;
  metadata::ClusterRecord cluster;
  cluster.clusterId = clusterId;
  for (auto& voter : image.voters()) cluster.voters.push_back({voter.id.value(), voter.directory, {}});
  for (auto& observer : image.observers()) cluster.observers.push_back({observer.id.value(), observer.directory, {}});
  records.push_back(std::move(cluster));
  for (const auto& feature : metadata::kFeatures)
    records.push_back(metadata::FeatureRecord{std::string(feature.name), feature.levelMax, {}});
  return records;
}

}  // namespace mq::planner
