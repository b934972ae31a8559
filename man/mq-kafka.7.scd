mq-kafka(7)

# NAME

mq-kafka - differences from Apache Kafka, and moving data between the two

# DESCRIPTION

Kafka's clients, tools and schema registries work with mq unchanged. mq has idempotent producers, transactions, compaction, consumer groups with the classic and the KIP-848 protocol, share groups (*mq-queues*(7)) and streams groups. *mq cluster api-versions* lists the requests that it serves.

mq nodes and Kafka brokers cannot be in one cluster, and mq does not start on a Kafka data directory. The segment files have the same format, so *mq log* reads Kafka's files and Kafka's DumpLogSegments reads mq's.

# WHAT MQ LACKS

- Kerberos (GSSAPI), delegation tokens, and JKS keystores. See *mq-security*(7).
- Kafka's Java plugins for tiered storage, and the objects that they have written. See *mq-tiering*(7).
- JMX. Metrics are served at /metrics, including those that clients push. See *mq-telemetry*(7).

# DIFFERENT DEFAULTS

*durability*
	mq syncs records to disk before it acknowledges them. *durability=page-cache* gives Kafka's behavior.

*compression.type*
	With *auto*, mq stores an uncompressed batch as lz4 if that makes it an eighth smaller. *producer* gives Kafka's behavior. Clients that are known to decode lz4 get these batches as they are, and all others get them decompressed. Fetch limits count the bytes that the client receives.

	A Java client needs the lz4-java jar, which kafka-clients depends on. An application that excludes this jar fails with NoClassDefFoundError. Name its client id in *fetch.plain.clients*, or give \* for all clients. That takes effect at once, also for stored records.

*segment.ms*
	A segment's age counts from its first append. After a restart, and on a new replica, it counts from the timestamp of its first batch. Kafka always compares record timestamps.

*retention.ms*
	A timestamp in the future does not hold retention back.

*producer.id.expiration.ms*
	A new replica counts a producer's age from its copy, and a replica that has crashed from the segment's last write. An earlier time could let a retry pass for a new batch.

*auto.create.topics.enable*
	It is off.

*default.replication.factor*
	Unless it is set, a topic gets three replicas, or one for each registered broker if there are fewer.

*min.insync.replicas*
	Unless it is set, a partition with three replicas needs two in sync.

*broker.session.timeout.ms*, *replica.lag.time.max.ms*
	They are 5 and 10 seconds, so mq reacts sooner to a failed broker.

A data directory needs no formatting step.

# KAFKA STREAMS

An application works with group.protocol=classic and with group.protocol=streams (KIP-1071). To switch, stop all its instances; the group keeps its offsets. *mq group* shows a streams group like a consumer group, with the source partitions of each member's active tasks.

A streams group is NotReady and assigns nothing while a topic is missing or has the wrong number of partitions. *mq explain group* shows the reason, and the application logs it. The broker creates the internal topics as the member, which needs Create on them, Describe on all topics of the topology, and Read on the group.

As in Kafka 4.4, a streams group cannot read a source pattern or change its topology. To change the topology, start the application once with group.protocol=classic. mq assigns no warm-up tasks, places standby tasks without regard to racks or client tags, and stores no topology descriptions. A topology may have 4 MiB, name 20,000 topics and read 100,000 partitions.

# SETTINGS AND TOOLS

Settings have Kafka's names. *mq serve --config* also reads a Kafka _server.properties_, and *mq config lint* checks one. mq lists the keys that have no effect. It refuses to start if the file asks for a security feature that mq lacks. Keys that the file does not set get mq's defaults, not Kafka's.

Kafka's scripts correspond to these commands:

- kafka-topics: *mq topic*
- kafka-console-producer, kafka-console-consumer: *mq produce*, *mq consume*
- kafka-consumer-groups, kafka-share-groups, kafka-streams-groups: *mq group*
- kafka-configs, kafka-client-metrics: *mq config*
- kafka-acls: *mq acl*
- kafka-reassign-partitions: *mq reassign*
- kafka-leader-election: *mq leader*
- kafka-metadata-quorum, kafka-features: *mq cluster*
- kafka-transactions: *mq txn*
- kafka-dump-log: *mq log*
- kafka-delete-records: *mq topic trim*, which takes flags in place of the JSON file

*mq group import* reads the CSV of kafka-consumer-groups --reset-offsets --export, but not the table of --describe. No command reads topic definitions or ACLs in YAML.

# MOVING BETWEEN KAFKA AND MQ

*mq link* moves a running Kafka cluster to mq with its offsets, and back; see *mq-migration*(7).

MirrorMaker 2 works in both directions too, but it changes the offsets. Use it to copy topics to Kafka that began on mq. Kafka refuses the settings *durability*, *retention.policy* and *remote.log.recall*, and the value *compression.type=auto*, so exclude them. The list replaces MirrorMaker's default exclusions, so it also names the settings that should stay specific to each cluster:

```
config.properties.exclude = durability, retention.policy, remote.log.recall, compression.type, .*throttled.replicas, message.timestamp.difference.max.ms, message.timestamp.type, unclean.leader.election.enable, min.insync.replicas
```

# SEE ALSO

*mq-concepts*(7), *mq-cluster*(7), *mq-delivery*(7), *mq-migration*(7), *mq.toml*(5)
