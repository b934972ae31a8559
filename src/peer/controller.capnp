# Messages of controller/requests.h. Fields and kinds are only ever added: nodes of the version before and of the next
# understand each other.
#
# What is optional is a null pointer when it is not there. Errors are Kafka's numbers.
@0xe1b0c5d93f7a4826;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("mq::peer::schema");
using Replica = import "raft.capnp".Replica;
using Member = import "raft.capnp".Member;

struct Request {
  union {
    createTopics @0 :CreateTopicsRequest;
    deleteTopics @1 :DeleteTopicsRequest;
    createPartitions @2 :CreatePartitionsRequest;
    alterConfigs @3 :AlterConfigsRequest;
    updateFeatures @4 :UpdateFeaturesRequest;
    ensureTopics @5 :EnsureTopicsRequest;
    allocateProducerIds @6 :Void;
    registerBroker @7 :BrokerRegistration;
    heartbeat @8 :BrokerHeartbeat;
    alterPartitions @9 :AlterPartitionsRequest;
    electLeaders @10 :ElectLeadersRequest;
    alterReassignments @11 :AlterReassignmentsRequest;
    unregisterBroker @12 :UnregisterBrokerRequest;
    obsolete13 @13 :Void;
    changeVoter @14 :ChangeVoterRequest;
    describeQuorum @15 :Void;
    withdrawReplicas @16 :WithdrawReplicasRequest;
    announceSettings @17 :NodeSettings;
    alterTier @18 :AlterTierRequest;
    restoreTopic @19 :RestoreFromStoreRequest;
    alterSecurity @20 :AlterSecurityRequest;
    previewElection @21 :ElectLeadersRequest;
    alterLink @22 :AlterLinkRequest;
    alterHidden @23 :AlterHiddenRequest;
    restoreRecords @24 :RestoreRecordsRequest;
    eraseRecords @25 :EraseRecordsRequest;
    restoreKeptTopic @26 :RestoreKeptTopicRequest;
    eraseKeptTopics @27 :EraseKeptTopicsRequest;
    describeBalance @28 :Void;
    keepCommit @29 :KeepCommitRequest;
  }
}

struct Answer {
  union {
    answered @0 :Answered;
    failed @1 :Status;
  }
}

struct Answered {
  offset @0 :Int64;
  response :union {
    done @1 :Void;
    createTopics @2 :CreateTopicsResponse;
    deleteTopics @3 :DeleteTopicsResponse;
    createPartitions @4 :CreatePartitionsResponse;
    alterConfigs @5 :AlterConfigsResponse;
    ensureTopics @6 :EnsureTopicsResponse;
    producerIds @7 :ProducerIdBlock;
    registered @8 :Int64;  # broker epoch
    brokerState @9 :BrokerState;
    alterPartitions @10 :AlterPartitionsResponse;
    electLeaders @11 :PartitionStatuses;
    alterReassignments @12 :PartitionStatuses;
    quorum @13 :QuorumState;
    alterSecurity @14 :AlterSecurityResponse;
    balance @15 :BalanceStatus;
  }
}

struct Status {
  error @0 :Int16;  # 0: success
  message @1 :Text;
}

struct Address {
  host @0 :Text;
  port @1 :UInt16;
}

struct TopicPartition {
  topic @0 :Text;
  partition @1 :Int32;
}

struct TopicIdPartition {
  topic @0 :Data;  # 16 bytes, as every id here
  partition @1 :Int32;
}

struct PartitionStatus {
  partition @0 :TopicPartition;
  status @1 :Status;
  loss @2 :Text;  # of an unclean election
}
struct PartitionStatuses {
  partitions @0 :List(PartitionStatus);
}

# --- topics

struct ConfigEntry {
  name @0 :Text;
  value @1 :Text;  # optional
}

struct ReplicaAssignment {
  partition @0 :Int32;
  replicas @1 :List(Int32);
}

struct NewTopic {
  name @0 :Text;
  partitions @1 :Int32;
  replicationFactor @2 :Int16;
  assignments @3 :List(ReplicaAssignment);
  configs @4 :List(ConfigEntry);
}
struct CreatedTopic {
  id @0 :Data;
  partitions @1 :Int32;
  replicationFactor @2 :Int16;
  configs @3 :List(ConfigEntry);
}
struct CreateTopicsRequest {
  topics @0 :List(NewTopic);
  validateOnly @1 :Bool;
}
struct CreateTopicsResponse {
  topics @0 :List(Topic);
  struct Topic {
    name @0 :Text;
    result :union {
      created @1 :CreatedTopic;
      failed @2 :Status;
    }
  }
}

struct TopicSelector {
  name @0 :Text;
  id @1 :Data;
}
struct DeleteTopicsRequest {
  topics @0 :List(TopicSelector);
}
struct DeleteTopicsResponse {
  topics @0 :List(Topic);
  struct Topic {
    name @0 :Text;  # optional
    id @1 :Data;
    status @2 :Status;
  }
}

struct NewPartitions {
  topic @0 :Text;
  count @1 :Int32;
  assignments @2 :List(List(Int32));  # optional
}
struct CreatePartitionsRequest {
  topics @0 :List(NewPartitions);
  validateOnly @1 :Bool;
}
struct CreatePartitionsResponse {
  topics @0 :List(Topic);
  struct Topic {
    name @0 :Text;
    status @1 :Status;
  }
}

struct EnsureTopicsRequest {
  names @0 :List(Text);
}
struct EnsureTopicsResponse {
  topics @0 :List(Topic);
  struct Topic {
    name @0 :Text;
    result :union {
      id @1 :Data;
      failed @2 :Status;
    }
  }
}

# --- settings, features, producer ids

struct ConfigResource {
  type @0 :Int8;
  name @1 :Text;
}
struct Alteration {
  name @0 :Text;
  op @1 :Int8;
  value @2 :Text;  # optional
}
struct AlterConfigsRequest {
  resources @0 :List(Resource);
  replaceAll @1 :Bool;
  validateOnly @2 :Bool;
  struct Resource {
    resource @0 :ConfigResource;
    changes @1 :List(Alteration);
  }
}
struct AlterConfigsResponse {
  resources @0 :List(Resource);
  struct Resource {
    resource @0 :ConfigResource;
    status @1 :Status;
  }
}

struct UpdateFeaturesRequest {
  features @0 :List(Feature);
  validateOnly @1 :Bool;
  struct Feature {
    name @0 :Text;
    level @1 :Int16;
    kind @2 :Int8;
  }
}

struct ProducerIdBlock {
  first @0 :Int64;
  count @1 :Int32;
}

# --- brokers and partitions

struct BrokerListener {
  name @0 :Text;
  host @1 :Text;
  port @2 :UInt16;
  securityProtocol @3 :Int16;
}
struct BrokerRegistration {
  id @0 :Int32;
  clusterId @1 :Data;
  incarnation @2 :Data;
  listeners @3 :List(BrokerListener);
  rack @4 :Text;  # optional
  directories @5 :List(Data);
  mayLack @6 :Bool;
  peer @7 :Address;
  stoppedIncarnation @8 :Data;  # optional
  away @9 :List(TopicIdPartition);
  hasSeveralDisks @10 :Bool;
  isCordoned @11 :Bool;
  obsolete12 @12 :Bool;
  retention @13 :Retention;  # optional
  struct Retention {
    ms @0 :Int64;
    bytes @1 :Int64;
    deletes @2 :Bool;
  }
}
struct Vitals {
  pace @0 :UInt8;
  cause @1 :Text;
  hasSlowDisk @2 :Bool;
  shortage @3 :UInt8;  # storage::DiskShortage
  disks @4 :List(ImpairedDisk);
  struct ImpairedDisk {
    pace @0 :UInt8;
    shortage @1 :UInt8;
    replicas @2 :List(TopicIdPartition);
  }
}
struct HandOver {
  id @0 :TopicIdPartition;
  leaderEpoch @1 :Int32;
  successor @2 :Int32;
}
struct BrokerHeartbeat {
  id @0 :Int32;
  epoch @1 :Int64;
  offset @2 :Int64;
  wantsStop @3 :Bool;
  bytesPerSecond @4 :Int64;
  hottest @5 :List(Hot);
  logs @6 :List(ReplicaLog);
  vitals @7 :Vitals;
  prepared @8 :List(HandOver);  # may be unset
  obsolete9 @9 :Bool;
  struct Hot {
    id @0 :TopicIdPartition;
    bytesPerSecond @1 :Int64;
  }
}
struct ReplicaLog {
  id @0 :TopicIdPartition;
  leaderEpoch @1 :Int32;
  lastEpoch @2 :Int32;
  lastEpochStart @3 :Int64;
  start @4 :Int64;
  highWatermark @5 :Int64;
  end @6 :Int64;
}
struct NodeSettings {
  node @0 :Int32;
  minInSyncReplicas @1 :Int32;
  isSynced @2 :Bool;
  isUncleanAllowed @3 :Bool;
  isBalanceOff @4 :Bool;
  isRepairOnly @5 :Bool;
}
struct BrokerState {
  isFenced @0 :Bool;
  mayStop @1 :Bool;
  isStalled @2 :Bool;
}

struct InSyncReplica {
  node @0 :Int32;
  brokerEpoch @1 :Int64;
}
struct AlterPartitionsRequest {
  broker @0 :Int32;
  brokerEpoch @1 :Int64;
  partitions @2 :List(Partition);
  struct Partition {
    id @0 :TopicIdPartition;
    leaderEpoch @1 :Int32;
    partitionEpoch @2 :Int32;
    isr @3 :List(InSyncReplica);
  }
}
struct AlterPartitionsResponse {
  partitions @0 :List(Partition);
  struct Partition {
    id @0 :TopicIdPartition;
    status @1 :Status;
  }
}

struct WithdrawReplicasRequest {
  broker @0 :Int32;
  brokerEpoch @1 :Int64;
  partitions @2 :List(Partition);
  struct Partition {
    id @0 :TopicIdPartition;
    isDamaged @1 :Bool;
    isAway @2 :Bool;
    isForgotten @3 :Bool;
    leaderEpoch @4 :Int32 = -1;
  }
}

struct TierHead {
  sequence @0 :Int64;
  manifest @1 :Text;
  start @2 :Int64;
  end @3 :Int64;
  lastEpoch @4 :Int32;
  bytes @5 :Int64;
  maxTimestamp @6 :Int64;
  compactedEnd @7 :Int64;
}
struct AlterTierRequest {
  broker @0 :Int32;
  partitions @1 :List(Partition);
  purged @2 :List(Topic);
  claim @3 :Claim;  # optional
  struct Claim {
    store @0 :Data;
    generation @1 :Int64;
    token @2 :Data;
  }
  struct Partition {
    id @0 :TopicIdPartition;
    leaderEpoch @1 :Int32;
    head @2 :TierHead;
    movesStartOnly @3 :Bool;
  }
  struct Topic {
    id @0 :Data;
  }
}
struct RestoreFromStoreRequest {
  topic @0 :NewTopic;
  partitions @1 :List(Partition);
  nextProducerId @2 :Int64;
  id @3 :Data;
  struct Partition {
    leaderEpoch @0 :Int32;
    head @1 :TierHead;
  }
}

struct AlterLinkRequest {
  kind @0 :UInt8;
  link @1 :Link;
  topics @2 :List(Topic);
  groups @3 :List(Text);
  broker @4 :Int32;
  time @5 :Int64;
  isForced @6 :Bool;
  validateOnly @7 :Bool;
  items @8 :List(Item);
  access @9 :AlterSecurityRequest;
  struct Item {
    kind @0 :Int8;
    name @1 :Data;
    state @2 :ItemState;
    isNew @3 :Bool;
  }
  struct ItemState {
    isOwn @0 :Bool;
    quota @1 :Float64;
    offsets @2 :List(SourceOffset);
  }
  struct SourceOffset {
    partition @0 :TopicPartition;
    offset @1 :Int64;
  }
  struct Link {
    name @0 :Text;
    sourceCluster @1 :Text;
    topics @2 :List(Text);
    excludedTopics @3 :List(Text);
    groups @4 :List(Text);
    bytesPerSecond @5 :Int64;
    copiesAcls @6 :Bool;
  }
  struct Partition {
    index @0 :Int32;
    sourceEpoch @1 :Int32;
    offset @2 :Int64;
    end @3 :Int64;
    leaderEpoch @4 :Int32;
    time @5 :Int64;
  }
  struct Topic {
    name @0 :Text;
    id @1 :Data;
    sourceId @2 :Data;
    configs @3 :List(ConfigEntry);
    partitions @4 :List(Partition);
    reason @5 :Int8;
    detail @6 :Text;
    fence @7 :Int8;
  }
}

struct ElectLeadersRequest {
  partitions @0 :List(TopicPartition);
  all @1 :Bool;
  unclean @2 :Bool;
}
struct AlterReassignmentsRequest {
  partitions @0 :List(Partition);
  mayChangeFactor @1 :Bool;
  struct Partition {
    partition @0 :TopicPartition;
    replicas @1 :List(Int32);  # optional
  }
}
struct UnregisterBrokerRequest {
  id @0 :Int32;
}

# --- hidden records

struct AlterHiddenRequest {
  broker @0 :Int32;
  partitions @1 :List(Partition);
  evictions @2 :List(Eviction);
  struct Partition {
    id @0 :TopicIdPartition;
    leaderEpoch @1 :Int32;
    partitionEpoch @2 :Int32;
    epochEnd @3 :Int64;
    from @4 :Int64;
    to @5 :Int64;
    cause @6 :Int8;
    isRemoved @7 :Bool;
    removedBelow @8 :Int64;
    epochs @9 :List(HiddenEpoch);
  }
  struct HiddenEpoch {
    epoch @0 :Int32;
    to @1 :Int64;
  }
  struct Eviction {
    id @0 :TopicIdPartition;
    below @1 :Int64;
  }
}

struct RestoreRecordsRequest {
  topic @0 :Data;
  partitions @1 :List(Partition);
  struct Partition {
    index @0 :Int32;
    start @1 :Int64;
  }
}

struct EraseRecordsRequest {
  topic @0 :Data;
}

# --- deleted topics

struct KeptReport {
  broker @0 :Int32;
  brokerEpoch @1 :Int64;
  copies @2 :List(Copy);
  struct Copy {
    partition @0 :Int32;
    start @1 :Int64;
    end @2 :Int64;
    highWatermark @3 :Int64;
    lastEpoch @4 :Int32;
    lastEpochStart @5 :Int64;
    formerStart @6 :Int64;
    formerEnd @7 :Int64;
    wasOpen @8 :Bool;
    isDamaged @9 :Bool;
    transactions @10 :List(Transaction);
  }
  struct Transaction {
    producer @0 :Int64;
    first @1 :Int64;
  }
}

struct RestoreKeptTopicRequest {
  id @0 :Data;
  name @1 :Data;
  keepsAll @2 :Bool;
  acceptsLoss @3 :Bool;
  reports @4 :List(KeptReport);
  replaces @5 :Bool;
}

struct EraseKeptTopicsRequest {
  topics @0 :List(Data);
}

struct KeepCommitRequest {
  topic @0 :Data;
  restoredEpoch @1 :Int32;
  producer @2 :Int64;
}

# --- ACLs, users and quotas

struct Acl {  # also a filter, whose texts are optional
  resource @0 :Int8;
  pattern @1 :Int8;
  name @2 :Text;
  principal @3 :Text;
  host @4 :Text;
  operation @5 :Int8;
  permission @6 :Int8;
}
struct AlterSecurityRequest {
  deleteAcls @0 :List(Acl);
  createAcls @1 :List(Acl);
  users @2 :List(User);
  quotas @3 :List(Quota);
  firstAdmin @4 :Text;
  loginSecret @5 :Data;
  validateOnly @6 :Bool;
  struct User {
    name @0 :Text;
    mechanism @1 :Int8;
    credential @2 :Credential;  # optional
  }
  struct Credential {
    salt @0 :Data;
    storedKey @1 :Data;
    serverKey @2 :Data;
    iterations @3 :Int32;
  }
  struct Quota {
    entity @0 :List(ConfigEntry);  # type and optional name
    key @1 :Text;
    value @2 :Float64;
    isRemoved @3 :Bool;
  }
}
struct AlterSecurityResponse {
  deletedAcls @0 :List(List(Acl));
  hadFirstAdmin @1 :Bool;
}

# --- the quorum

struct ChangeVoterRequest {
  id @0 :Int32;
  directory @1 :Data;
  isVoter @2 :Bool;
}
struct SpaceReport {
  broker @0 :Int32;
  logBytes @1 :Int64;
  freeBytes @2 :Int64;
  diskFreeBytes @3 :Int64;
  spareBytes @4 :Int64;
  replicas @5 :List(Replica);
  struct Replica {
    id @0 :TopicIdPartition;
    bytes @1 :Int64;
  }
}

struct BalanceStatus {
  mode @0 :Text;
  notes @1 :List(Note);
  moves @2 :List(Move);
  struct Note {
    goal @0 :UInt8;
    text @1 :Text;
    isBlocked @2 :Bool;
  }
  struct Move {
    partition @0 :TopicPartition;
    goal @1 :UInt8;
    from @2 :Int32;
    to @3 :Int32;
    bytes @4 :Int64;
    isRunning @5 :Bool;
  }
}

struct QuorumState {
  leader @0 :Int32;
  term @1 :Int64;
  highWatermark @2 :Int64;
  voters @3 :List(Replica);
  observers @4 :List(Replica);
  struct Replica {
    id @0 :Int32;
    directory @1 :Data;
    logEnd @2 :Int64;
    lastFetch @3 :Int64;
    lastCaughtUp @4 :Int64;
  }
}

struct NodeStatus {
  replica @0 :Replica;
  cluster @1 :Data;  # optional
  isEmpty @2 :Bool;
  members @3 :List(Member);
  leader @4 :Int32;
  term @5 :Int64;
  controllers @6 :List(Controller);
  addresses @7 :List(Controller);  # of any nodes
  clusterVersionMax @8 :Int16;
  settings @9 :NodeSettings;
  vitals @10 :Vitals;
  isOutOfSpace @11 :Bool;
  voterProblems @12 :List(Text);
  shareVersionMax @13 :Int16;
  streamsVersionMax @14 :Int16;
  blockedMoves @15 :List(Text);
  struct Controller {
    node @0 :Int32;
    address @1 :Address;
  }
}
struct JoinRequest {
  replica @0 :Replica;
  address @1 :Address;
}
