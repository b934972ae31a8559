// BrokerSettings: what one process can be told. Kafka's names and units where Kafka has the option; ours otherwise.
// BrokerConfig: the settings with the layers they came from:
//
//   default < mq.toml < environment (MQ_CFG_NUM_PARTITIONS) < flags (--set, --listen) < dynamic default < dynamic
//   broker
//
// The last two are committed cluster state and change while the broker runs; the others are fixed at start.
// A module takes an Options struct of its own, filled by broker/ from here; it never sees this one.
// Both are plain values: a change makes a new one.
#pragma once
#include <cstdint>
#include <expected>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/address.h"
#include "base/types.h"
#include "config/group_settings.h"
#include "config/security_settings.h"
#include "config/topic_settings.h"

namespace mq::config {

inline constexpr std::string_view kDefaultListenerName = "PLAINTEXT";  // of a listener without a name

// [NAME=]HOST:PORT
struct Endpoint {
  std::string name;  // as written; may be empty
  Address address;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
  // What pairs a listener with its advertised address.
  std::string listenerName() const { return name.empty() ? std::string(kDefaultListenerName) : name; }
  std::string toString() const;
};

// ID@HOST:PORT
struct Voter {
  int32_t id = 0;
  Address address;
  friend bool operator==(const Voter&, const Voter&) = default;
  std::string toString() const;
};

struct Roles {
  bool broker = true;
  bool controller = true;
  friend bool operator==(const Roles&, const Roles&) = default;
};

enum class LogDetail : uint8_t { debug, info, warning, error };
enum class LogFormat : uint8_t { automatic, text, json };                              // automatic: text on a terminal
enum class MigrationPolicy : uint8_t { disabled, upgrade, downgrade, bidirectional };  // of groups, between protocols

struct BrokerSettings {
  // This node.
  Roles roles;
  int32_t nodeId = 1;
  std::string rack;
  std::string clusterName;
  std::string clusterId;  // empty: the stored one, or a random one at the first start
  std::string dataDir = "./mq-data";
  Words logDirs;  // empty: dataDir alone
  std::string metadataLogDir;
  Words cordonedLogDirs;
  int64_t logDirFailureTimeoutMs = 30000;
  int64_t logDirRefillDelayMs = 600000;
  int64_t logDirMoveBytesPerSecond = INT64_MAX;
  int32_t shards = 0;  // 0: one per processor
  int64_t shutdownTimeoutMs = 30000;
  LogDetail logDetail = LogDetail::info;
  LogFormat logFormat = LogFormat::automatic;

  // Addresses.
  std::vector<Endpoint> listeners = {{"", {"127.0.0.1", 9092}}};
  std::vector<Endpoint> advertised;  // of a listener not named here: what the client connected to
  std::vector<Endpoint> peerListen = {{"", {"127.0.0.1", 9093}}};  // exactly one
  std::vector<Endpoint> peerAdvertised;                            // at most one
  std::vector<Endpoint> httpListen;                                // none: off; otherwise exactly one
  std::vector<Voter> controllers;                                  // none: this node alone

  SecuritySettings security;

  // Connections and requests.
  int32_t telemetryBytesMax = 1048576;
  int32_t requestBytesMax = 104857600;     // of one frame
  int64_t requestMemoryBytes = 268435456;  // of all requests and responses held at a time, all shards together
  int64_t clientStateBytes = -1;
  int64_t requestReadTimeoutMs = 30000;  // for a frame whose first byte has arrived
  int32_t connectionsMax = std::numeric_limits<int32_t>::max();
  int32_t connectionsPerAddressMax = std::numeric_limits<int32_t>::max();
  int64_t connectionsIdleMaxMs = 600000;
  int32_t fetchBytesMax = 57671680;  // of one Fetch response
  Words lz4Clients;
  Words plainClients;
  int32_t fetchSessionsMax = 1000;
  int32_t describePartitionsMax = 2000;  // of one DescribeTopicPartitions response

  // Topics.
  bool autoCreateTopics = false;
  Words applyFiles;          // what they declare is created at the start
  std::string createTopics;  // likewise
  bool deleteTopics = true;
  int32_t partitionsDefault = 1;
  int32_t replicationFactorDefault = 1;
  int32_t partitionsMax = 100000;  // replicas that this broker may hold

  // The log.
  int64_t retentionCheckMs = 300000;
  bool cleanupPaused = false;
  int64_t restoreWindowMs = 86400000;  // 0: nothing is kept
  int32_t restoreDiskPercent = 75;
  Words restoreExclude = {{"*-repartition", "*-subscription-*-topic"}};
  int32_t durableMarkMs = 5000;  // log.flush.offset.checkpoint.interval.ms
  int32_t recoveryThreads = 2;
  int32_t syncThreads = 4;
  int64_t journalBytes = 1073741824;    // 0: no journal
  int64_t tailBytes = 50331648;         // 0: appends are written at once
  int32_t openFilesMax = 400;           // data files that may be open at a time
  int64_t diskFloorBytes = 1073741824;  // writes stop below the smaller of the two floors
  int32_t diskFloorPercent = 5;
  int64_t diskReserveBytes = 16777216;  // given up so that a broker can start on a full disk
  bool retentionDiskTrim = false;
  int64_t scrubBytesPerSecond = 8388608;  // 0: no scrubbing
  bool ioUring = true;
  int64_t producerIdExpirationMs = 86400000;
  int32_t producerIdExpirationCheckMs = 600000;
  bool cleanerEnable = true;
  int32_t cleanerThreads = 1;
  int64_t cleanerDedupeBytes = 134217728;
  int32_t cleanerIoBytes = 524288;
  double cleanerLoadFactor = 0.9;
  double cleanerBytesPerSecond = std::numeric_limits<double>::max();
  int64_t cleanerBackoffMs = 15000;
  int64_t metadataSnapshotBytes = 20971520;  // of metadata log between snapshots

  // Replication.
  int64_t replicaLagMaxMs = 10000;  // replica.lag.time.max.ms
  int32_t replicaFetchWaitMaxMs = 500;
  int32_t replicaFetchBytesMax = 10485760;  // of one answer
  int32_t replicaFetchBackoffMs = 1000;
  int64_t leaderThrottledRate = INT64_MAX;  // bytes per second
  int64_t followerThrottledRate = INT64_MAX;
  int32_t catchUpDiskPercent = 50;

  // Tiered storage.
  std::string remoteUrl;                 // empty: off
  int64_t remoteUploadRate = INT64_MAX;  // bytes per second
  int64_t remoteDownloadRate = INT64_MAX;
  int64_t remoteCacheBytes = 1073741824;
  int64_t remoteRequestTimeoutMs = 30000;
  int64_t remoteListOffsetsTimeoutMs = 30000;
  int64_t remoteTaskMs = 1000;
  int64_t remoteBackoffMs = 500;
  int64_t remoteBackoffMaxMs = 10000;
  int64_t remoteSweepMs = 3600000;
  int64_t remoteClusterCopyMs = 60000;
  int32_t remoteUploadThreads = 0;  // 0: by the size of the node
  int32_t remoteDownloadThreads = 0;
  int32_t remoteObjectBytes = 134217728;
  int32_t remoteChunkBytes = 4194304;
  int32_t remotePageObjects = 256;

  // Consumer groups.
  int32_t offsetsTopicPartitions = 50;
  int32_t offsetsTopicReplicationFactor = 3;  // at most: as many as there are brokers
  int32_t offsetsTopicSegmentBytes = 104857600;
  int32_t offsetsRetentionMinutes = 10080;
  int64_t offsetsRetentionCheckMs = 600000;
  int32_t offsetMetadataBytesMax = 4096;  // of one commit
  int32_t offsetsCommitTimeoutMs = 5000;
  int32_t groupSessionMinMs = 6000;
  int32_t groupSessionMaxMs = 1800000;
  int32_t groupInitialDelayMs = 3000;
  int32_t consumerSessionMs = 45000;
  int32_t consumerSessionMinMs = 45000;
  int32_t consumerSessionMaxMs = 60000;
  int32_t consumerHeartbeatMs = 5000;
  int32_t consumerHeartbeatMinMs = 5000;
  int32_t consumerHeartbeatMaxMs = 15000;
  MigrationPolicy consumerMigration = MigrationPolicy::bidirectional;
  int32_t consumerSizeMax = std::numeric_limits<int32_t>::max();
  int32_t groupSizeMax = std::numeric_limits<int32_t>::max();

  // Share groups and streams groups.
  ShareLimits share;
  StreamsLimits streams;
  int32_t shareSizeMax = 200;
  int32_t streamsSizeMax = std::numeric_limits<int32_t>::max();
  int32_t shareSessionsMax = 2000;
  std::string deadLetterPrefix = "dlq.";
  bool deadLetterAutoCreate = false;

  // Transactions.
  int32_t transactionTopicPartitions = 50;
  int32_t transactionTopicReplicationFactor = 3;  // at most: as many as there are brokers
  int32_t transactionTopicSegmentBytes = 104857600;
  int32_t transactionTimeoutMaxMs = 900000;
  int32_t transactionAbortCheckMs = 10000;
  int32_t transactionalIdExpirationMs = 604800000;
  int32_t transactionalIdExpirationCheckMs = 3600000;

  // The cluster.
  int32_t quorumElectionTimeoutMs = 400;
  int32_t quorumFetchTimeoutMs = 2000;
  int32_t brokerSessionTimeoutMs = 5000;
  int32_t brokerHeartbeatMs = 500;
  int32_t stallTimeoutMs = 15000;
  bool drained = false;  // read by the controller, of the dynamic values
  bool leaderRebalance = true;
  int32_t leaderImbalanceCheckSeconds = 300;
  int64_t leaderHotBytesPerSecond = 10485760;
  int64_t balanceRepairAfterMs = 1800000;
  int32_t balanceDiskPercent = 80;
  int64_t balanceBytesPerSecond = 52428800;

  // Links.
  int32_t linkSyncMs = 30000;
  int32_t linkOffsetsMs = 5000;

  // Plugins.
  std::string pluginDir;  // empty: the default directory of the executable
  int32_t pluginCallTimeoutMs = 10000;

  // Metrics.
  int32_t metricsSeriesMax = 50000;  // of one scrape

  // What a topic without overrides gets; set by Kafka's broker names, such as log.retention.ms.
  TopicSettings topicDefaults;

  Address peerAddress() const;  // where the other nodes find this one
  friend bool operator==(const BrokerSettings&, const BrokerSettings&) = default;
};

Table brokerTable();  // with the topic defaults under their broker names as a last section

// One value given from outside.
struct Given {
  std::string name;
  std::string value;
  std::string where;  // "mq.toml:12", "--set"
  size_t line = 0;    // of a file
};

struct Problem {
  std::string where;  // "mq.toml:12"; may be empty
  std::string text;
  size_t line = 0;  // of a file
  std::string toString() const;
};

// What the process was started with. config/ reads nothing itself.
struct StartInput {
  std::string tomlPath;                                          // for messages, and to tell TOML from Java properties
  std::string toml;                                              // its bytes; empty: none
  std::vector<std::pair<std::string, std::string>> environment;  // all of it
  std::vector<Given> flags;                                      // in the order of the command line
  std::vector<Given> defaults;                                   // of --dev; every other layer wins
  bool usesKafkaEnvironment = false;                             // the KAFKA_* variables are settings
};

class BrokerConfig {
 public:
  BrokerConfig() = default;  // all defaults

  // Either a configuration or everything that is wrong with it, in reading order.
  static std::expected<BrokerConfig, std::vector<Problem>> load(const StartInput& input);

  // This one with other dynamic values: cluster-wide ones and this broker's own (the latter win). They were checked
  // when they were committed; what cannot be understood is left out.
  BrokerConfig withDynamic(const Overrides& clusterWide, const Overrides& own) const;

  const BrokerSettings& settings() const { return settings_; }
  // Whether any layer above the default gives this broker setting a value.
  bool isSet(std::string_view name) const;
  // What the operator should be told once at the start, such as the keys that have no effect.
  const std::vector<std::string>& notices() const { return notices_; }
  // The [plugins.NAME] tables, by NAME. Each plugin checks its own. They may hold secrets, so describe() omits them.
  using PluginTables = std::map<std::string, std::map<std::string, std::string>>;
  const PluginTables& pluginTables() const { return pluginTables_; }
  // The [link.NAME] tables, likewise. link/source_settings.h checks them.
  const PluginTables& linkTables() const { return linkTables_; }

  // By setting name, in order of name, as Kafka lists them; aliases with a value of their own come under their own
  // names.
  std::vector<Entry> describe() const;
  // Further lines for DescribeConfigs: the settings that Kafka's tools look up under another name or in another unit.
  std::vector<Entry> describeKafkaNames() const;
  // The layers of one broker setting, strongest first; the default is always the last.
  std::vector<Synonym> synonyms(const Setting& row) const;

 private:
  enum class Layer : uint8_t { defaults, file, kafkaEnvironment, environment, flags };
  struct Fixed {
    Given given;
    Layer layer;
  };
  BrokerSettings resolve() const;
  // The layers of each TLS or SASL setting that is given with the prefix of a port, strongest first.
  std::map<std::string, std::vector<Synonym>> prefixedLayers() const;

  std::vector<Fixed> fixed_;     // each name at most once per layer
  std::vector<Given> prefixed_;  // weakest first
  std::vector<std::string> notices_;
  PluginTables pluginTables_;
  PluginTables linkTables_;
  Overrides clusterWide_;
  Overrides own_;
  BrokerSettings settings_;
};

// As checkTopic and alterTopic, for dynamic broker values. Only settings with Change::live can be set; others are
// Error::invalidRequest, as Kafka answers.
Result<void> checkBroker(const Overrides& overrides);
Result<Overrides> alterBroker(const BrokerConfig& config, const Overrides& now,
                              std::span<const Alteration> alterations);

}  // namespace mq::config
