mq-concepts(7)

# NAME

mq-concepts - how mq stores and replicates records, with a glossary

# DESCRIPTION

Producers append records to *topics*, and consumers read them. A topic has one or more *partitions*. A partition is an ordered log in which each record has a fixed *offset*. Reading does not remove a record; retention and compaction do.

Each *mq serve* process is a *node*. A node is a *broker*, a *controller*, or both, which is the default. Brokers store partitions and serve clients. Controllers keep the cluster's metadata in a Raft log and decide which broker leads each partition. A single node is a complete cluster.

# REPLICATION

A partition has *replicas* on different brokers. One replica is the *leader* and takes the writes. The others are *followers* and copy the leader's log. The leader and the followers that keep up with it are the *in-sync replicas* (ISR).

A record is *committed* once all in-sync replicas have it. Consumers see only committed records. With acks=all, the producer gets its acknowledgement at that point, and the write is refused while fewer than *min.insync.replicas* replicas are in sync.

	```
	log start      last stable      high            log end
	offset         offset           watermark       offset
	|--------------|----------------|---------------|
	 decided        from the oldest  not yet on all
	                open transaction in-sync replicas
	<-------------> read_committed
	<------------------------------> read_uncommitted
	```

When a leader fails, the controller elects a replica that has all committed records. If there is none, the partition stays offline until one returns, unless *unclean.leader.election.enable* is set or an operator forces an election. Both can lose records.

# DURABILITY

*durability=fsync*
	The default. A replica has a record only once it has synced it to disk. Acknowledged records survive a power loss of all nodes. Small writes of all partitions share one sync through the node's *journal*, so they reach the disk twice. While the disk is short of throughput, the busiest partitions leave the journal and sync their own files; see *mq-sizing*(7).

	A busy partition writes its segment files in large pieces, up to a second after the journal. If the node dies in between, its next start completes them from the journal. *log.tail.bytes* limits the memory for this.

*durability=page-cache*
	As in Kafka, a replica has a record once it has written it to the page cache. This is faster. Acknowledged records survive a crash of the process, but not a power loss of all replicas.

Set *durability* for a topic or for the brokers. The controller and all leaders enforce the same *durability*, *min.insync.replicas* and *unclean.leader.election.enable*. A topic's own setting wins. Where the nodes' files disagree, the safest value wins, and *mq doctor* names the nodes. This needs *cluster.version* 1.

# GUARANTEES

- mq deletes data only for a committed reason, such as retention or a deleted topic. Without such a reason, it moves a partition directory to _quarantine/_, and health reports it. A tail that recovery truncates is kept beside the log.
- A batch that is known to be damaged is not served, and is repaired from another replica. The batches around it are still served.
- Damage is found by a background scan, or when a consumer fetches the same batch repeatedly. Until then only the consumer's own checksum test detects it (librdkafka: check.crcs=true).
- Memory, file descriptors and waiting times have limits that clients cannot exceed.

# GLOSSARY

adopt
	To take over the tiered objects of a lost cluster, with the right to delete them.

batch
	Records that are sent, compressed, checksummed and stored together.

claim
	To declare this cluster the only owner of its tiered objects.

committed offset
	Where a consumer group continues to read a partition.

compaction
	The removal of records for whose key a newer record exists (cleanup.policy=compact).

consumer group
	Consumers that divide the partitions of their topics among them. A *rebalance* changes the division.

coordinator
	The broker that manages a given group or transactional id.

drained
	A broker that an operator has told to give up leadership. It keeps its replicas. Kafka has no such state.

eligible leader replica (ELR)
	A replica that left the ISR but still has all committed records, so it may be elected.

feature level
	A cluster-wide number that turns on behavior that all nodes must support.

fenced
	A broker whose heartbeats have stopped, and which may not lead. Also a producer that a newer one with the same transactional id has replaced.

high watermark
	The offset after the last committed record.

journal
	Files in a data directory that hold a synced copy of recent records until their segments are synced.

lag
	How far a group's committed offset is behind the end of the partition.

last stable offset
	The start of the oldest open transaction, or else the high watermark. Consumers with isolation.level=read\_committed read up to it.

leader epoch
	A number that grows with each new leader of a partition. Replicas use it to find where their logs diverge.

log start offset
	The offset of the oldest record that can be read.

manifest
	The object that lists a partition's objects in tiered storage.

preferred leader
	The first replica in a partition's replica list. Leader balancing moves leadership back to it.

quorum
	The controllers that vote on the metadata log (*voters*). Metadata changes need a majority of them. Other nodes read that log as *observers*.

reassignment
	A move of a partition's replicas to other brokers.

recall
	To copy a topic's tiered records back to the brokers.

recovery point
	The offset below which a log is known to be synced. After a crash, recovery checks the log from there.

segment
	One file of a partition's log. Retention deletes whole segments.

set aside
	Moved to _quarantine/_ in the data directory, instead of being deleted.

shard
	One thread of a node, with its own partitions and connections. Shards take the place of Kafka's network and I/O threads.

share group
	Consumers that read the same partitions and acknowledge each record; see *mq-queues*(7).

stalled
	A node that runs, but whose disk, shard or metadata makes no progress.

streams group
	The members of a Kafka Streams application, to which the coordinator assigns tasks; see *mq-kafka*(7).

tombstone
	A record with a null value. In a compacted topic it deletes its key.

unverified
	A replica that may lack acknowledged records, because its node crashed or was restored.

# SEE ALSO

*mq-cluster*(7), *mq-delivery*(7), *mq-kafka*(7), *mq-recovery*(7), *mq.toml*(5)
