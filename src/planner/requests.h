// What may be asked of the planner and what it answers, in plain values that cross shards and (in a cluster) nodes.
// Every answer lists its items in the order of the request; an item given twice is answered once, with an error, where
// it first stood. Messages are meant for the person who asked.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/kept_copy.h"
#include "base/types.h"
#include "config/setting.h"
#include "metadata/image.h"
#include "metadata/store_claim.h"

namespace mq::planner {

struct ReplicaAssignment {
  int32_t partition = 0;
  std::vector<NodeId> replicas;
};

struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;  // none: the default
};

// CreateTopics. -1 means the broker's default (num.partitions, default.replication.factor), and must be -1 where the
// replicas are given by hand.
struct NewTopic {
  std::string name;
  int32_t partitions = -1;
  int16_t replicationFactor = -1;
  std::vector<ReplicaAssignment> assignments;
  std::vector<ConfigEntry> configs;
};
struct CreatedTopic {
  TopicId id;
  int32_t partitions = 0;
  int16_t replicationFactor = 0;
  metadata::Configs configs;  // its overrides
};
struct CreateTopicsRequest {
  std::vector<NewTopic> topics;
  bool validateOnly = false;
};
struct CreateTopicsResponse {
  struct Topic {
    std::string name;
    Result<CreatedTopic> result;
  };
  std::vector<Topic> topics;
};

// DeleteTopics: by name, or by id when that is not zero (never both).
struct TopicSelector {
  std::string name;
  TopicId id;
};
struct DeleteTopicsRequest {
  std::vector<TopicSelector> topics;
};
struct DeleteTopicsResponse {
  struct Topic {
    std::optional<std::string> name;  // none: asked by an id that is unknown
    TopicId id;                       // zero: asked by a name that is unknown
    Result<void> result;
  };
  std::vector<Topic> topics;
};

// CreatePartitions: `count` is the new total.
struct NewPartitions {
  std::string topic;
  int32_t count = 0;
  std::optional<std::vector<std::vector<NodeId>>> assignments;  // replicas of each added partition
};
struct CreatePartitionsRequest {
  std::vector<NewPartitions> topics;
  bool validateOnly = false;
};
struct CreatePartitionsResponse {
  struct Topic {
    std::string name;
    Result<void> result;
  };
  std::vector<Topic> topics;
};

// AlterConfigs replaces all overrides of a resource (its changes are all of kind `set`; one without a value counts as
// not named); IncrementalAlterConfigs changes some.
struct AlterConfigsRequest {
  struct Resource {
    metadata::ConfigResource resource;  // type as the client sent it; unknown ones are refused
    std::vector<config::Alteration> changes;
  };
  std::vector<Resource> resources;
  bool replaceAll = false;  // AlterConfigs: what is not named goes back to its default
  bool validateOnly = false;
};
struct AlterConfigsResponse {
  struct Resource {
    metadata::ConfigResource resource;
    Result<void> result;
  };
  std::vector<Resource> resources;
};

// UpdateFeatures (KIP-584, KIP-778): all of them or none.
struct UpdateFeaturesRequest {
  enum class Kind : int8_t { upgrade = 1, safeDowngrade = 2, unsafeDowngrade = 3 };  // Kafka's numbers
  struct Feature {
    std::string name;
    int16_t level = 0;  // 0: off
    Kind kind = Kind::upgrade;
  };
  std::vector<Feature> features;
  bool validateOnly = false;
};

struct ProducerIdBlock {  // [first, first + count), handed out once and never again
  int64_t first = 0;
  int32_t count = 0;
};

// A leader proposes the in-sync replicas of its partitions (KIP-497, KIP-903): taken when leader epoch and partition
// epoch are the present ones and each member is alive in the named registration.
struct InSyncReplica {
  NodeId node = kNoNode;
  int64_t brokerEpoch = -1;
};
struct AlterPartitionsRequest {
  struct Partition {
    TopicIdPartition id;
    LeaderEpoch leaderEpoch = kNoLeaderEpoch;
    int32_t partitionEpoch = -1;
    std::vector<InSyncReplica> isr;
  };
  NodeId broker = kNoNode;
  int64_t brokerEpoch = -1;
  std::vector<Partition> partitions;
};
// A refusal is final: the proposal will never come to be. What was taken shows in the image.
struct AlterPartitionsResponse {
  struct Partition {
    TopicIdPartition id;
    Result<void> result;
  };
  std::vector<Partition> partitions;
};

// A broker asks not to be counted on for these partitions: it leaves their ISRs, others lead them, and each gets a new
// leader epoch, in which nothing counts that it said before. Answered with an AlterPartitionsResponse; refused where
// nobody else can lead.
struct WithdrawReplicasRequest {
  struct Partition {
    TopicIdPartition id;
    bool isDamaged = false;  // it will begin anew, empty. Else it has no space, and goes only where enough others stay
    // These two override isDamaged, and are granted even if nobody else can lead.
    bool isAway = false;       // its disk has failed. It keeps its records, which count again if the disk returns
    bool isForgotten = false;  // an operator has given that disk up. It will begin anew, even as the last copy
    LeaderEpoch leaderEpoch = kNoLeaderEpoch;  // if set: refused in any other, so that a late request does no harm
  };
  NodeId broker = kNoNode;
  int64_t brokerEpoch = -1;
  std::vector<Partition> partitions;
};

// Leaders propose the heads of tiered partitions. A proposal is accepted in the present leader epoch if its sequence
// follows the present one. The start never decreases. Answered with an AlterPartitionsResponse.
struct AlterTierRequest {
  struct Partition {
    TopicIdPartition id;
    LeaderEpoch leaderEpoch = kNoLeaderEpoch;
    metadata::TierHead head;
    bool movesStartOnly = false;  // only head.start counts, whatever the sequence is
  };
  NodeId broker = kNoNode;
  std::vector<Partition> partitions;
  std::vector<TopicId> purged;  // deleted topics whose objects have all been removed
  // Replaces the recorded claim if its generation is higher. An entry is committed either way, so the response proves
  // that the sender's image has every earlier claim.
  std::optional<metadata::StoreClaim> claim = std::nullopt;
};

// Creates a topic whose records are in tiered storage, together with its heads. Answered with a CreateTopicsResponse.
struct RestoreFromStoreRequest {
  struct Partition {
    LeaderEpoch leaderEpoch{0};  // the first one; raised above head.lastEpoch
    metadata::TierHead head;     // sequence 0: the partition starts empty
  };
  NewTopic topic;
  std::vector<Partition> partitions;  // one for each, by index
  int64_t nextProducerId = 0;         // producer ids below it are not handed out any more
  TopicId id = {};                    // of the new topic; zero: the controller chooses it
};

// A broker changes what partitions hide (metadata/hidden.h). Answered with an AlterPartitionsResponse for `partitions`.
struct AlterHiddenRequest {
  // From the leader, in its present leader epoch.
  struct Partition {
    TopicIdPartition id;
    LeaderEpoch leaderEpoch = kNoLeaderEpoch;
    int32_t partitionEpoch = -1;  // a restore raises it, so no earlier proposal hides the restored records again
    Offset epochEnd{0};           // up to here, the leader's log has the records that Hidden means
    Offset from{0};               // the visible start moves from here
    Offset to{0};                 // to here; 0: it stays
    metadata::HidingStep::Cause cause = metadata::HidingStep::Cause::trim;
    bool isRemoved = false;  // the leader has removed these records without keeping them
    Offset removedBelow{0};
    std::vector<metadata::HiddenEpoch> epochs = {};  // of the records below `to`
  };
  // From any replica whose disk needs the space.
  struct Eviction {
    TopicIdPartition id;
    Offset below{0};
  };
  NodeId broker = kNoNode;
  std::vector<Partition> partitions = {};
  std::vector<Eviction> evictions = {};
};

// Lowers the visible starts of a live topic, all or none. OFFSET_OUT_OF_RANGE: a removal has come first.
struct RestoreRecordsRequest {
  struct Partition {
    int32_t index = 0;
    Offset start{0};
  };
  TopicId topic;
  std::vector<Partition> partitions;
};

// Has the hidden records of a live topic removed, and forgets its former retention.
struct EraseRecordsRequest {
  TopicId topic;
};

// The logs that a broker keeps of one deleted topic.
struct KeptReport {
  NodeId broker = kNoNode;
  int64_t brokerEpoch = -1;
  std::vector<KeptCopy> copies = {};
};
// Makes a kept topic live again (kept_topics.h). It is refused if records are missing, unless it accepts that.
struct RestoreKeptTopicRequest {
  TopicId id;
  std::string name = {};  // empty: the one that it had
  bool keepsAll = false;  // its retention becomes unlimited
  bool acceptsLoss = false;
  std::vector<KeptReport> reports = {};
  bool replaces = false;  // a topic that has the name is deleted and kept, in the same entry
};
// Topics that are not kept are skipped.
struct EraseKeptTopicsRequest {
  std::vector<TopicId> topics;
};

// A transaction has committed after the deletion of a topic that it had written to. A restore commits it there too.
// UNKNOWN_TOPIC_ID: the topic is no longer kept from that deletion.
struct KeepCommitRequest {
  TopicId topic;
  LeaderEpoch restoredEpoch{0};  // of the topic
  ProducerId producer = kNoProducer;
};

// ElectLeaders (KIP-460).
struct ElectLeadersRequest {
  std::vector<TopicPartition> partitions;
  bool all = false;        // `partitions` is empty: every partition that needs it
  bool unclean = false;    // else: to the preferred replica
  bool isPreview = false;  // changes nothing
};
struct ElectLeadersResponse {
  struct Partition {
    TopicPartition partition;
    Result<void> result;    // electionNotNeeded, ...
    std::string loss = {};  // of an unclean election: which broker leads, and which records it lacks
  };
  std::vector<Partition> partitions;
};

// AlterPartitionReassignments (KIP-455).
struct AlterReassignmentsRequest {
  struct Partition {
    TopicPartition partition;
    std::optional<std::vector<NodeId>> replicas;         // none: cancels the one under way
    metadata::MoveGoal goal = metadata::MoveGoal::none;  // only the controller sets it; it does not travel
  };
  std::vector<Partition> partitions;
  bool mayChangeFactor = true;
};
struct AlterReassignmentsResponse {
  struct Partition {
    TopicPartition partition;
    Result<void> result;
  };
  std::vector<Partition> partitions;
};

struct UnregisterBrokerRequest {
  NodeId id = kNoNode;
};

// For first use of a topic that is not there (auto.create.topics.enable): the caller has checked that it may.
struct EnsureTopicsRequest {
  std::vector<std::string> names;
};
struct EnsureTopicsResponse {
  struct Topic {
    std::string name;
    Result<TopicId> result;  // whoever created it
  };
  std::vector<Topic> topics;
};

// Changes of ACLs, SCRAM users and quotas, as one log entry: all of them or none. The caller has validated the values.
struct AlterSecurityRequest {
  struct User {
    std::string name;
    int8_t mechanism = 0;
    std::optional<metadata::ScramCredential> credential;  // none: removes it
  };
  struct Quota {
    metadata::QuotaEntity entity;
    std::string key;
    std::optional<double> value;  // none: removes it
  };
  std::vector<metadata::AclFilter> deleteAcls = {};  // applied before createAcls
  std::vector<metadata::Acl> createAcls = {};
  std::vector<User> users = {};
  std::vector<Quota> quotas = {};
  std::string firstAdmin = {};   // not empty: the request does nothing if the cluster has had a first admin
  std::string loginSecret = {};  // stored if the cluster has none
  bool validateOnly = false;
};
struct AlterSecurityResponse {
  std::vector<std::vector<metadata::Acl>> deletedAcls = {};  // by filter
  bool hadFirstAdmin = false;                                // nothing was done
};

// A change of one link, as one log entry: all of it or nothing. Repeating a change that was made succeeds.
// Each kind reads `link.name` and the fields that its comment names. A change of a topic's state raises its epochs.
struct AlterLinkRequest {
  enum class Kind : uint8_t {
    create,  // link. For a link that exists with the same source, it replaces the patterns and the rate
    remove,  // its topics become `detached`
    // name, sourceId, configs, and every partition's sourceEpoch. Creates the topics, or adds partitions to them
    addTopics,
    // name, sourceId, and every partition's sourceEpoch and offset. Existing topics become copies, and their replicas
    // set aside what they have from `offset` on
    follow,
    pause,          // name. following -> stopped
    resume,         // name. stopped -> following, or returning -> promoted
    rewind,         // name. Truncates the partitions that have diverged (to 0 if it is unknown where), and resumes
    copyAnew,       // name. Empties the partitions that have stopped the topic (all, if none has), and resumes
    setVerified,    // name, and some partitions' offset
    setFence,       // name, fence
    promote,        // time, name, the present fence, and every partition's offset. After a fault it needs isForced
    beginReturn,    // name. promoted -> returning
    finishReturn,   // name. returning -> returned
    detach,         // name. The topics leave the link
    releaseGroups,  // groups: they have moved. Also stores `items`
    reclaimGroups,  // groups: they run at the source again

    // From replicas: name, id, and some partitions' leaderEpoch. Items that are out of date are skipped.
    stop,         // reason, detail, offset, end
    raiseEpoch,   // sourceEpoch
    setComplete,  // time
    restart,      // empties partitions that may have missed tombstones, or end below the source's start
    truncated,    // broker: it has carried out the Truncation of that leaderEpoch

    setItems,  // items and access, in one entry
  };
  struct Partition {
    int32_t index = 0;
    LeaderEpoch sourceEpoch = kNoLeaderEpoch;
    Offset offset{-1};
    Offset end{-1};
    LeaderEpoch leaderEpoch = kNoLeaderEpoch;
    WallMs time = kNoTimestamp;
  };
  struct Topic {
    std::string name = {};
    TopicId id = {};  // in this cluster; zero: whichever has the name
    TopicId sourceId = {};
    std::vector<ConfigEntry> configs = {};
    std::vector<Partition> partitions = {};
    metadata::StopReason reason = metadata::StopReason::none;
    std::string detail = {};
    metadata::SourceFence fence = metadata::SourceFence::none;
  };
  Kind kind = Kind::create;
  metadata::Link link = {};
  std::vector<Topic> topics = {};
  std::vector<std::string> groups = {};
  NodeId broker = kNoNode;
  WallMs time = kNoTimestamp;
  bool isForced = false;
  bool validateOnly = false;
  std::vector<metadata::LinkItemChange> items = {};
  AlterSecurityRequest access = {};
};

struct AllocateProducerIdsRequest {};

}  // namespace mq::planner
