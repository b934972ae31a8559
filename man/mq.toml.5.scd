mq.toml(5)

# NAME

mq.toml - configuration of mq serve

# DESCRIPTION

*mq serve --config FILE* reads settings from a TOML file. Names and units are Kafka's where Kafka has the option, written as dotted keys (*log.retention.ms = 3600000*), as tables or in quotes. An unknown key or a value that is not allowed stops the start.

Later ones win: default, file, environment (*MQ\_CFG\_NUM\_PARTITIONS=3*), command line (*--set num.partitions=3*), then what was set while the broker ran, for the whole cluster and for one broker. Of two spellings in one layer the finer unit wins. *mq config explain* shows each value and its source.

Settings marked live can be changed while the broker runs.

# THIS NODE

*roles*
	What this process is: broker serves clients, controller keeps the cluster's metadata. A node that is
	only a controller has no listeners and holds no partitions.

	Allowed: a list of broker, controller. Default: broker,controller.

*node.id*
	Number of this node, different for each node of a cluster. A data directory belongs to one node for
	good.

	Allowed: a whole number, at least 0. Default: 1.

*broker.rack*
	Name of the rack or zone: replicas are spread over racks, and consumers read from a replica in
	theirs.

	Allowed: text, at most 255 bytes. Default: empty.

*data.dir*
	Directory of the logs and metadata. Locked while in use.

	Allowed: text that is not empty. Default: ./mq-data.

*shards*
	Threads that serve connections and partitions. 0: one per processor.

	Allowed: a whole number from 0 to 256. Default: 0.

*shutdown.timeout.ms*
	After SIGTERM, flushing and answering may take this long; then the process ends as it is. A second
	SIGTERM ends it at once.

	Allowed: a whole number, at least 0. Default: 30000.

*logging.level*
	Least severe lines that are written to standard error.

	Allowed: one of debug, info, warning, error. Default: info.

*logging.format*
	Form of those lines. auto: text on a terminal, fields in systemd's journal, JSON otherwise.

	Allowed: one of auto, text, json. Default: auto.

# ADDRESSES

*listeners*
	Addresses for clients, as \[NAME=]HOST:PORT; an IPv6 host in brackets. Port 0 takes any free one.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: 127.0.0.1:9092.

*advertised.listeners*
	Addresses that clients are told to connect to, paired with listeners by NAME. Without one, clients
	are told the address that they reached. A wildcard address is refused.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: empty.

*peer.listen*
	Address for the other nodes of the cluster.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: 127.0.0.1:9093.

*http.listen*
	Address of /livez, /readyz and /metrics. Empty: none. There is no authentication: keep it on an
	inside address.

	Allowed: a list of \[NAME=]HOST:PORT, an IPv6 host in brackets. Default: empty.

*controllers*
	Nodes with the controller role, as ID@HOST:PORT of their peer.listen. Empty: this node alone.

	Allowed: a list of ID@HOST:PORT, an IPv6 host in brackets. Default: empty.

# CONNECTIONS AND REQUESTS

*socket.request.max.bytes*
	The largest request that is read; a longer one closes its connection.

	Allowed: a whole number, at least 1024. Default: 104857600.

*queued.max.request.bytes*
	Memory that requests and responses of all connections may hold at a time. When it is spent,
	connections with data are not read until some is free; a reserve keeps small requests going.

	Allowed: a whole number, at least 1048576. Default: 268435456.

*request.read.timeout.ms*
	A request whose first byte has arrived must be complete after this time, or its connection is
	closed.

	Allowed: a whole number, at least 100. Default: 30000.

*max.connections*
	Client connections that may be open at a time.

	Allowed: a whole number, at least 0. Default: 2147483647.

*max.connections.per.ip*
	Of these, from one address.

	Allowed: a whole number, at least 0. Default: 2147483647.

*connections.max.idle.ms*
	A connection without requests for this long is closed. -1: never.

	Allowed: a whole number, at least -1. Default: 600000.

*fetch.max.bytes*
	The most bytes of records in one fetch response, whatever the consumer asks for; a first batch
	beyond it is sent all the same.

	Allowed: a whole number, at least 1024. Default: 57671680.

*max.incremental.fetch.session.cache.slots*
	Incremental fetch sessions kept. Consumers beyond it name all their partitions in each request.

	Allowed: a whole number, at least 0. Default: 1000.

*max.request.partition.size.limit*
	The most partitions in one answer that describes topics; clients page through more.

	Allowed: a whole number, at least 1. Default: 2000.

# TOPICS

*auto.create.topics.enable*
	Whether a topic is created when a client first names it.

	Allowed: true or false. Default: false.

*delete.topic.enable*
	Whether topics can be deleted.

	Allowed: true or false. Default: true.

*num.partitions*
	Partitions of a new topic that does not say.

	Allowed: a whole number, at least 1. Default: 1.

*default.replication.factor*
	Replicas of a new topic that does not say.

	Allowed: a whole number from 1 to 32767. Default: 1.

*max.partitions*
	Replicas that this broker may hold. Creating more is refused, so that a mistake does not cost the
	memory of all.

	Allowed: a whole number, at least 1. Default: 100000.

# THE LOG

*log.retention.check.interval.ms*
	How often retention looks for segments to delete.

	Allowed: a whole number, at least 1. Default: 300000.

*log.flush.offset.checkpoint.interval.ms*
	How often the synced end of each log is noted. After a crash, recovery reads what lies beyond.

	Allowed: a whole number, at least 0. Default: 5000.

*num.recovery.threads.per.data.dir*
	Threads that check logs after a crash, and scrub and delete them later.

	Allowed: a whole number from 1 to 64. Default: 2.

*log.sync.threads*
	Syncs that run at a time.

	Allowed: a whole number from 1 to 64. Default: 4.

*log.open.files.max*
	Data files that are kept open. Others are opened when used.

	Allowed: a whole number, at least 16. Default: 400.

*disk.free.min.bytes*
	When less is free, writes are refused; reading and deleting go on. The smaller of this and
	disk.free.min.percent counts.

	Allowed: a whole number, at least 0. Default: 1073741824. Live.

*disk.free.min.percent*
	The same as a part of the file system.

	Allowed: a whole number from 0 to 99. Default: 5. Live.

*disk.reserve.bytes*
	Space held by a file that is given up so that a broker can start on a full disk.

	Allowed: a whole number, at least 0. Default: 16777216.

*retention.disk.trim*
	Whether the oldest segments are deleted before their time when writes would be refused for lack of
	space. Each is logged and counted.

	Allowed: true or false. Default: false. Live.

*log.scrub.bytes.per.second*
	How fast sealed segments are read again and checked for bit rot. 0: not at all.

	Allowed: a whole number, at least 0. Default: 8388608. Live.

*io.uring.enable*
	This version makes no use of io\_uring, whatever this says: Debian 12's libuv has none, and disks are
	written by plain calls. Kept, like UV\_USE\_IO\_URING=0 in the environment, so that scripts that turn
	it off work with every version.

	Allowed: true or false. Default: true.

*producer.id.expiration.ms*
	The state of an idempotent producer is forgotten this long after its last record in a partition.

	Allowed: a whole number, at least 1. Default: 86400000.

*producer.id.expiration.check.interval.ms*
	How often such states are looked for.

	Allowed: a whole number, at least 1. Default: 600000.

*metadata.log.max.record.bytes.between.snapshots*
	A snapshot of the cluster's metadata after so many bytes of changes.

	Allowed: a whole number, at least 1. Default: 20971520.

# COMPACTION

*log.cleaner.enable*
	Whether topics with cleanup.policy=compact are compacted. Without it such topics only grow.

	Allowed: true or false. Default: true.

*log.cleaner.threads*
	Partitions that are compacted at the same time, at most one per shard. 0: none.

	Allowed: a whole number from 0 to 64. Default: 1. Live.

*log.cleaner.dedupe.buffer.size*
	Memory for the keys of what is being compacted, shared by log.cleaner.threads; a key takes 24 bytes.
	More keys are compacted in several passes.

	Allowed: a whole number, at least 1048576. Default: 134217728. Live.

*log.cleaner.io.buffer.load.factor*
	How full that memory may get.

	Allowed: a number from 0 to 1. Default: 0.9. Live.

*log.cleaner.io.buffer.size*
	Memory for reading and writing, shared by log.cleaner.threads. Each has at least 128 KiB, and more
	for a larger batch.

	Allowed: a whole number, at least 0. Default: 524288. Live.

*log.cleaner.io.max.bytes.per.second*
	Bytes that compaction reads and writes in a second.

	Allowed: a number, at least 0. Default: 1.7976931348623157E308. Live.

*log.cleaner.backoff.ms*
	Pause when there is nothing to compact.

	Allowed: a whole number, at least 0. Default: 15000. Live.

# REPLICATION

*replica.lag.time.max.ms*
	A follower that has not held all of its leader's records for this long is no longer in sync: then
	acks=all does not wait for it.

	Allowed: a whole number, at least 100. Default: 10000.

*replica.fetch.wait.max.ms*
	The longest that a leader keeps a follower's request while there is nothing new.

	Allowed: a whole number from 1 to 30000. Default: 500.

*replica.fetch.response.max.bytes*
	The most bytes of records in one answer to a follower; a first batch beyond it is sent all the same.

	Allowed: a whole number from 1024 to 67108864. Default: 10485760.

*replica.fetch.backoff.ms*
	Pause of a follower when its leader cannot be reached, or refuses a partition.

	Allowed: a whole number, at least 1. Default: 1000.

*leader.replication.throttled.rate*
	Bytes per second that this broker sends to replicas that are not in sync and that a reassignment
	adds, or of which leader.replication.throttled.replicas names the leader.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Live.

*follower.replication.throttled.rate*
	Bytes per second that this broker fetches for replicas that are not in sync and that a reassignment
	adds, or that follower.replication.throttled.replicas names.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Live.

*replica.catchup.disk.percent*
	Share of the disk's time for replicas that catch up here, while producers wait for other replicas of
	this broker. Without producers they get all of it, and so does one that would else fall further
	behind.

	Allowed: a whole number from 1 to 100. Default: 50. Live.

# CONSUMER GROUPS

*offsets.topic.num.partitions*
	Partitions of \_\_consumer\_offsets, over which groups are spread, when it is made: at the first use of
	a group.

	Allowed: a whole number from 1 to 10000. Default: 50.

*offsets.topic.replication.factor*
	Replicas of it; fewer if there are fewer brokers at that time.

	Allowed: a whole number from 1 to 32767. Default: 3.

*offsets.topic.segment.bytes*
	Its segment.bytes: small segments are compacted, and so read at a start, in less time.

	Allowed: a whole number, at least 1048576. Default: 104857600.

*offsets.retention.minutes*
	What a group has committed is forgotten so long after its last member has left; what a consumer
	without a group has committed, so long after it did.

	Allowed: a whole number, at least 1. Default: 10080.

*offsets.retention.check.interval.ms*
	How often such offsets are looked for.

	Allowed: a whole number, at least 1. Default: 600000.

*offset.metadata.max.bytes*
	Text that a consumer may put beside an offset.

	Allowed: a whole number, at least 0. Default: 4096.

*offsets.commit.timeout.ms*
	How long a change of a group may take to be committed before its client is told to try again.

	Allowed: a whole number, at least 1. Default: 5000.

*group.min.session.timeout.ms*
	The shortest session.timeout.ms that a member may ask for.

	Allowed: a whole number, at least 1. Default: 6000.

*group.max.session.timeout.ms*
	The longest.

	Allowed: a whole number, at least 1. Default: 1800000.

*group.initial.rebalance.delay.ms*
	How long the first members of a group wait for more of them, so that one rebalance does for all.

	Allowed: a whole number, at least 0. Default: 3000.

*group.consumer.session.timeout.ms*
	In the consumer protocol, how long a member may be silent before it is out. A group can have a value
	of its own (consumer.session.timeout.ms).

	Allowed: a whole number, at least 1. Default: 45000.

*group.consumer.min.session.timeout.ms*
	The shortest that can be set, for all groups or for one.

	Allowed: a whole number, at least 1. Default: 45000.

*group.consumer.max.session.timeout.ms*
	The longest.

	Allowed: a whole number, at least 1. Default: 60000.

*group.consumer.heartbeat.interval.ms*
	In the consumer protocol, how often members are told to send heartbeats. A group can have a value of
	its own (consumer.heartbeat.interval.ms).

	Allowed: a whole number, at least 1. Default: 5000.

*group.consumer.min.heartbeat.interval.ms*
	The shortest that can be set, for all groups or for one.

	Allowed: a whole number, at least 1. Default: 5000.

*group.consumer.max.heartbeat.interval.ms*
	The longest.

	Allowed: a whole number, at least 1. Default: 15000.

*group.consumer.migration.policy*
	Whether a group may change its protocol while it has members: to the consumer protocol when the
	first member of it comes, back to the classic one when the last of it goes. Without members it
	always may.

	Allowed: one of disabled, upgrade, downgrade, bidirectional. Default: bidirectional.

*group.consumer.max.size*
	Members that a group in the consumer protocol may have.

	Allowed: a whole number, at least 1. Default: 2147483647.

*group.max.size*
	Members that a group may have.

	Allowed: a whole number, at least 1. Default: 2147483647.

# TRANSACTIONS

*transaction.state.log.num.partitions*
	Partitions of \_\_transaction\_state, over which transactional ids are spread, when it is made: at the
	first use of one.

	Allowed: a whole number from 1 to 10000. Default: 50.

*transaction.state.log.replication.factor*
	Replicas of it; fewer if there are fewer brokers at that time.

	Allowed: a whole number from 1 to 32767. Default: 3.

*transaction.state.log.segment.bytes*
	Its segment.bytes: small segments are compacted, and so read at a start, in less time.

	Allowed: a whole number, at least 1048576. Default: 104857600.

*transaction.max.timeout.ms*
	The longest transaction.timeout.ms that a producer may ask for: after that time its open transaction
	is aborted.

	Allowed: a whole number, at least 1. Default: 900000.

*transaction.abort.timed.out.transaction.cleanup.interval.ms*
	How often such transactions are looked for.

	Allowed: a whole number, at least 1. Default: 10000.

*transactional.id.expiration.ms*
	A transactional id is forgotten so long after its last transaction has ended.

	Allowed: a whole number, at least 1. Default: 604800000.

*transaction.remove.expired.transaction.cleanup.interval.ms*
	How often such ids are looked for.

	Allowed: a whole number, at least 1. Default: 3600000.

# THE CLUSTER

*controller.quorum.election.timeout.ms*
	A controller that hears nothing from the leading one for this long, and up to twice as long by
	chance, wants to be elected itself. The same at all nodes.

	Allowed: a whole number from 50 to 60000. Default: 400.

*broker.session.timeout.ms*
	A broker of which the controller hears nothing for this long is fenced: what it led is led by
	others. One whose process has ended is fenced at once.

	Allowed: a whole number from 200 to 3600000. Default: 5000.

*broker.heartbeat.interval.ms*
	How often a broker tells the controller that it is there.

	Allowed: a whole number from 20 to 3600000. Default: 500.

*broker.drained*
	Whether this broker leads no partition that another in-sync replica can lead, as before its machine
	is taken away. Set while the cluster runs, for one broker (mq broker drain).

	Allowed: true or false. Default: false. Live.

*auto.leader.rebalance.enable*
	Whether leadership goes back to the preferred replica, the first of a partition's list, when it is
	in sync again.

	Allowed: true or false. Default: true.

*leader.imbalance.check.interval.seconds*
	How often that is looked at.

	Allowed: a whole number, at least 1. Default: 300.

*leader.hot.bytes.per.second*
	A broker is hot when clients write and read more than this at the partitions it leads, and half as
	much again as at the average broker. Balancing then moves its busiest leaderships to other replicas.

	Allowed: a whole number, at least 1. Default: 10485760. Live.

# METRICS

*metrics.series.max*
	The most labelled sets on one page of /metrics; what is left out is counted there.

	Allowed: a whole number, at least 100. Default: 50000.

# DEFAULTS OF TOPIC SETTINGS

*durability*
	When an append counts as done. With fsync, acks=1 is answered after the leader has synced the data
	to disk and acks=all when every in-sync replica has; appends that come together share one sync. With
	page-cache, as in Kafka, it is answered once the operating system has the data: a power cut or a
	crash of the machine can then lose acknowledged records on that machine.

	Allowed: one of fsync, page-cache. Default: fsync. Live.

*log.flush.interval.messages*
	A sync after at most so many records; 1 syncs each append before it is acknowledged. Can only
	strengthen durability.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Live.

*log.flush.interval.ms*
	A sync at most so long after an append. Can only strengthen durability.

	Also: log.flush.scheduler.interval.ms. Allowed: a whole number, at least 0. Default:
	9223372036854775807. Live.

*compression.type*
	How batches are stored. auto compresses with lz4 what arrives uncompressed, is big enough and gets
	smaller by an eighth, and leaves compressed batches as they are; clients that are not known to read
	lz4 get them uncompressed. producer stores what the producer sent. uncompressed, gzip, snappy, lz4
	and zstd convert every batch.

	Allowed: one of auto, producer, uncompressed, gzip, snappy, lz4, zstd. Default: auto. Live.

*compression.gzip.level*
	Level for compression.type=gzip: 1 to 9, or -1 for zlib's default.

	Allowed: a whole number from -1 to 9. Default: -1. Live.

*compression.lz4.level*
	Level for compression.type=lz4. auto always uses the fast one.

	Allowed: a whole number from 1 to 17. Default: 9. Live.

*compression.zstd.level*
	Level for compression.type=zstd.

	Allowed: a whole number from -131072 to 22. Default: 3. Live.

*message.max.bytes*
	The largest record batch that is accepted, as the producer sent it.

	Allowed: a whole number, at least 0. Default: 1048588. Live.

*log.message.timestamp.type*
	Whether a record keeps the time its producer gave it (CreateTime) or gets the time of its append
	(LogAppendTime).

	Allowed: one of CreateTime, LogAppendTime. Default: CreateTime. Live.

*log.message.timestamp.before.max.ms*
	With CreateTime: records older than the broker's clock by more are refused.

	Allowed: a whole number, at least 0. Default: 9223372036854775807. Live.

*log.message.timestamp.after.max.ms*
	With CreateTime: records ahead of the broker's clock by more are refused.

	Allowed: a whole number, at least 0. Default: 3600000. Live.

*min.insync.replicas*
	With acks=all, an append is refused while fewer replicas than this are in sync; never more than the
	partition has. 0: two of three or more replicas, else one.

	Allowed: a whole number, at least 0. Default: 0. Live.

*unclean.leader.election.enable*
	Whether a replica that may lack acknowledged records can become leader when no other is left. Loses
	records.

	Allowed: true or false. Default: false. Live.

*log.segment.bytes*
	The active segment is sealed and a new one started when it would grow past this many bytes.

	Allowed: a whole number, at least 1048576. Default: 1073741824. Live.

*log.roll.ms*
	The active segment is sealed when its first record is older than this, however small it is, so that
	retention can remove it.

	Also: log.roll.hours. Allowed: a whole number, at least 1. Default: 604800000. Live.

*log.roll.jitter.ms*
	segment.ms is shortened by a random time up to this, so that not all partitions roll at once.

	Also: log.roll.jitter.hours. Allowed: a whole number, at least 0. Default: 0. Live.

*log.index.size.max.bytes*
	A segment is sealed when its offset or time index has this size.

	Allowed: a whole number, at least 4. Default: 10485760. Live.

*log.index.interval.bytes*
	An index entry about every so many bytes of log.

	Allowed: a whole number, at least 0. Default: 4096. Live.

*log.preallocate*
	Whether space for a whole segment is reserved when it is started.

	Allowed: true or false. Default: false. Live.

*log.segment.delete.delay.ms*
	How long the files of a deleted segment stay before they are removed.

	Allowed: a whole number, at least 0. Default: 60000. Live.

*log.cleanup.policy*
	How old records go: delete removes whole segments by retention.ms and retention.bytes, compact keeps
	the last record of each key; both can be given. Empty: nothing is ever removed.

	Allowed: a list of compact, delete; empty: nothing is ever removed. Default: delete. Live.

*log.retention.ms*
	A sealed segment is deleted when its newest record is older than this. -1: never.

	Also: log.retention.minutes, log.retention.hours. Allowed: a whole number, at least -1. Default:
	604800000. Live.

*log.retention.bytes*
	The oldest sealed segments of a partition are deleted while it would still have this many bytes
	without them. Counts per partition. -1: no limit.

	Allowed: a whole number, at least -1. Default: -1. Live.

*log.cleaner.min.cleanable.ratio*
	Compaction begins when this part of the log has not been compacted yet.

	Allowed: a number from 0 to 1. Default: 0.5. Live.

*log.cleaner.min.compaction.lag.ms*
	A record is not compacted away for at least this long.

	Allowed: a whole number, at least 0. Default: 0. Live.

*log.cleaner.max.compaction.lag.ms*
	A record becomes subject to compaction after at most this long.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Live.

*log.cleaner.delete.retention.ms*
	How long compaction keeps the tombstone of a deleted key, so that readers can see it.

	Allowed: a whole number, at least 0. Default: 86400000. Live.

*log.local.retention.ms*
	With remote storage: the local part of retention.ms. -2: all of it; -1: no limit.

	Allowed: a whole number, at least -2. Default: -2. Live.

*log.local.retention.bytes*
	With remote storage: the local part of retention.bytes. -2: all of it; -1: no limit.

	Allowed: a whole number, at least -2. Default: -2. Live.

# TOPIC SETTINGS

Set per topic (*mq topic create -c*, *mq topic alter -c*); they always take effect at once.

*durability*
	When an append counts as done. With fsync, acks=1 is answered after the leader has synced the data
	to disk and acks=all when every in-sync replica has; appends that come together share one sync. With
	page-cache, as in Kafka, it is answered once the operating system has the data: a power cut or a
	crash of the machine can then lose acknowledged records on that machine.

	Allowed: one of fsync, page-cache. Default: fsync. Default for all: durability.

*flush.messages*
	A sync after at most so many records; 1 syncs each append before it is acknowledged. Can only
	strengthen durability.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Default for all:
	log.flush.interval.messages.

*flush.ms*
	A sync at most so long after an append. Can only strengthen durability.

	Allowed: a whole number, at least 0. Default: 9223372036854775807. Default for all:
	log.flush.interval.ms.

*compression.type*
	How batches are stored. auto compresses with lz4 what arrives uncompressed, is big enough and gets
	smaller by an eighth, and leaves compressed batches as they are; clients that are not known to read
	lz4 get them uncompressed. producer stores what the producer sent. uncompressed, gzip, snappy, lz4
	and zstd convert every batch.

	Allowed: one of auto, producer, uncompressed, gzip, snappy, lz4, zstd. Default: auto. Default for
	all: compression.type.

*compression.gzip.level*
	Level for compression.type=gzip: 1 to 9, or -1 for zlib's default.

	Allowed: a whole number from -1 to 9. Default: -1. Default for all: compression.gzip.level.

*compression.lz4.level*
	Level for compression.type=lz4. auto always uses the fast one.

	Allowed: a whole number from 1 to 17. Default: 9. Default for all: compression.lz4.level.

*compression.zstd.level*
	Level for compression.type=zstd.

	Allowed: a whole number from -131072 to 22. Default: 3. Default for all: compression.zstd.level.

*max.message.bytes*
	The largest record batch that is accepted, as the producer sent it.

	Allowed: a whole number, at least 0. Default: 1048588. Default for all: message.max.bytes.

*message.timestamp.type*
	Whether a record keeps the time its producer gave it (CreateTime) or gets the time of its append
	(LogAppendTime).

	Allowed: one of CreateTime, LogAppendTime. Default: CreateTime. Default for all:
	log.message.timestamp.type.

*message.timestamp.before.max.ms*
	With CreateTime: records older than the broker's clock by more are refused.

	Allowed: a whole number, at least 0. Default: 9223372036854775807. Default for all:
	log.message.timestamp.before.max.ms.

*message.timestamp.after.max.ms*
	With CreateTime: records ahead of the broker's clock by more are refused.

	Allowed: a whole number, at least 0. Default: 3600000. Default for all:
	log.message.timestamp.after.max.ms.

*min.insync.replicas*
	With acks=all, an append is refused while fewer replicas than this are in sync; never more than the
	partition has. 0: two of three or more replicas, else one.

	Allowed: a whole number, at least 0. Default: 0. Default for all: min.insync.replicas.

*unclean.leader.election.enable*
	Whether a replica that may lack acknowledged records can become leader when no other is left. Loses
	records.

	Allowed: true or false. Default: false. Default for all: unclean.leader.election.enable.

*leader.replication.throttled.replicas*
	Replicas whose outgoing replication is throttled: a list of PARTITION:BROKER, or \* for all.

	Allowed: a list of PARTITION:BROKER, or \*. Default: empty.

*follower.replication.throttled.replicas*
	Replicas whose incoming replication is throttled: a list of PARTITION:BROKER, or \* for all.

	Allowed: a list of PARTITION:BROKER, or \*. Default: empty.

*segment.bytes*
	The active segment is sealed and a new one started when it would grow past this many bytes.

	Allowed: a whole number, at least 1048576. Default: 1073741824. Default for all: log.segment.bytes.

*segment.ms*
	The active segment is sealed when its first record is older than this, however small it is, so that
	retention can remove it.

	Allowed: a whole number, at least 1. Default: 604800000. Default for all: log.roll.ms.

*segment.jitter.ms*
	segment.ms is shortened by a random time up to this, so that not all partitions roll at once.

	Allowed: a whole number, at least 0. Default: 0. Default for all: log.roll.jitter.ms.

*segment.index.bytes*
	A segment is sealed when its offset or time index has this size.

	Allowed: a whole number, at least 4. Default: 10485760. Default for all: log.index.size.max.bytes.

*index.interval.bytes*
	An index entry about every so many bytes of log.

	Allowed: a whole number, at least 0. Default: 4096. Default for all: log.index.interval.bytes.

*preallocate*
	Whether space for a whole segment is reserved when it is started.

	Allowed: true or false. Default: false. Default for all: log.preallocate.

*file.delete.delay.ms*
	How long the files of a deleted segment stay before they are removed.

	Allowed: a whole number, at least 0. Default: 60000. Default for all: log.segment.delete.delay.ms.

*cleanup.policy*
	How old records go: delete removes whole segments by retention.ms and retention.bytes, compact keeps
	the last record of each key; both can be given. Empty: nothing is ever removed.

	Allowed: a list of compact, delete; empty: nothing is ever removed. Default: delete. Default for
	all: log.cleanup.policy.

*retention.ms*
	A sealed segment is deleted when its newest record is older than this. -1: never.

	Allowed: a whole number, at least -1. Default: 604800000. Default for all: log.retention.ms.

*retention.bytes*
	The oldest sealed segments of a partition are deleted while it would still have this many bytes
	without them. Counts per partition. -1: no limit.

	Allowed: a whole number, at least -1. Default: -1. Default for all: log.retention.bytes.

*min.cleanable.dirty.ratio*
	Compaction begins when this part of the log has not been compacted yet.

	Allowed: a number from 0 to 1. Default: 0.5. Default for all: log.cleaner.min.cleanable.ratio.

*min.compaction.lag.ms*
	A record is not compacted away for at least this long.

	Allowed: a whole number, at least 0. Default: 0. Default for all: log.cleaner.min.compaction.lag.ms.

*max.compaction.lag.ms*
	A record becomes subject to compaction after at most this long.

	Allowed: a whole number, at least 1. Default: 9223372036854775807. Default for all:
	log.cleaner.max.compaction.lag.ms.

*delete.retention.ms*
	How long compaction keeps the tombstone of a deleted key, so that readers can see it.

	Allowed: a whole number, at least 0. Default: 86400000. Default for all:
	log.cleaner.delete.retention.ms.

*remote.storage.enable*
	Whether sealed segments are copied to the segment store. Refused while the broker has none.

	Allowed: true or false. Default: false.

*local.retention.ms*
	With remote storage: the local part of retention.ms. -2: all of it; -1: no limit.

	Allowed: a whole number, at least -2. Default: -2. Default for all: log.local.retention.ms.

*local.retention.bytes*
	With remote storage: the local part of retention.bytes. -2: all of it; -1: no limit.

	Allowed: a whole number, at least -2. Default: -2. Default for all: log.local.retention.bytes.

*remote.log.copy.disable*
	With remote storage: copies nothing more and only reads.

	Allowed: true or false. Default: false.

*remote.log.delete.on.disable*
	Whether turning remote.storage.enable off deletes what was copied.

	Allowed: true or false. Default: false.

*remote.copy.lag.ms*
	With remote storage: a sealed segment is copied once it is this old. -1: at the end of its local
	retention.

	Allowed: a whole number, at least -1. Default: 0.

*remote.copy.lag.bytes*
	With remote storage: a sealed segment is copied once this many bytes follow it. -1: as many as are
	kept locally.

	Allowed: a whole number, at least -1. Default: 0.

# GROUP SETTINGS

Set per group in the consumer protocol (AlterConfigs of resource type GROUP); they always take effect at once.

*consumer.heartbeat.interval.ms*
	How often members are told to send heartbeats. Between group.consumer.min.heartbeat.interval.ms and
	group.consumer.max.heartbeat.interval.ms.

	Allowed: a whole number, at least 1. Default: 5000. Default for all:
	group.consumer.heartbeat.interval.ms.

*consumer.session.timeout.ms*
	How long a member may be silent before it is out. Between group.consumer.min.session.timeout.ms and
	group.consumer.max.session.timeout.ms.

	Allowed: a whole number, at least 1. Default: 45000. Default for all:
	group.consumer.session.timeout.ms.

# SEE ALSO

*mq*(1)
