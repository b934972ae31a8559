#include "config/broker_settings.h"

#include <algorithm>

#include "config/group_type_settings.h"
#include "config/names.h"
#include "config/security_names.h"
#include "config/text.h"

namespace mq::config {
namespace {

using B = BrokerSettings;

constexpr Setting kNode[] = {
    {.name = "roles",
     .field = &kField<&B::roles>,
     .doc = "Roles of this process. A broker serves clients, and a controller stores the cluster metadata. A node that "
            "is only a controller has no client listeners and no partitions."},
    {.name = "node.id",
     .field = &kField<&B::nodeId>,
     .min = 0,
     .doc = "ID of this node, unique in the cluster. A data directory belongs to one node ID permanently."},
    {.name = "cluster.name",
     .field = &kField<&B::clusterName>,
     .max = 100,
     .doc = "Name that this node's console shows on every screen, such as production. Without it, the console shows "
            "the cluster ID."},
    {.name = "cluster.id",
     .field = &kField<&B::clusterId>,
     .doc =
         "ID that a new cluster takes: 16 bytes in URL-safe base64. Give all controllers the same. An existing cluster "
         "keeps its ID, and the node warns if this one differs. Empty: a random ID, which is safer outside of tests, "
         "because nodes and tiered storage tell clusters apart by their IDs."},
    {.name = "broker.rack",
     .field = &kField<&B::rack>,
     .max = 255,
     .doc = "Rack or zone of this broker. Replicas are spread over racks, and consumers can fetch from a replica in "
            "their own rack. On a dedicated controller, it serves only to check the racks of the voters."},
    {.name = "data.dir",
     .field = &kField<&B::dataDir>,
     .min = 1,
     .doc = "Directory for the metadata, and without log.dirs for the partition logs too. The node locks it while it "
            "runs. If only log.dirs is set, this is its entry that has the metadata, or else its first one."},
    {.name = "log.dirs",
     .field = &kField<&B::logDirs>,
     .doc = "Directories for partition logs, one on each disk. A disk is known by its ID, so their order and their "
            "paths may change. Empty: data.dir."},
    {.name = "metadata.log.dir",
     .field = &kField<&B::metadataLogDir>,
     .doc = "The default of data.dir. A node that already has its metadata in ./mq-data or in log.dirs keeps it there, "
            "and warns."},
    {.name = "cordoned.log.dirs",
     .field = &kField<&B::cordonedLogDirs>,
     .change = Change::live,
     .doc = "Absolute paths of the log directories that new replicas avoid. Only with * do new partitions avoid this "
            "broker."},
    {.name = "log.dir.failure.timeout.ms",
     .field = &kField<&B::logDirFailureTimeoutMs>,
     .min = 1,
     .floor = 1000,
     .doc = "With several disks: a disk fails if one call takes this long. The node exits if it cannot tell a "
            "controller of a failed disk within this time. At least 1000 applies."},
    {.name = "log.dir.refill.delay.ms",
     .field = &kField<&B::logDirRefillDelayMs>,
     .min = 0,
     .change = Change::live,
     .doc = "How long after the failure of a disk its replicas are copied from their leaders to the other disks."},
    {.name = "replica.alter.log.dirs.io.max.bytes.per.second",
     .field = &kField<&B::logDirMoveBytesPerSecond>,
     .min = 0,
     .floor = 1,
     .change = Change::live,
     .doc = "Bytes per second that this broker copies between its disks. 0 counts as 1."},
    {.name = "shards",
     .field = &kField<&B::shards>,
     .min = 0,
     .max = 256,
     .sim = {1, 4},
     .doc = "Number of threads that serve connections and partitions. 0: one for each CPU that the affinity mask and "
            "the cgroup quota allow, or fewer under a low memory or file descriptor limit."},
    {.name = "shutdown.timeout.ms",
     .field = &kField<&B::shutdownTimeoutMs>,
     .min = 0,
     .doc = "Time allowed after SIGTERM for finishing requests and flushing logs. After it the process exits, and the "
            "next start runs recovery. A second SIGTERM exits immediately."},
    {.name = "logging.level",
     .field = &kField<&B::logDetail>,
     .doc = "Lowest severity that is logged to standard error. While the node runs, change it through the logger root "
            "(kafka-configs --entity-type broker-loggers)."},
    {.name = "logging.format",
     .field = &kField<&B::logFormat>,
     .doc = "Format of log lines. auto: text on a terminal, structured fields in the systemd journal, JSON otherwise."},
};

constexpr Setting kAddresses[] = {
    {.name = "listeners",
     .field = &kField<&B::listeners>,
     .doc = "Addresses on which the broker accepts clients, as [NAME=]HOST:PORT. Port 0 selects any free port."},
    {.name = "advertised.listeners",
     .field = &kField<&B::advertised>,
     .doc = "Addresses that clients are told to connect to, matched with listeners by NAME. A listener without one "
            "advertises the address that the client connected to. With TLS or Kerberos it advertises its host name, if "
            "it has one that its certificate allows. Wildcard addresses are refused."},
    {.name = "peer.listen",
     .field = &kField<&B::peerListen>,
     .doc = "Address on which this node accepts the other nodes of the cluster."},
    {.name = "peer.advertise",
     .field = &kField<&B::peerAdvertised>,
     .doc = "Address at which the other nodes reach this one. Empty: its address in controllers, or else peer.listen."},
    {.name = "http.listen",
     .field = &kField<&B::httpListen>,
     .doc = "Address that serves /livez, /readyz and /metrics. Empty: HTTP is off. Use an internal address, or set "
            "http.metrics.login.required. http.api.enable adds the JSON API and the console."},
    {.name = "controllers",
     .field = &kField<&B::controllers>,
     .doc = "Nodes with the controller role, as ID@HOST:PORT with their peer.listen addresses. Empty: this node runs "
            "alone."},
};

constexpr Setting kRequests[] = {
    {.name = "socket.request.max.bytes",
     .field = &kField<&B::requestBytesMax>,
     .min = 1024,
     .doc = "Maximum size of a request. The broker closes a connection that sends a larger one."},
    {.name = "queued.max.request.bytes",
     .field = &kField<&B::requestMemoryBytes>,
     .min = 1048576,
     .doc = "Memory for the requests and responses of all connections. While it is used up, the broker stops reading "
            "large requests. Requests of many megabytes use one extra allowance: half of this value or "
            "socket.request.max.bytes, whichever is larger. Records that followers fetch get another half. The default "
            "is lowered to a quarter of a cgroup memory limit."},
    {.name = "client.state.max.bytes",
     .field = &kField<&B::clientStateBytes>,
     .min = -1,
     .change = Change::live,
     .doc = "Memory for groups and their offsets, producer ids and transactional ids. At three quarters of it, the "
            "broker refuses new ones of applications that hold much. It also limits fetch sessions to an eighth, and "
            "allows one connection for each 16 KiB; see mq-sizing(7). -1 or 0: half of the cgroup's memory limit, or "
            "of the machine's memory."},
    {.name = "request.read.timeout.ms",
     .field = &kField<&B::requestReadTimeoutMs>,
     .min = 100,
     .sim = {1000, 60000},
     .doc = "Time in which a request must arrive completely, counted from its first byte. After it the broker closes "
            "the connection."},
    {.name = "max.connections",
     .field = &kField<&B::connectionsMax>,
     .min = 0,
     .change = Change::live,
     .doc = "Maximum number of open client connections. 0 refuses every new connection, including one that would raise "
            "the limit again."},
    {.name = "max.connections.per.ip",
     .field = &kField<&B::connectionsPerAddressMax>,
     .min = 0,
     .change = Change::live,
     .doc = "Maximum number of open client connections from one IP address. 0 refuses every new connection."},
    {.name = "connections.max.idle.ms",
     .field = &kField<&B::connectionsIdleMaxMs>,
     .floor = -1,
     .doc = "The broker closes a connection that has been idle for this long. -1 or any other negative value: never."},
    {.name = "fetch.max.bytes",
     .field = &kField<&B::fetchBytesMax>,
     .min = 1024,
     .sim = {1024, 57671680},
     .doc = "Maximum size of the records in one Fetch response, whatever the consumer requests. The first batch is "
            "returned even if it is larger."},
    {.name = "fetch.lz4.clients",
     .field = &kField<&B::lz4Clients>,
     .change = Change::live,
     .doc = "Further consumers that can decode lz4, as prefixes of their client id or software name, or * for all. The "
            "broker knows that Java, librdkafka, franz-go and sarama can. For other clients it decompresses lz4 "
            "batches, which costs CPU time and network traffic."},
    {.name = "fetch.plain.clients",
     .field = &kField<&B::plainClients>,
     .change = Change::live,
     .doc =
         "Consumers that get lz4 batches decompressed although the broker knows their software, as prefixes of their "
         "client id or software name, or * for all. It overrides fetch.lz4.clients and applies to stored records too. "
         "Name a Java application here if it lacks the lz4-java jar."},
    {.name = "max.incremental.fetch.session.cache.slots",
     .field = &kField<&B::fetchSessionsMax>,
     .min = 0,
     .sim = {0, 20},
     .doc = "Maximum number of incremental fetch sessions. A consumer without a session lists all its partitions in "
            "every request."},
    {.name = "max.request.partition.size.limit",
     .field = &kField<&B::describePartitionsMax>,
     .min = 1,
     .doc = "Maximum number of partitions in one DescribeTopicPartitions response. Clients request the rest page by "
            "page."},
};

constexpr Setting kTopics[] = {
    {.name = "auto.create.topics.enable",
     .field = &kField<&B::autoCreateTopics>,
     .doc = "Whether the broker creates a topic when a client requests its metadata."},
    {.name = "apply.files",
     .field = &kField<&B::applyFiles>,
     .doc =
         "Files that declare topics, users, ACLs, quotas and limits, as mq-declarations(7) describes. At each start, "
         "the broker creates what is missing before it reports ready. It changes nothing that exists."},
    {.name = "apply.topics",
     .field = &kField<&B::createTopics>,
     .doc =
         "Topics that the broker creates at its start if they are missing: NAME:PARTITIONS:REPLICAS[:CLEANUP.POLICY], "
         "separated by commas. With --kafka-env, KAFKA_CREATE_TOPICS sets it."},
    {.name = "delete.topic.enable", .field = &kField<&B::deleteTopics>, .doc = "Whether topics can be deleted."},
    {.name = "num.partitions",
     .field = &kField<&B::partitionsDefault>,
     .min = 1,
     .doc = "Number of partitions of a topic that is created without a partition count. The broker that takes the "
            "request applies its value if that is set, and otherwise the controller does."},
    {.name = "default.replication.factor",
     .field = &kField<&B::replicationFactorDefault>,
     .min = 1,
     .max = 32767,
     .doc = "Replication factor of a topic that is created without one. If this is not set, the factor is the number "
            "of registered brokers, at most 3. The broker that takes the request applies its value if that is set, and "
            "otherwise the controller does. A link's topics get the controller's value."},
    {.name = "max.partitions",
     .field = &kField<&B::partitionsMax>,
     .min = 1,
     .ofController = true,
     .doc = "Maximum number of replicas on this broker. Requests that would create more are refused, which protects "
            "the broker's memory."},
};

constexpr Setting kLog[] = {
    {.name = "log.retention.check.interval.ms",
     .field = &kField<&B::retentionCheckMs>,
     .min = 1,
     .sim = {100, 60000},
     .doc = "Interval at which the broker looks for segments that retention allows it to delete."},
    {.name = "log.cleanup.paused",
     .field = &kField<&B::cleanupPaused>,
     .change = Change::live,
     .doc = "Whether retention and compaction are paused, except in internal topics. It also pauses "
            "retention.disk.trim. A rebuilt quorum sets it for all brokers, because it may have lost changes of their "
            "settings."},
    {.name = "log.restore.window.ms",
     .field = &kField<&B::restoreWindowMs>,
     .min = 0,
     .change = Change::live,
     .deletes = Deletes::withAnyPolicy,
     .ofController = true,
     .doc = "How long deleted topics and records are kept for a restore. 0 keeps nothing, and erases what is "
            "kept. Give all nodes the same value, because that of the active controller applies."},
    {.name = "log.restore.disk.percent",
     .field = &kField<&B::restoreDiskPercent>,
     .min = 0,
     .max = 100,
     .change = Change::live,
     .doc = "While a disk is fuller than this, the oldest deleted topics and records on it are removed early. Up to 1% "
            "of the disk stays in use for them until the free space is below twice its minimum."},
    {.name = "log.restore.exclude",
     .field = &kField<&B::restoreExclude>,
     .change = Change::live,
     .ofController = true,
     .doc = "Topics whose deletions are not kept. In a name, * matches any text."},
    {.name = "log.flush.offset.checkpoint.interval.ms",
     .field = &kField<&B::durableMarkMs>,
     .min = 0,
     .sim = {100, 30000},
     .doc = "Interval at which the recovery point of each log is stored. After a crash, recovery reads the log from "
            "the last producer snapshot below that point."},
    {.name = "num.recovery.threads.per.data.dir",
     .field = &kField<&B::recoveryThreads>,
     .min = 1,
     .ceiling = 64,
     .doc = "Number of threads that recover logs after a crash, and that scrub and delete segments. Values above 64 "
            "count as 64."},
    {.name = "log.sync.threads",
     .field = &kField<&B::syncThreads>,
     .min = 1,
     .max = 64,
     .doc = "Maximum number of disk syncs that run in parallel."},
    {.name = "log.journal.bytes",
     .field = &kField<&B::journalBytes>,
     .min = 0,
     .doc = "Maximum size of the journal, which makes the appends of all partitions durable with one synced write. It "
            "grows on demand, to at most 5% of the file system. Values below 65536 count as 65536. 0 turns the "
            "journal off, so that each acknowledgement waits for a sync of its own partition."},
    {.name = "log.tail.bytes",
     .field = &kField<&B::tailBytes>,
     .min = 0,
     .doc = "Memory in which busy partitions collect their newest records, which the journal has made durable, before "
            "they are written to their segments in large pieces. Followers and consumers read them from there. Several "
            "disks divide it, and each gets at least 65536. 0: each append is written to the page cache at once, as it "
            "always is on file systems other than ext4 and XFS."},
    {.name = "log.open.files.max",
     .field = &kField<&B::openFilesMax>,
     .min = 16,
     .sim = {16, 64},
     .doc = "Maximum number of data files that are kept open; others are opened on demand. It is lowered to a quarter "
            "of the file descriptor limit."},
    {.name = "disk.free.min.bytes",
     .field = &kField<&B::diskFloorBytes>,
     .min = 0,
     .change = Change::live,
     .doc =
         "The broker refuses producers while less disk space is free. Reads, deletions, consumer groups and the ends "
         "of transactions continue, and use the space below the limit. The smaller of this limit and "
         "disk.free.min.percent applies."},
    {.name = "disk.free.min.percent",
     .field = &kField<&B::diskFloorPercent>,
     .min = 0,
     .max = 99,
     .change = Change::live,
     .doc = "The same limit as disk.free.min.bytes, as a percentage of the file system's size. The smaller of the two "
            "applies."},
    {.name = "disk.reserve.bytes",
     .field = &kField<&B::diskReserveBytes>,
     .min = 0,
     .doc = "Size of a reserve file. On a full disk, the broker frees it to be able to delete records and to start."},
    {.name = "retention.disk.trim",
     .field = &kField<&B::retentionDiskTrim>,
     .change = Change::live,
     .deletes = Deletes::byRetention,
     .doc = "Whether the broker deletes the oldest segments before their retention ends when it would otherwise refuse "
            "writes for lack of space. Each deletion is logged and counted."},
    {.name = "log.scrub.bytes.per.second",
     .field = &kField<&B::scrubBytesPerSecond>,
     .min = 0,
     .change = Change::live,
     .doc = "Highest rate at which closed segments are reread and checked for corruption. 0: scrubbing is off."},
    {.name = "io.uring.enable",
     .field = &kField<&B::ioUring>,
     .doc = "Whether small writes of the journal use io_uring, which takes less CPU time than a thread. mq uses "
            "the thread on file systems other than ext4 and XFS, and where the system refuses io_uring, as most "
            "containers do."},
    {.name = "producer.id.expiration.ms",
     .field = &kField<&B::producerIdExpirationMs>,
     .min = 1,
     .change = Change::live,
     .sim = {1000, 600000},
     .doc = "A partition removes the state of an idempotent producer this long after the producer's last write to it."},
    {.name = "producer.id.expiration.check.interval.ms",
     .field = &kField<&B::producerIdExpirationCheckMs>,
     .min = 1,
     .sim = {100, 60000},
     .doc = "Interval at which expired producer state is removed."},
    {.name = "metadata.log.max.record.bytes.between.snapshots",
     .field = &kField<&B::metadataSnapshotBytes>,
     .min = 1,
     .sim = {1024, 1048576},
     .doc = "A controller writes a metadata snapshot after this many bytes of metadata records."},
};

constexpr Setting kCleaner[] = {
    {.name = "log.cleaner.enable",
     .field = &kField<&B::cleanerEnable>,
     .doc = "Whether topics with cleanup.policy=compact are compacted. If false, such topics keep growing."},
    {.name = "log.cleaner.threads",
     .field = &kField<&B::cleanerThreads>,
     .min = 0,
     .ceiling = 64,
     .change = Change::live,
     .sim = {1, 2},
     .doc = "Number of partitions that are compacted in parallel, at most one per shard. 0: compaction is off. Values "
            "above 64 count as 64. As many are compacted in tiered storage, by the value at the broker's start."},
    {.name = "log.cleaner.dedupe.buffer.size",
     .field = &kField<&B::cleanerDedupeBytes>,
     .min = 1048576,
     .change = Change::live,
     .sim = {1048576, 2097152},
     .doc = "Memory for the key maps of compaction, divided among log.cleaner.threads. Each key takes 24 bytes; a "
            "partition with more keys needs several passes. The default is lowered to an eighth of a cgroup memory "
            "limit."},
    {.name = "log.cleaner.io.buffer.load.factor",
     .field = &kField<&B::cleanerLoadFactor>,
     .min = 0,
     .max = 1,
     .change = Change::live,
     .doc = "Maximum fill ratio of a key map (see log.cleaner.dedupe.buffer.size)."},
    {.name = "log.cleaner.io.buffer.size",
     .field = &kField<&B::cleanerIoBytes>,
     .min = 0,
     .change = Change::live,
     .doc = "Memory for the reads and writes of compaction, divided among log.cleaner.threads. Each gets at least 128 "
            "KiB, and more for a larger batch."},
    {.name = "log.cleaner.io.max.bytes.per.second",
     .field = &kField<&B::cleanerBytesPerSecond>,
     .min = 0,
     .change = Change::live,
     .doc = "Maximum rate of the reads and writes of compaction together."},
    {.name = "log.cleaner.backoff.ms",
     .field = &kField<&B::cleanerBackoffMs>,
     .min = 0,
     .change = Change::live,
     .sim = {100, 5000},
     .doc = "Time that the cleaner waits when no partition needs compaction."},
};

constexpr Setting kReplication[] = {
    {.name = "replica.lag.time.max.ms",
     .field = &kField<&B::replicaLagMaxMs>,
     .min = 100,
     .sim = {1000, 10000},
     .doc = "A follower that has not caught up with its leader for this long leaves the ISR. Writes with acks=all then "
            "stop waiting for it."},
    {.name = "replica.fetch.wait.max.ms",
     .field = &kField<&B::replicaFetchWaitMaxMs>,
     .min = 0,
     .floor = 1,
     .ceiling = 30000,
     .sim = {10, 1000},
     .doc = "Maximum time that a leader waits for new records before it sends a follower a new high watermark. "
            "Values outside the range count as the nearest bound."},
    {.name = "replica.fetch.response.max.bytes",
     .field = &kField<&B::replicaFetchBytesMax>,
     .min = 0,
     .floor = 1024,
     .ceiling = 67108864,
     .sim = {1024, 10485760},
     .doc = "Maximum size of the records in one response to a follower. The first batch is returned even if it is "
            "larger. Values outside the range count as the nearest bound."},
    {.name = "replica.fetch.backoff.ms",
     .field = &kField<&B::replicaFetchBackoffMs>,
     .min = 0,
     .floor = 1,
     .sim = {10, 1000},
     .doc = "Time that a follower waits after its leader was unreachable or returned an error for a partition. 0 "
            "counts as 1."},
    {.name = "leader.replication.throttled.rate",
     .field = &kField<&B::leaderThrottledRate>,
     .min = 0,
     .floor = 1,
     .change = Change::live,
     .doc =
         "Bytes per second that this broker sends to throttled replicas. A replica is throttled while it is out of "
         "sync, if a reassignment adds it or leader.replication.throttled.replicas lists its leader. 0 counts as 1."},
    {.name = "follower.replication.throttled.rate",
     .field = &kField<&B::followerThrottledRate>,
     .min = 0,
     .floor = 1,
     .change = Change::live,
     .doc = "Bytes per second that this broker fetches for throttled replicas. A replica is throttled while it is out "
            "of sync, if a reassignment adds it or follower.replication.throttled.replicas lists it. 0 counts as 1."},
    {.name = "replica.catchup.disk.percent",
     .field = &kField<&B::catchUpDiskPercent>,
     .min = 1,
     .max = 100,
     .change = Change::live,
     .doc = "Share of disk time for replicas that are catching up, while producers wait for other replicas on this "
            "broker. The limit does not apply without waiting producers, nor to a replica that would fall further "
            "behind."},
};

constexpr Setting kGroups[] = {
    {.name = "offsets.topic.num.partitions",
     .field = &kField<&B::offsetsTopicPartitions>,
     .min = 1,
     .max = 10000,
     .sim = {1, 4},
     .doc = "Number of partitions of __consumer_offsets. It applies when the first use of a group creates that topic."},
    {.name = "offsets.topic.replication.factor",
     .field = &kField<&B::offsetsTopicReplicationFactor>,
     .min = 1,
     .max = 32767,
     .doc = "Replication factor of __consumer_offsets. A value that is set is never lowered: groups are unavailable "
            "until enough brokers are registered. If this is not set, the factor is the number of registered brokers, "
            "at most 3."},
    {.name = "offsets.topic.segment.bytes",
     .field = &kField<&B::offsetsTopicSegmentBytes>,
     .min = 1,
     .floor = 1048576,
     .doc = "segment.bytes of __consumer_offsets. Smaller segments are compacted sooner, so the coordinator loads "
            "faster. Values below 1 MiB count as 1 MiB."},
    {.name = "offsets.retention.minutes",
     .field = &kField<&B::offsetsRetentionMinutes>,
     .min = 1,
     .change = Change::live,
     .deletes = Deletes::withAnyPolicy,
     .doc =
         "A group's committed offsets are deleted this long after its last member has left, and never sooner than "
         "this long after their commit. A group with members loses only its old offsets in topics to which no member "
         "subscribes. 2147483647: never."},
    {.name = "offsets.retention.check.interval.ms",
     .field = &kField<&B::offsetsRetentionCheckMs>,
     .min = 1,
     .sim = {1000, 600000},
     .doc = "Interval at which expired offsets are deleted, and groups that have neither members nor offsets."},
    {.name = "offset.metadata.max.bytes",
     .field = &kField<&B::offsetMetadataBytesMax>,
     .min = 0,
     .doc = "Maximum size of the metadata string in an offset commit."},
    {.name = "offsets.commit.timeout.ms",
     .field = &kField<&B::offsetsCommitTimeoutMs>,
     .min = 1,
     .doc = "Time that the coordinator waits for an offset commit or group change to be replicated. After it the "
            "client gets a retriable error."},
    {.name = "group.min.session.timeout.ms",
     .field = &kField<&B::groupSessionMinMs>,
     .min = 0,
     .doc = "Lowest session.timeout.ms that a member of a classic group may request."},
    {.name = "group.max.session.timeout.ms",
     .field = &kField<&B::groupSessionMaxMs>,
     .min = 1,
     .doc = "Highest session.timeout.ms that a member of a classic group may request."},
    {.name = "group.initial.rebalance.delay.ms",
     .field = &kField<&B::groupInitialDelayMs>,
     .min = 0,
     .sim = {0, 3000},
     .doc = "Time that a new classic group waits for more members before its first rebalance."},
    {.name = "group.consumer.session.timeout.ms",
     .field = &kField<&B::consumerSessionMs>,
     .min = 1,
     .doc = "In the consumer protocol, a member that sends no heartbeat for this long is removed. The group setting "
            "consumer.session.timeout.ms overrides it."},
    {.name = "group.consumer.min.session.timeout.ms",
     .field = &kField<&B::consumerSessionMinMs>,
     .min = 1,
     .doc = "Lowest session timeout that can be configured in the consumer protocol."},
    {.name = "group.consumer.max.session.timeout.ms",
     .field = &kField<&B::consumerSessionMaxMs>,
     .min = 1,
     .doc = "Highest session timeout that can be configured in the consumer protocol."},
    {.name = "group.consumer.heartbeat.interval.ms",
     .field = &kField<&B::consumerHeartbeatMs>,
     .min = 1,
     .doc = "Heartbeat interval of members in the consumer protocol. The group setting consumer.heartbeat.interval.ms "
            "overrides it."},
    {.name = "group.consumer.min.heartbeat.interval.ms",
     .field = &kField<&B::consumerHeartbeatMinMs>,
     .min = 1,
     .doc = "Lowest heartbeat interval that can be configured in the consumer protocol."},
    {.name = "group.consumer.max.heartbeat.interval.ms",
     .field = &kField<&B::consumerHeartbeatMaxMs>,
     .min = 1,
     .doc = "Highest heartbeat interval that can be configured in the consumer protocol."},
    {.name = "group.consumer.migration.policy",
     .field = &kField<&B::consumerMigration>,
     .doc = "Whether a group with members may change its protocol. An upgrade happens when the first member with the "
            "consumer protocol joins, a downgrade when the last one leaves. An empty group may always change."},
    {.name = "group.consumer.max.size",
     .field = &kField<&B::consumerSizeMax>,
     .min = 1,
     .doc = "Maximum number of members of a group in the consumer protocol."},
    {.name = "group.max.size",
     .field = &kField<&B::groupSizeMax>,
     .min = 1,
     .doc = "Maximum number of members of a classic group."},
};

constexpr Setting kTransactions[] = {
    {.name = "transaction.state.log.num.partitions",
     .field = &kField<&B::transactionTopicPartitions>,
     .min = 1,
     .max = 10000,
     .sim = {1, 4},
     .doc = "Number of partitions of __transaction_state. It applies when the first use of a transactional ID creates "
            "that topic."},
    {.name = "transaction.state.log.replication.factor",
     .field = &kField<&B::transactionTopicReplicationFactor>,
     .min = 1,
     .max = 32767,
     .doc = "Replication factor of __transaction_state. A value that is set is never lowered: transactions are "
            "unavailable until enough brokers are registered. If this is not set, the factor is the number of "
            "registered brokers, at most 3."},
    {.name = "transaction.state.log.segment.bytes",
     .field = &kField<&B::transactionTopicSegmentBytes>,
     .min = 1,
     .floor = 1048576,
     .doc = "segment.bytes of __transaction_state. Smaller segments are compacted sooner, so the coordinator loads "
            "faster. Values below 1 MiB count as 1 MiB."},
    {.name = "transaction.max.timeout.ms",
     .field = &kField<&B::transactionTimeoutMaxMs>,
     .min = 1,
     .doc = "Highest transaction.timeout.ms that a producer may request. The coordinator aborts a transaction that is "
            "open longer than its timeout."},
    {.name = "transaction.abort.timed.out.transaction.cleanup.interval.ms",
     .field = &kField<&B::transactionAbortCheckMs>,
     .min = 1,
     .sim = {100, 10000},
     .doc = "Interval at which timed-out transactions are aborted."},
    {.name = "transactional.id.expiration.ms",
     .field = &kField<&B::transactionalIdExpirationMs>,
     .min = 1,
     .change = Change::live,
     .doc = "A transactional ID is removed this long after its last transaction ended."},
    {.name = "transaction.remove.expired.transaction.cleanup.interval.ms",
     .field = &kField<&B::transactionalIdExpirationCheckMs>,
     .min = 1,
     .doc = "Interval at which expired transactional IDs are removed."},
};

constexpr Setting kCluster[] = {
    {.name = "controller.quorum.election.timeout.ms",
     .field = &kField<&B::quorumElectionTimeoutMs>,
     .min = 50,
     .max = 60000,
     .sim = {200, 1000},
     .doc = "An election of the active controller is repeated after a random time between this value and twice this "
            "value. The time doubles with each failed election, up to controller.quorum.fetch.timeout.ms. Use the same "
            "value on all nodes."},
    {.name = "controller.quorum.fetch.timeout.ms",
     .field = &kField<&B::quorumFetchTimeoutMs>,
     .min = 0,
     .sim = {200, 2000},
     .doc = "The voters replace an active controller that is silent for this long, and at least for "
            "controller.quorum.election.timeout.ms. Under load they wait up to five times as long. A "
            "controller whose process has exited is replaced immediately."},
    {.name = "broker.session.timeout.ms",
     .field = &kField<&B::brokerSessionTimeoutMs>,
     .min = 200,
     .max = 3600000,
     .ofController = true,
     .sim = {1000, 9000},
     .doc =
         "The controller fences a broker that sends no heartbeat for this long and moves its leaderships. A broker "
         "whose process has exited is fenced immediately. An overloaded controller waits up to three times as long."},
    {.name = "broker.heartbeat.interval.ms",
     .field = &kField<&B::brokerHeartbeatMs>,
     .min = 20,
     .max = 3600000,
     .sim = {100, 500},
     .doc = "Interval at which a broker sends heartbeats to the controller."},
    {.name = "node.stall.timeout.ms",
     .field = &kField<&B::stallTimeoutMs>,
     .min = 1000,
     .max = 3600000,
     .doc = "A node whose disk, metadata or one of whose shards makes no progress for this long hands its work over to "
            "nodes that are not slow. Health reports it after a third of this time. So does a node whose small syncs "
            "keep taking over a fifteenth of this time, and at least a second. Use the same value on all nodes."},
    {.name = "broker.drained",
     .field = &kField<&B::drained>,
     .change = Change::live,
     .transient = true,
     .doc = "Whether this broker gives up every leadership that another in-sync replica can take, for example before "
            "maintenance. It can only be set for one broker while the cluster runs (mq broker drain)."},
    {.name = "auto.leader.rebalance.enable",
     .field = &kField<&B::leaderRebalance>,
     .ofController = true,
     .doc = "Whether leadership returns to the preferred replica, the first in the partition's replica list, once that "
            "replica is in sync."},
    {.name = "leader.imbalance.check.interval.seconds",
     .field = &kField<&B::leaderImbalanceCheckSeconds>,
     .min = 1,
     .ofController = true,
     .sim = {1, 60},
     .doc = "Interval at which the controller moves leaderships away from hot brokers. If you set it, preferred "
            "replicas also get their leaderships back only at this interval. Otherwise they do once they have been in "
            "sync for some seconds."},
    {.name = "leader.hot.bytes.per.second",
     .field = &kField<&B::leaderHotBytesPerSecond>,
     .min = 1,
     .change = Change::live,
     .ofController = true,
     .doc = "A broker is hot if client traffic on the partitions that it leads exceeds both this rate and 1.5 times "
            "the average of all brokers. Balancing then moves its busiest leaderships to other replicas."},
    {.name = "balance.repair.after.ms",
     .field = &kField<&B::balanceRepairAfterMs>,
     .min = 1000,
     .max = 31536000000,
     .change = Change::live,
     .ofController = true,
     .doc =
         "How long a broker is down before the controller replaces its replicas; a drained broker gets 48 times as "
         "long. A shorter time also shortens the other waits of balance.mode. The active controller's value applies."},
    {.name = "balance.disk.percent",
     .field = &kField<&B::balanceDiskPercent>,
     .min = 20,
     .max = 100,
     .change = Change::live,
     .ofController = true,
     .doc = "Replicas move off a broker whose logs take more than this share of the space that they can use. A repair "
            "fills a broker up to this share, and other moves up to 10 points less."},
    {.name = "balance.bytes.per.second",
     .field = &kField<&B::balanceBytesPerSecond>,
     .min = 1,
     .change = Change::live,
     .doc = "The rate at which a broker receives the replicas that the controller moves by itself. A replica that "
            "falls further behind at this rate is not limited."},
};

constexpr Setting kLinks[] = {
    {.name = "link.sync.interval.ms",
     .field = &kField<&B::linkSyncMs>,
     .min = 100,
     .change = Change::live,
     .doc = "How often a link copies new topics, partition counts, settings, ACLs and quotas. A table [link.NAME] "
            "holds the source's address and login. See mq-migration(7)."},
    {.name = "link.offsets.interval.ms",
     .field = &kField<&B::linkOffsetsMs>,
     .min = 100,
     .change = Change::live,
     .doc = "How often a link copies the offsets of the groups that have not moved yet."},
};

constexpr Setting kPlugins[] = {
    {.name = "plugin.dir",
     .field = &kField<&B::pluginDir>,
     .doc = "Directory whose .so files are loaded as plugins at start. Empty: plugins/ beside the executable if it "
            "exists, otherwise mq/plugins in the library directory of the installation. A table [plugins.NAME] holds "
            "the settings of one plugin. See mq-plugin(7)."},
    {.name = "plugin.call.timeout.ms",
     .field = &kField<&B::pluginCallTimeoutMs>,
     .min = 100,
     .max = 3600000,
     .doc = "Time allowed for loading a plugin and for each call of a retention policy."},
};

constexpr Setting kMetrics[] = {
    {.name = "telemetry.max.bytes",
     .field = &kField<&B::telemetryBytesMax>,
     .min = 1,
     .doc = "Maximum size of the metrics in one push of a client, both compressed and decompressed."},
    {.name = "metrics.series.max",
     .field = &kField<&B::metricsSeriesMax>,
     .min = 100,
     .doc = "Maximum number of label sets in one /metrics response. The response counts those that it omits, and those "
            "of groups whose id has over 1,024 bytes."},
};

std::vector<Setting> makeTopicDefaults() {
  std::vector<Setting> rows;
  for (const Section& section : topicTable()) {
    for (Setting row : section.rows) {
      if (row.broker.empty()) continue;
      row.name = row.broker;
      row.broker = {};
      row.sim = {0, 0};
      if (row.name == "log.retention.ms") {  // unlike a topic, Kafka's broker takes any negative value for "no limit"
        row.min = std::numeric_limits<int64_t>::min();
        row.floor = -1;
      }
      rows.push_back(row);
    }
  }
  return rows;
}

const std::vector<Setting>& topicDefaults() {
  static const std::vector<Setting> rows = makeTopicDefaults();
  return rows;
}

}  // namespace

Table brokerTable() {
  static const Section sections[] = {
      {"This node", kNode},
      {"Addresses", kAddresses},
      {"Connections and requests", kRequests},
      {"The HTTP API and the console", httpApiRows()},
      {"Security of ports", portRows()},
      {"TLS", tlsRows()},
      {"SASL", saslRows()},
      {"Users, ACLs and quotas", accessRows()},
      {"Topics", kTopics},
      {"The log", kLog},
      {"Compaction", kCleaner},
      {"Replication", kReplication},
      {"Tiered storage", tierRows()},
      {"Consumer groups", kGroups},
      {"Share groups and streams groups", groupTypeBrokerRows()},
      {"Transactions", kTransactions},
      {"The cluster", kCluster},
      {"Links", kLinks},
      {"Plugins", kPlugins},
      {"Metrics", kMetrics},
      {"Kafka settings without effect", unusedBrokerRows()},
      {"Defaults of topic settings", topicDefaults()},
  };
  return sections;
}

bool isTopicDefault(const Setting& row) {
  const std::vector<Setting>& rows = topicDefaults();
  return std::less_equal<>()(rows.data(), &row) && std::less<>()(&row, rows.data() + rows.size());
}

void* ownerOf(const Setting& row, BrokerSettings& settings) {
  return isTopicDefault(row) ? static_cast<void*>(&settings.topicDefaults) : &settings;
}

}  // namespace mq::config
