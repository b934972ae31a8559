mq-explain(7)

# NAME

mq-explain - find the cause of lag, denials, slow writes and full disks

# DESCRIPTION

*mq explain* sweeps the cluster and lists up to 100 problems and warnings, the most urgent first. Then follow the command under *next*. Here a client leaks connections:

```
$ mq explain
cluster: 1 finding needs attention

PROBLEM  Broker 1 runs out of connections in about 41.7 s: client 'order-api' from 127.0.0.1 holds 300.
  subject   broker 1
  cause     connections-low
  evidence  It uses 312 of 612. At the limit, it refuses new clients.
            That grew by 431 per minute in the last 30.0 s.
            Besides, client 'billing' from 127.0.0.1 holds 6.
            Besides, client 'checkout' from 127.0.0.1 holds 4.
            The limit is what logs and peers leave of 1024 file descriptors (ulimit -Hn, LimitNOFILE).
            A client that holds far more than the others probably leaks them.
  next      mq explain client order-api

  checked   the quorum, brokers, partitions and settings
            ...
  unknown   Hot keys, which are checked for one topic at a time.
```

Or start with a subject:

A consumer falls behind, rebalances or stands still
	mq explain group GROUP

A client gets errors, cannot log in, or is slowed down
	mq explain client CLIENT

Writes are slow or fail, the load is uneven, or records are gone or not visible
	mq explain topic TOPIC, or mq explain partition TOPIC:N

A record is wanted
	mq explain topic TOPIC --key KEY, or mq explain partition TOPIC:N --offset OFFSET

A broker is down or slow, or runs out of disk, connections or memory
	mq explain broker ID

The sweep includes all that *mq doctor* and *mq cluster health* find, so run it first. Only the command tries the advertised addresses as a client would.

Any broker answers for the whole cluster. The commands use the Kafka port with the usual profile and login, so they work without *http.listen*. They do not work with Apache Kafka.

# FINDINGS

Read the *next* command before you run it: it may change an ACL, a quota or a setting.

problem
	Something fails or stands still, or a limit is less than 15 minutes away.

warning
	Something works, but badly or not for long.

info
	The answer to a question that a healthy cluster has too, such as who leads a partition.

Warnings with a deadline come first, and standing risks such as a single replica come last. A finding that another one explains is one line under that finding's *explains*. With *-J* it is a finding with *symptom_of*.

The exit code is 0 if all findings are info, and 10 if there is a problem or a warning. It is 4 without permission, and 5 if the subject does not exist. With *-J* the output is that of /explain in *mq-api*(7). Scripts can rely on *cause* and *severity*. The other texts are for people, and may change.

# SILENCES

To leave out a finding that you know about, name its cause and its subject:

```
mq explain silence consumer-absent group billing --for 12h
```

See *mq-explain-silence*(1). Up to 200 silences are in force, each for up to 30 days. Every broker that is up stores a copy. They do not affect *mq cluster health*, the advertised addresses that the command tries, or a broker of an older release. Missing evidence cannot be silenced.

# PERMISSIONS

A question needs Describe on its group or topic. Brokers, their resources and their links need Describe on the cluster. The sweep covers what the user may describe. Evidence that needs more is left out; a key, for example, needs Read on the topic.

Every user may ask about the requests of its own principal. Other clients, failed logins and the ACL behind a denial need Describe on the cluster.

# EVIDENCE

Events survive a restart (*mq-monitoring*(7)). Rates, trends, and the last runs of retention and compaction are in memory, and begin again after a restart.

A broker remembers 500 different incidents of clients, and 500 errors that clients usually recover from. The latter do not survive a restart. It keeps at most 50 of one kind from one principal and address. It keeps the first 255 bytes of each name. After a crash, the count of an incident may lack its last minute. An incident that is older than 15 minutes has the severity info. All HTTP clients have the client id mq-api.

# CAUSES OF ANY SUBJECT

*evidence-missing* (warning)
	A broker did not answer, or a check did not finish. The other findings are true, but there may be more.

*metadata-stale* (problem)
	The answering broker has no controller quorum. Leaders, ISRs and the state of brokers are unknown.

*controller-unstable* (warning)
	The sweep found at least five controller elections in 10 minutes that no restart explains.

*request-refused* (problem, warning or info)
	A broker returned an error to a client, or closed or refused its connection. An error that stops a producer or consumer, such as MESSAGE\_TOO\_LARGE, is a problem for a minute and a warning for 15. Other errors are a warning from the fifth time, and a problem after 10 seconds. Otherwise their topic, group and broker show the newest five as info for 15 minutes. The errors of a failover count only after 10 seconds. Steps of the protocol, such as REBALANCE\_IN\_PROGRESS, are info.

# CAUSES OF THE CLUSTER

The sweep and *mq doctor* have these causes.

*quorum-lost* (problem)
	No majority of the controllers is up.

*voters-away* (problem or warning)
	Voters are unreachable. It is a problem if one more failure loses the quorum.

*voter-behind* (warning)
	A voter lags in the metadata log.

*voter-alone* (warning)
	A cluster of several nodes has one voter.

*voters-even* (problem or warning)
	The number of voters is even. It is a problem if there are two and a third node could vote.

*clocks-apart* (warning)
	The clock of the active controller is off by more than 5 seconds.

*broker-fenced* (problem)
	A broker has no session with the controller.

*broker-unreachable* (problem)
	A broker that is not fenced does not answer.

*broker-missing* (problem)
	A broker has replicas, but no address on this listener.

*broker-drained* (warning)
	A broker is drained.

*directory-offline* (problem)
	A log directory has failed.

*versions-mixed* (warning)
	Brokers run different releases.

*upgrade-not-finalized* (warning)
	All brokers support feature levels that are not finalized.

*settings-differ* (problem)
	Brokers differ in settings of access or tiered storage.

*partitions-offline* (problem)
	Partitions have no leader. A topic reports that as partition-offline.

*partitions-under-min-isr* (problem)
	Partitions refuse acks=all. A topic reports that as under-min-isr.

*partitions-under-replicated* (warning)
	Replicas are outside the ISR.

*leaders-not-preferred* (warning)
	Partitions are not led by their first replica.

*single-replica* (warning)
	A topic has one replica in a cluster of several brokers.

*internal-replicas* (warning)
	An internal topic has too few replicas.

*min-isr-is-all* (warning)
	A topic refuses acks=all as soon as one broker is down.

# CONDITIONS

The conditions of *mq-health*(7) are causes of the sweep too: *no-quorum*, *voter-unavailable*, *node-stalled*, *shard-unresponsive*, *log-directory-failed*, *disk-failed*, *disk-hung*, *disk-missing*, *disk-forgotten*, *disk-move-failed*, *writes-refused*, *replicas-offline*, *committed-records-set-aside*, *coordinator-not-loaded*, *high-watermark-stalled*, *address-shared*, *address-closed*, *address-unconfirmed*, *certificate-expired*, *certificate-expiring*, *certificate-reload-failed*, *peer-port-open*, *security-incomplete*, *tier-unreadable*, *tier-failing*, *link-late-writes*, *link-stopped*, *link-failing*, *link-incomplete*, *link-lagging*, *plugin-hung*, *plugin-failing*, *retention-policy-failed*, *settings-disagree*, *cleanup-paused* and *conditions-denied*.

# CAUSES IN A MIGRATION

A linked topic also shows the condition of its link that affects it most. See *mq-migration*(7).

*topic-linked* (info)
	The topic belongs to a link. The finding has its state, its lag and the time left.

*group-waits-for-source* (warning)
	Members cannot join, because the group still runs at the source, or its offsets and records have not arrived.

# CAUSES OF LEADERS AND REPLICAS

*partition-offline* (problem)
	A partition has no leader.

*under-min-isr* (problem)
	Fewer than min.insync.replicas replicas are in sync, so writes with acks=all are refused.

*link-broken* (problem)
	One broker cannot reach the peer port of another, although both run. While a replica is out of sync or a broker is fenced, up to nine brokers call each other to find that out. Links to dedicated controllers are not tried.

*follower-dead* (warning)
	A follower left the ISR because its process ended without a shutdown.

*follower-stopped* (warning)
	A follower left the ISR because it was shut down.

*follower-unresponsive* (warning)
	A follower left the ISR because it sends no heartbeats or is stalled.

*follower-restarted* (warning)
	A follower has restarted and has not caught up yet.

*follower-cannot-write* (warning)
	The disk of a follower is full or has failed.

*follower-slow* (warning)
	A follower was behind for longer than replica.lag.time.max.ms.

*follower-catching-up* (warning)
	A follower is outside the ISR for another reason, and is copying.

*isr-shrank-earlier* (info)
	Why followers that are back in the ISR left it within the last day.

*leader-preferred* (info)
	The first replica leads.

*leader-failover* (info)
	Another replica took over while the first one could not lead.

*leader-moved* (info)
	An administrator, a drain, a reassignment or the balancer moved the leadership.

*leader-unclean* (warning)
	An unclean election within the last day chose the leader, so records may be lost.

*reassignment-stuck* (problem)
	The target of a reassignment is down or cannot write, or the partition has no leader.

*reassignment-slow* (warning)
	The throttle makes the copy take over a day, or over a minute at less than 1 MB/s.

*reassignment-running* (info)
	New replicas are copying.

# CAUSES OF SLOW WRITES

Topics, partitions and brokers have these causes. A stage is slow if at least five of the recent batches, and at least half of them, spent 100 ms in it.

*produce-stalled* (problem)
	Producers wait, and the high watermark has not moved for 3 seconds.

*produce-slow-disk* (warning)
	The leader's disk syncs slowly, or it has been at its limit of throughput or of operations for several seconds and batches wait 10 ms for it. In that case the finding names the limit, the disk's users and what would help; see *mq-sizing*(7).

*produce-slow-follower* (warning)
	Writes with acks=all wait for the named follower.

*produce-slow-queue* (warning)
	Batches wait before the leader writes them.

*produce-slow-memory* (warning)
	The broker pauses connections, because queued.max.request.bytes is used up.

*produce-time* (info)
	The mean time of each stage.

# CAUSES OF A BROKER

*broker-dead* (problem)
	Its process ended without a shutdown.

*broker-unresponsive* (problem)
	It is stalled, or is fenced for missing heartbeats because it hangs or cannot be reached.

*broker-stopped* (problem)
	It was shut down.

*broker-starting* (warning)
	It has registered and is opening its logs.

*broker-unknown* (warning)
	It does not answer, and is not fenced yet.

*broker-out-of-sync* (warning)
	It is online, but outside the ISR of some partitions.

*broker-online* (info)
	It is online and in sync.

*broker-condition* (problem or warning)
	It reports one of the conditions of *mq-health*(7). A topic shows those of its leaders that affect it.

# CAUSES OF RESOURCES

Each broker keeps a table of what is limited or can grow in it. A row has the use, the limit, the trend and the largest holders. Names that differ only in numbers count as one holder, such as worker-\*. A holder is blamed if it causes the growth or stands out by its size. Such a topic or client shows the finding too. /cluster/resources and the metrics of *mq-monitoring*(7) have the same table.

_disk_
	Limited by disk.free.min.bytes and disk.free.min.percent. Only its trend warns.

_inodes_
	The files of a log directory's file system. They warn from 90 %.

_connections_, _connections-per-address_
	Limited by max.connections or the file descriptors that logs and peers leave, and by max.connections.per.ip. They warn from 80 %.

_replicas_, _share-sessions_
	Limited by max.partitions and group.share.max.share.sessions. They warn from 80 %.

_memory_, _descriptors_
	The resident memory warns from 90 % of what the system allows, and the descriptors of logs and peers from 95 %.

_group-members_
	The group that is nearest to group.max.size, or to the like setting of its type. It is only shown.

_pauses_
	How often the process stood still for 2 seconds or more in the last 2 minutes. They warn from three.

_groups_, _transactional-ids_, _producer-ids_
	They have no limit, and warn if they pile up.

_request-memory_, _fetch-sessions_, _committed-offsets_
	They are only shown.

A row also warns earlier if it grows steadily. The forecast looks up to 30 times as far ahead as the growth has lasted, and less far while little is in use. With less than 15 minutes left, the warning is a problem.

*disk-full* (problem or warning)
	The broker refuses writes for lack of space. The sweep also warns below 10 % of free space, and calls 3 % a problem. With several disks, the finding names the disk and a move that helps.

*disk-filling* (problem or warning)
	Logs or other files fill the disk. At the rates of the last hour, and with retention, a broker looks up to 7 days ahead.

*disk-space* (info)
	The free space, and how long it lasts.

*connections-exhausted* (problem)
	The broker refuses new connections.

*connections-low* (problem or warning)
	It is about to.

*limit-reached* (problem)
	Another resource is used up.

*limit-near* (problem or warning)
	It is about to be.

*resource-growing* (warning)
	One holder has at least 1,000 of a resource without a limit. The total has doubled within an hour, or has grown steadily for 10 minutes.

*resource-unusual* (problem or warning)
	A row without a limit is higher than on a healthy broker. It is a problem if requests keep timing out.

*resource-use* (info)
	The other rows of the table.

# CAUSES OF LOAD AND TRANSACTIONS

*hot-key* (warning)
	One key has at least 30 % of the records of a hot partition.

*hot-partition* (warning or info)
	A partition gets three times the mean of the others, and at least 1,000 records in 15 minutes. No key dominates it, or the user may not read its keys. It is info for fewer than 100,000 records that mostly have no key, because producers send such a burst to one partition.

*transaction-open* (warning or info)
	An open transaction holds the last stable offset. It is a warning if its producer has written nothing for 90 seconds or for three quarters of its timeout, or for 10 seconds if it has no connection. Its age alone is no concern.

*transaction-hanging* (problem)
	A transaction that no coordinator will end holds the last stable offset.

# CAUSES OF RETENTION

These findings need DescribeConfigs on the topic.

*retention-time* (info)
	The next segment is deleted by retention.ms.

*retention-size* (info)
	The next segment is deleted by retention.bytes.

*retention-policy* (info)
	The plugin of retention.policy decides, or holds records back.

*retention-local* (info)
	Which local copy of tiered records is deleted next.

*retention-awaits-upload* (warning)
	Local retention waits, because nothing is uploaded.

*retention-compaction* (info)
	How many records the last compaction of the local log removed, and whether the keys repeat.

*compaction-stopped* (warning)
	Compaction has failed on a partition, and why.

*records-deleted* (problem, warning or info)
	The last deletion from a topic that is not tiered, and its reason. It is a warning for a day if a full disk forced it, or if old timestamps made new records expire. It is a problem if consumers keep missing them.

*retention-none* (info)
	Nothing is deleted, and why.

# CAUSES OF A RECORD

*record-found* (info)
	It is committed and readable. The evidence has its file and its brokers.

*record-located* (info)
	It is in the log. More needs Read on the topic.

*record-deleted* (info)
	The offset is below the start of the log.

*record-compacted* (info)
	Compaction has removed it.

*record-aborted* (info)
	It belongs to an aborted transaction.

*record-marker* (info)
	The offset is the marker of a transaction.

*record-not-stable* (warning)
	It is in or after an open transaction, so read_committed consumers do not see it yet.

*record-not-replicated* (warning)
	It is above the high watermark, so no consumer sees it yet.

*record-not-written* (info)
	The offset is beyond the end of the log.

*record-unknown* (warning)
	The look-up failed.

*key-not-found* (info)
	No record has the key.

# CAUSES OF A GROUP

*consumer-absent* (problem, warning or info)
	The group has lag and no members. After three runs that committed, it counts as a job: that is info until twice its usual pause plus 10 seconds, and a problem 30 seconds later. Without such runs, a clean stop is a warning. It is a problem after 2 minutes if the members had run for 10, and at once if the last member crashed or none is on record.

*consumer-crash-loop* (problem)
	Three members in turn have left or died while a committed offset stood still and records waited. The next command prints the record at that offset.

*consumer-hung* (problem)
	Records wait, but a member does not fetch and has committed no progress for 10 seconds, or for twice the group's usual pause. A consumer that needs longer for one poll has this cause until it has committed a few times. The next command kicks the member only after its max.poll.interval.ms.

*commits-overdue* (problem)
	A member still fetches, but has committed no progress for twice its usual interval plus 10 seconds. Until that interval is known, the limit is 5 minutes. For a share group it is 2 minutes, and the next command shows who holds the oldest record. A Fetch names no group, so give each application its own client id.

*consumer-slow* (problem or warning)
	The group commits, but is further behind than those limits. A burst that is younger than 2 minutes, and is worked off within 2 more, does not count. The evidence has both rates. It is a warning, with the time that it needs, if the group is catching up. Otherwise the headline names a partition that has most of the lag, if it gets three times as many records as the others.

*no-commits* (warning or info)
	Assigned partitions have records but no committed offset. Their lag counts from the start of the log. The verdicts and mq\_group\_lag\_seconds leave out older records, because a consumer may have begun at the end.

*nothing-assigned* (warning)
	The members subscribe to topics, but none has a partition. For a streams group, the finding names the topics that are missing or have the wrong number of partitions.

*offsets-rewound* (problem or info)
	The last commit outside a transaction that lowered an offset, and who sent it. After five such commits, it is a problem while they come from a member that does not own the partition.

*records-skipped* (warning or info)
	Records were deleted before the group had committed them, and it went on behind them. It is a warning for an hour.

*partitions-unassigned* (warning)
	The group lags on partitions that no member owns.

*partitions-unavailable* (problem)
	Partitions of the group have no leader that answers.

*offset-out-of-range* (warning)
	A committed offset is before the start or after the end of its partition.

*blocked-by-transaction* (problem or info)
	The group stands at the last stable offset. It is a problem if that transaction hangs or its producer is silent.

*too-little-evidence* (info)
	The group has lag, but there are too few samples for a verdict.

*group-keeps-up* (info)
	The group has little or no lag.

*rebalance-stuck* (problem)
	A rebalance has waited for the named member for more than 5 seconds, or 7 in the consumer protocol.

*rebalance-running* (info)
	A rebalance is in progress, and no member is late.

*poll-interval-exceeded* (warning or problem)
	A member exceeded max.poll.interval.ms and lost its partitions. It is a problem if it repeats.

*session-timed-out* (warning or problem)
	A member stopped sending heartbeats within the last 5 minutes. It is a problem if it repeats.

*members-come-and-go* (warning)
	Members joined and left three times within 5 minutes. The complete runs of a job do not count.

*rebalances-frequent* (warning)
	The group rebalanced five times within 5 minutes, although its members stay.

*last-rebalance* (info)
	When and why the group last rebalanced.

*group-unavailable* (problem or warning)
	The coordinator did not answer, or refused.

# CAUSES OF A SHARE GROUP

The leaders keep this evidence in memory, until an hour after the group's last session. A finding shows at most six examples.

*share-poison-record* (warning or info)
	A record has failed half of its attempts, or has reached the delivery limit in the last 5 minutes. Older and rejected records are info. The next command prints the record.

*share-records-given-up* (info)
	How many records were rejected or reached the delivery limit, for each leader since the group began to read there.

*share-redrive-progress* (info)
	The group is GROUP.redrive, which has no consumers. Its lag is the dead letters that *mq share redrive* has not seen yet.

*share-locks-expire* (warning)
	In the last 5 minutes, a member held a record for longer than share.record.lock.duration.ms.

*share-locks-exhausted* (problem or info)
	A partition has share.partition.max.record.locks open records, and more wait. It is a problem after 10 seconds without a delivery.

*share-members-idle* (warning or info)
	A member has held several records for 10 seconds, while others got none from that leader. It is a warning from 50 records on.

*share-dead-letters-failing* (problem)
	The dead-letter topic is missing, does not allow dead letters, cannot be written, or is too small for a letter. The leader keeps trying.

*share-state-unavailable* (problem)
	A leader cannot load or store the group's state at the coordinator.

*share-records-lost* (warning or info)
	Records were deleted before the group had finished them. It is a warning for an hour.

*share-started-late* (warning or info)
	The group started after existing records. It is a warning while its members have received nothing from that leader, and for a topic that was just deleted and created again, unless the group has its own share.auto.offset.reset.

# CAUSES OF A CLIENT

*access-denied* (problem or warning)
	The principal lacks a permission. The evidence has the ACL that decided, and the next command allows the operation. It is a problem for a minute after the last denial, and a warning for 15. A denial of DescribeConfigs is always a warning, because some clients work without it.

*access-restored* (info)
	The principal was denied, and the present ACLs allow the operation.

*login-failed* (problem or warning)
	A login failed. The evidence has the reason, which the client itself is not told. It is a warning for 15 minutes. It is a problem while an application keeps trying: from the tenth attempt and after 10 seconds.

*login-restored* (info)
	A login failed, and the same client has logged in since.

*throttled* (warning)
	A quota delayed the client. The next command doubles the quota. Topics, groups and brokers report their throttled clients with this cause too.

*quota-changed* (info)
	The client was throttled by a quota that has since been changed or deleted.

*incidents-dropped* (warning)
	In the last 15 minutes, a broker had more different incidents in one second than it counts.

*client-seen* (info)
	The number of the client's open connections.

*client-metrics* (info)
	The latest metrics that an instance of the client has pushed. See *mq-telemetry*(7).

*client-not-seen* (info)
	No broker has a connection or an incident of this client. Check the spelling.

# SEE ALSO

*mq-explain*(1), *mq-doctor*(1), *mq-api*(7), *mq-security*(7)
