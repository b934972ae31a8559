// Image: everything the cluster has agreed on (topics, partitions, configs, brokers, features, producer ids), as of one
// entry of the metadata log. Immutable: all shards of a node share one by ImageRef and keep it as long as they like; a
// change is a new image that shares with the old one what did not change.
//
//   apply(image 41, records of entry 42) -> image 42, and the Delta that says what a reader of image 41 must look at
//
// apply is pure and cannot fail: what the records must look like was decided before they were written. A record about
// something that is not there changes nothing. All lists iterate in one fixed order (names, ids, numbers ascending).
// Images of equal content print equally (print.h), however they came about.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/types.h"
#include "metadata/hidden.h"
#include "metadata/links.h"
#include "metadata/replica_trust.h"
#include "metadata/security_state.h"
#include "metadata/sorted_map.h"
#include "metadata/tier_head.h"

namespace mq::metadata {

// Why the controller has begun a reassignment by itself, the most urgent first. The numbers are stored.
enum class MoveGoal : uint8_t { none, repair, disk, racks, spread };
std::string_view nameOf(MoveGoal goal);

struct Partition {
  std::vector<NodeId> replicas;  // in order of preference; the first one is the preferred leader
  std::vector<NodeId> isr;
  NodeId leader = kNoNode;              // -1: offline
  LeaderEpoch leaderEpoch{0};           // grows with each change of the leader
  int32_t partitionEpoch = 0;           // grows with each change of anything here
  std::vector<NodeId> eligibleLeaders;  // out of the ISR, but holding all that was committed (KIP-966)
  std::vector<NodeId> lastKnownEligible;
  std::vector<NodeId> adding;  // of a reassignment under way
  std::vector<NodeId> removing;
  // Members of `isr` and `eligibleLeaders` that restarted without proof that their log is current.
  UnverifiedReplicas unverified;
  // Brokers that may hold acknowledged records which the leader lacks, after an unclean election or a rebuilt quorum.
  // Until they are in sync again, they set aside what they would otherwise truncate or delete.
  std::vector<NodeId> diverged = {};
  // Data directories of candidates whose brokers have registered another one. Empty while the partition has a leader.
  std::vector<AbsentDirectory> absentDirectories = {};
  // Replicas on a disk that has failed or is missing. They count as down, although their brokers run.
  std::vector<NodeId> away = {};
  LeaderEpoch restoredEpoch{0};           // the first one after the topic's last restore; 0: it was never deleted
  std::vector<CutHidden> cutHidden = {};  // oldest first
  MoveGoal moveGoal = MoveGoal::none;     // of the reassignment under way
  // Replicas that the controller has put into a rack that the partition had already. It moves them out again.
  std::vector<NodeId> substitutes = {};
  // The transactions that were open in the log at the last restore, and had committed (KeptTopic::committers).
  struct Commit {
    ProducerId producer;
    Offset first;
    friend bool operator==(const Commit&, const Commit&) = default;
  };
  std::vector<Commit> commits = {};

  bool isAway(NodeId node) const { return std::find(away.begin(), away.end(), node) != away.end(); }
  // Those that are being added do not count: a reassignment changes it only when all its replicas are in sync.
  size_t replicationFactor() const { return replicas.size() - adding.size(); }
  friend bool operator==(const Partition&, const Partition&) = default;
};
using PartitionRef = std::shared_ptr<const Partition>;

struct Topic {
  TopicId id;
  std::string name;
  std::vector<PartitionRef> partitions;       // by index, without gaps
  WallMs created{0};                          // 0: unknown
  WallMs restored{0};                         // most recently; 0: never, or by 0.10.0
  std::vector<std::string> formerNames = {};  // before it was restored under other ones
  WallMs idRefusedUntil{0};                   // until then, a client may still take its id for that of the former name

  // Each restore raises it.
  LeaderEpoch restoredEpoch() const { return partitions.empty() ? LeaderEpoch(0) : partitions.front()->restoredEpoch; }
  bool wasRestored() const { return restoredEpoch() > LeaderEpoch(0); }
  int32_t partitionCount() const { return static_cast<int32_t>(partitions.size()); }
  const Partition* partition(int32_t index) const {  // null: no such partition
    return index >= 0 && index < partitionCount() ? partitions[static_cast<size_t>(index)].get() : nullptr;
  }
};
using TopicRef = std::shared_ptr<const Topic>;

struct Listener {
  std::string name;  // "PLAINTEXT", "INSIDE", ...
  std::string host;  // advertised; empty: the address that the client reached
  uint16_t port = 0;
  int16_t securityProtocol = 0;  // Kafka's numbers: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL
  friend bool operator==(const Listener&, const Listener&) = default;
};

// What a cluster can be told to do otherwise, by levels: a new cluster begins with the highest. An upgraded one stays
// where it is, unless that is below the minimum. 0: off.
struct Feature {
  std::string_view name;
  int16_t levelMax = 0;
  int16_t levelMin = 0;
};
// README.md says how a level is added and retired.
inline constexpr char kClusterVersion[] = "cluster.version";
inline constexpr int16_t kClusterVersionMin = 5, kClusterVersionMax = 6;
inline constexpr int16_t kClusterVersionRestore = 6;  // deleted topics and records are kept
inline constexpr int16_t kClusterVersionBalance = 6;  // the controller moves replicas, and enforces limits
// Level 1: share groups. Level 2: their dead letters.
inline constexpr char kShareVersion[] = "share.version";
inline constexpr int16_t kShareVersionDeadLetters = 2;
inline constexpr char kStreamsVersion[] = "streams.version";  // level 1: streams groups
inline constexpr int16_t kShareVersionMax = 2, kStreamsVersionMax = 1;
inline constexpr Feature kFeatures[] = {
    {kClusterVersion, kClusterVersionMax, kClusterVersionMin},
    {"group.version", 1},  // 1: the consumer protocol of KIP-848
    {kShareVersion, kShareVersionMax},
    {kStreamsVersion, kStreamsVersionMax},
    {"transaction.version", 2},  // 2: an epoch for each transaction (KIP-890)
};

// Why a broker was fenced. The values are stored; 0.9.0 has always stored `other`.
enum class Fencing : int8_t { other = 0, processEnded = 1, noHeartbeat = 2 };

struct Broker {
  NodeId id = kNoNode;
  Uuid incarnation;    // another one with each start of the process
  int64_t epoch = -1;  // index of the log entry that registered this incarnation
  std::vector<Listener> listeners;
  std::optional<std::string> rack;
  bool fenced = false;
  std::vector<Uuid> directories;
  Address peer;            // where other nodes reach it; host empty: not told
  bool stopping = false;   // is shutting down
  std::string whyFenced;   // for people; empty: it is not, or has only just registered
  std::string whyStalled;  // not empty: it has handed over all that other brokers could take
  bool hasSeveralDisks = false;
  bool isCordoned = false;  // it was started with cordoned.log.dirs=*; a dynamic value overrides that
  std::optional<FileRetention> retention = {};  // unset: it has registered with an older release
  Fencing fencing = Fencing::other;

  bool mayHold() const { return !fenced && !stopping && whyStalled.empty(); }  // new replicas, and be in sync

  const Listener* listener(std::string_view name) const;  // null: none of that name
  friend bool operator==(const Broker&, const Broker&) = default;
};
using BrokerRef = std::shared_ptr<const Broker>;

// Kafka's numbers below 48. Clients cannot alter those from 64 on.
enum class ResourceType : int8_t {
  topic = 2,
  broker = 4,
  brokerLogger = 8,
  clientMetrics = 16,
  group = 32,
  limit = 48,      // on the topics whose names begin with the resource's name; see planner/topic_limits.h
  bounds = 49,     // the settings that a limit has given the topic with this id
  nodeFile = 64,   // the safety settings that a node was started with
  lostVote = 65,   // the node was a voter and has returned with a new disk
  unsynced = 66,   // see elections/unsynced_brokers.h
  tierStore = 80,  // see store_claim.h
};

struct ConfigResource {
  ResourceType type = ResourceType::topic;
  std::string name;  // topic name; node id in decimal, or empty for the default of all brokers
  friend auto operator<=>(const ConfigResource&, const ConfigResource&) = default;
};
using Configs = std::map<std::string, std::string, std::less<>>;  // overrides only
using ConfigsRef = std::shared_ptr<const Configs>;

// A deleted topic that can still be restored, as it was at its deletion.
struct KeptTopic {
  TopicRef topic;
  ConfigsRef configs;
  std::map<int32_t, TierHeadRef> tierHeads;  // by partition, like the next
  std::map<int32_t, HiddenRef> hidden;
  WallMs deleted{0};
  Retention retention;  // the former one
  // Producers whose transactions have committed too late for their markers. A restore aborts the other open ones.
  std::vector<ProducerId> committers = {};

  WallMs expiry(int64_t windowMs) const;  // after the window or the retention time, whichever is shorter
  int64_t lifetimeMs() const { return deleted - topic->created; }
  bool isShortLived() const { return lifetimeMs() < 3'600'000; }  // as the topics of tests are
};
using KeptTopicRef = std::shared_ptr<const KeptTopic>;

struct Voter {
  NodeId id = kNoNode;
  Uuid directory;  // of its metadata log: a wiped node has another one, and is then no voter
  friend bool operator==(const Voter&, const Voter&) = default;
};

class Image;
struct Record;  // record.h
using ImageRef = std::shared_ptr<const Image>;

class Image {
 public:
  int64_t offset() const { return offset_; }            // index of the last log entry in it; 0: none yet
  int64_t epoch() const { return epoch_; }              // term of that entry
  const Uuid& clusterId() const { return clusterId_; }  // zero only before the first entry
  const std::vector<Voter>& voters() const { return voters_; }
  const std::vector<Voter>& observers() const { return observers_; }

  TopicRef topic(std::string_view name) const;  // null: no such topic
  TopicRef topic(const TopicId& id) const;
  // The topic whose name differs from this one only in '.' and '_', which metric names cannot tell apart; null: none.
  TopicRef collidingTopic(std::string_view name) const;
  const SortedMap<std::string, TopicRef>& topics() const { return topics_; }  // by name
  const Partition* partition(const TopicIdPartition& id) const;               // null: no such topic or index
  int64_t partitionCount() const { return partitionCount_; }                  // of all topics
  int64_t replicaCount(NodeId node) const;                                    // replicas placed on that broker
  int64_t preferredCount(NodeId node) const;                                  // partitions whose first replica it is
  int64_t leaderlessCount() const { return leaderlessCount_; }

  // The overrides of one resource, never null; empty when there are none.
  ConfigsRef configs(const ConfigResource& resource) const;
  ConfigsRef topicConfigs(std::string_view topic) const;
  const SortedMap<ConfigResource, ConfigsRef>& allConfigs() const { return configs_; }

  const Broker* broker(NodeId id) const;  // null: never registered
  const std::map<NodeId, BrokerRef>& brokers() const { return brokers_; }

  KeptTopicRef keptTopic(const TopicId& id) const;  // null: none
  const SortedMap<TopicId, KeptTopicRef>& keptTopics() const { return keptTopics_; }
  KeptTopic stateOf(
      const TopicRef& topic) const;  // what would be kept of this live topic, but for its time and retention
  bool knowsId(const TopicId& id) const { return topic(id) || keptTopic(id) || wasDeleted(id); }

  // Whether the topic was deleted and is not kept, of the last kDeletedTopicsMax: a broker that was away when that
  // happened may delete what it still has of it. Such an id is never used again.
  bool wasDeleted(const TopicId& id) const;
  const std::vector<TopicId>& deletedTopics() const { return *deletedTopics_; }  // oldest first
  static constexpr size_t kDeletedTopicsMax = 4096;

  const std::map<std::string, int16_t>& features() const { return features_; }  // finalized levels
  int16_t level(const std::string& feature) const {                             // 0: the cluster does not name it
    auto found = features_.find(feature);
    return found == features_.end() ? int16_t{0} : found->second;
  }
  int64_t nextProducerId() const { return nextProducerId_; }
  const SecurityState& security() const { return security_; }
  const LinkState& links() const { return *links_; }

  const TierHeadRef& tierHead(const TopicIdPartition& id) const;  // never null; a default head if there is none
  const SortedMap<TopicIdPartition, TierHeadRef>& tierHeads() const { return tierHeads_; }
  // Deleted topics whose objects have yet to be removed from tiered storage.
  const SortedMap<TopicId, TierPurge>& tierPurges() const { return tierPurges_; }

  HiddenRef hidden(const TopicIdPartition& id) const;  // null: the partition hides nothing
  const SortedMap<TopicIdPartition, HiddenRef>& allHidden() const { return hidden_; }
  const FormerRetention* formerRetention(const TopicId& id) const { return formerRetentions_.find(id); }  // null: none
  const SortedMap<TopicId, FormerRetention>& formerRetentions() const { return formerRetentions_; }

 private:
  friend class Applier;  // image.cc
  int64_t offset_ = 0;
  int64_t epoch_ = 0;
  Uuid clusterId_;
  std::vector<Voter> voters_, observers_;
  SortedMap<std::string, TopicRef> topics_;
  SortedMap<TopicId, TopicRef> topicsById_;
  SortedMap<std::string, TopicId> topicsByMetricName_;  // of names with '.' or '_' in them
  int64_t partitionCount_ = 0;
  int64_t leaderlessCount_ = 0;
  std::map<NodeId, int64_t> replicaCounts_, preferredCounts_;
  SortedMap<ConfigResource, ConfigsRef> configs_;
  std::map<NodeId, BrokerRef> brokers_;
  std::map<std::string, int16_t> features_;
  int64_t nextProducerId_ = 0;
  SecurityState security_;
  std::shared_ptr<const LinkState> links_ = std::make_shared<const LinkState>();
  std::shared_ptr<const std::vector<TopicId>> deletedTopics_ = std::make_shared<const std::vector<TopicId>>();
  ConfigsRef none_ = std::make_shared<const Configs>();
  SortedMap<TopicIdPartition, TierHeadRef> tierHeads_;
  SortedMap<TopicId, TierPurge> tierPurges_;
  SortedMap<TopicIdPartition, HiddenRef> hidden_;
  SortedMap<TopicId, FormerRetention> formerRetentions_;
  SortedMap<TopicId, KeptTopicRef> keptTopics_;
  TierHeadRef noTierHead_ = std::make_shared<const TierHead>();
};

// What changed between two images. A topic that was deleted and made anew under its name is in both lists, with two
// ids.
struct Delta {
  struct ChangedTopic {
    TopicRef before, after;           // same id
    std::vector<int32_t> partitions;  // new or changed ones, ascending
  };
  std::vector<TopicRef> created;  // each list by name
  std::vector<TopicRef> deleted;
  std::vector<ChangedTopic> changed;
  std::vector<ConfigResource> configs;  // look their new overrides up in the image
  std::vector<NodeId> brokers;
  bool features = false;
  std::vector<TopicIdPartition> tierHeads;     // new or changed ones of partitions that exist, ascending
  bool security = false;                       // ACLs, users or quotas may have changed
  bool links = false;                          // LinkState may have changed
  std::vector<TopicIdPartition> hidden = {};   // partitions that exist, and whose Hidden has changed or gone; ascending
  std::vector<TopicId> formerRetentions = {};  // likewise
  std::vector<TopicId> keptTopics = {};        // that are newly kept, or no longer; ascending

  bool empty() const {
    return created.empty() && deleted.empty() && changed.empty() && configs.empty() && brokers.empty() && !features &&
           tierHeads.empty() && !security && !links && hidden.empty() && formerRetentions.empty() && keptTopics.empty();
  }
};
using DeltaRef = std::shared_ptr<const Delta>;

struct Applied {
  ImageRef image;
  DeltaRef delta;
};

// The topics that hold the state of coordinators.
inline bool isInternal(std::string_view topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state";
}

// The name with '_' for each '.': topics that share one collide.
std::string metricName(std::string_view topic);

ImageRef emptyImage();
// The records of log entry `offset` with term `epoch`.
Applied apply(const ImageRef& image, std::span<const Record> records, int64_t offset, int64_t epoch);
// What a reader of `before` must look at to follow `after`: for one that skipped some, or starts with a snapshot.
Delta difference(const Image& before, const Image& after);
// Records that make the image out of an empty one: the content of a snapshot. The same image gives the same records.
std::vector<Record> recordsOf(const Image& image);

}  // namespace mq::metadata
