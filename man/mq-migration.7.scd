mq-migration(7)

# NAME

mq-migration - move a running Kafka cluster to mq, with its offsets, and back

# DESCRIPTION

A *link* copies another cluster, its *source*, into mq. Records keep their offsets, timestamps and transactions, so the offsets in groups and in the checkpoints of stream processors stay valid. The source needs no plugin.

A migration has four steps: create the link, move the consumers, promote the topics, and restart the producers. Run all *mq link* commands against the cluster that receives the copy. An upgraded cluster needs *cluster.version* 4; see *mq-upgrading*(7).

# SOURCES

Tested
	Kafka 2.8.2 and 4.4.0, and mq. Logins: none, TLS, SCRAM, and OAUTHBEARER with mq. PLAIN and client certificates use the client of the other commands.

Imitated by a proxy
	The protocol versions of Kafka 2.4 to 2.6 and Redpanda 24, Redpanda's *delete.retention.ms* of -1, and sources without requests for ACLs (pass *--no-acls* and *--unfenced*). Redpanda's transactions leave offsets out, so such a topic stops once as *missing-offsets*.

Unsupported
	Kafka before 2.4, sources without leader epochs (Metadata below version 7), and the logins GSSAPI (Kerberos) and AWS\_MSK\_IAM. Give the link a SCRAM or TLS listener.

# CREATE THE LINK

Add the source to the file of every broker, and restart them one at a time. The table takes the TLS and SASL properties of a client; see *mq.toml*(5).

	```
	[link.old]
	bootstrap.servers = "kafka.example.org:9092"
	```

A dry run exits with 1 if the source cannot work. It shows what the link would copy and its size, what it would not, how access differs, and which rights its user lacks. A source's tiered records are not in that size, and arrive on local disks.

```
$ mq link create old --topics '.*' --dry-run
topic orders: 2 partitions...
group billing
...
$ mq link create old --topics '.*'
...
created link old from cluster ...: 1 topic, 1 group, 0 ACLs, 0 quotas
$ mq link status
LINK  TOPIC   STATE      PARTITIONS  LAG  BEHIND  TIME LEFT  LAST CONTACT
old   orders  following           2    0    0 ms       0 ms  ...
$ mq link verify
TOPIC   PARTITION  VERIFIED  RESULT
orders          0       600  equal
orders          1       400  equal
```

The link keeps copying new topics and partitions, effective topic settings, ACLs, quotas and group offsets. It never deletes a topic, and never takes over one that exists. Topics get mq's default replication factor. No request reveals SCRAM credentials, so create the users that *mq link status* lists with *mq user add*. *--rate* limits the copying, but not *mq link verify*, which reads the source once more.

- Change a copy's settings at the source, because the link overwrites them. *mq config*, *mq topic alter* and *mq apply* warn of that.
- A copy deletes records when the source does, and skips those that the source deletes first. You can turn tiering on for it, with a local retention that is no longer than the source's retention.
- To change the patterns, repeat *mq link create* with all its flags. Topics that are linked already keep following.
- Throttles, tiering, *durability*, *min.insync.replicas*, *unclean.leader.election.enable* and share groups are not copied.
- Create new topics at the source, and leave *auto.create.topics.enable* off on mq. A copy that is deleted only on mq is copied again, unless the link excludes it. A promoted topic is not.

The console shows the lag too, as do the metrics *mq_link_lag_records* and *mq_link_lag_seconds*.

# ACCESS

The link adds the source's ACLs and quotas, and removes its own additions when the source does. What you add, change or remove on mq stays as you left it.

- ACLs on wildcards, prefixes, groups and the cluster are copied whatever *--topics* and *--groups* say, and then cover mq's own topics too. Check the dry run, or pass *--no-acls*.
- An ACL that covers a promoted topic is neither added nor removed. One that covers a moved group is not removed, and after the first promotion neither are quotas or ACLs on the cluster and on transactional ids. Once all topics are promoted, all of them are mq's.
- An ACL that denies Write on one topic to every user is not copied, because a promotion uses that rule.

*mq link create*, *status* and *promote* list the ACLs that only one cluster has, a different *allow.everyone.if.no.acl.found*, and lost fences. Health warns if a copy gives more access than its source. Super users are not compared.

# MOVE THE CONSUMERS

Restart the members of a group with mq's address, at any time. Those on mq wait until the group is empty at the source and its last offsets have arrived, so no record is read twice. From then on the link leaves the group alone, unless you roll it back: if it commits at the source while it has no members on mq, the link copies its offsets again, and it can move again. *mq link release* ends the wait early, and keeps the group on mq for good.

```
$ mq consume orders -g billing -n 1
601
$ mq link status --groups
LINK  GROUP    STATE  AT SOURCE  WAITS FOR
old   billing  moved  ...
```

A group also waits while it has an offset in a topic that is not copied, and while the source is unreachable. So move all groups before you turn the source off, or release them. Limit *--groups* to the source's groups if mq has applications of its own.

A consumer that assigns its own partitions never joins, so nothing holds it back. Stop it, and start it on mq when *mq group lag* shows its last offsets there. Its first commit on mq moves the group.

An application that reads and writes in transactions, such as Kafka Streams, moves with its output: stop it, promote its output and internal topics, and start it on mq. Transactions do not move. A restored Flink sink would try forever to commit the source's, so stop the job with a savepoint and restore it without the sink's state.

# PROMOTE THE TOPICS

Until a topic is promoted, its producers on mq get NOT_ENOUGH_REPLICAS and retry. Promote topics together if they share transactions; *--all* takes every topic.

```
$ mq link promote orders
TOPIC   PARTITION  END  STATE
orders          0  600  promoted
orders          1  400  promoted
$ seq 1001 1010 | mq produce orders -p 0
...
```

The command does this:

. It checks its rights, verifies the copy, and waits for the transactions that were open then. It refuses if the lag is over 10 s, or if a topic is open to all at the source and to nobody on mq. *--dry-run* ends here.
. It *fences* the source with an ACL that denies Write to every user. Producers there now fail with TOPIC_AUTHORIZATION_FAILED.
. It waits until no transaction is open and the last records have arrived, and verifies those.
. It makes all the topics writable at once.

Now restart the producers with mq's address. A producer that was already connected to mq before its first link was created must restart too.

If the command gives up or is interrupted, it lifts its fence. If it was killed or says that it could not, repeat it, or lift the fence with *mq link return*. Both need mq's controller, because only it knows whether the switch has happened. If mq is lost, or a slow source creates the fence after the command has given up, remove the fence with *mq acl remove* against the source. If a transaction hangs, the command names its producer; end it with *mq txn abort* against the source.

The fence does not stop super users, and some products store ACLs without enforcing them. The command calls a fence *unproven* unless the link's own login may write before it and not after it. Then make sure that the producers have stopped. A source without an authorizer cannot be fenced: stop its producers, and pass *--unfenced*.

The link keeps watching the source. If the fence is removed, for example by *mq apply --prune*, health says so, and *mq link promote* restores it. Health also names the partition and first offset of late writes, until the link is deleted. Stop their producer, and append them to mq once:

	mq consume -t orders -p 0 -o 600 -e -J -b SOURCE | mq produce -t orders -p 0 -J -b TARGET

After a return that was undone, the source also has records that mq sent. That command would append those a second time, so save its input in a file and remove them first.

Under *allow.everyone.if.no.acl.found*, a topic's first ACL would lock out its readers, so the fence also allows everything else on such a topic. If the source hides that setting, the command asks for *--allow-everyone*.

When all topics are promoted, all groups have moved and you no longer need the way back, run *mq link delete old*. The topics stay, and so does the fence at the source.

# THE WAY BACK

Before a promotion the source is unchanged. Stop the clients on mq, and take the offsets of moved groups back with *mq group export* and *mq group import*. Then delete the link and the copies.

After a promotion, stop the clients of the topics on both sides, and return the topics. Start the clients with the source's address when the command has ended.

```
$ mq link return orders
TOPIC   PARTITION  END  SOURCE END  STATE
orders          0  610         610  returned
orders          1  400         400  returned
mq: the source has the offsets of 1 group
```

The command makes the topics read-only, lifts the fence (even if the source had that ACL before), produces the committed records since the promotion, and commits the groups' offsets. If it gives up or is interrupted, it fences the source and makes the topics writable on mq again; after a kill, *--cancel* does that. A repetition writes no record twice. To migrate a returned topic again, delete it on mq; the link then copies it anew.

- Kafka assigns the offsets, so they shift where mq has transaction markers, aborted records or gaps. Group offsets are translated exactly. Offsets that are stored elsewhere are not: delete the local state of a Streams application.
- A topic with LogAppendTime gets new timestamps.
- Records that other producers write during the return stay among the returned ones, and groups may skip them. Late writes from before it need *--force*; if you have fetched them, Kafka gets them a second time.
- Return a compacted topic within its *delete.retention.ms*. Later, mq may have removed tombstones that the source needs, so the command asks for *--force*.
- Replicas compact at different times. If a new leader cannot tell which records were sent, the command stops. Move the leadership back, or send that partition again with *--force*.
- New topics and partitions, settings, ACLs and the state of share groups do not go back.

# A STANDBY CLUSTER

A link from another mq keeps a standby. Give the brokers of each cluster a table for the other one, and create the link on the standby only.

If the source is lost, run *mq link promote --all --force*. It aborts and lists the transactions that are open in the copy, and reports the last known lag as lost. Whatever the source accepted after the last contact is lost too, and groups continue at the offsets that were copied last, so they may read records again. The source is not fenced, so keep clients away from it when it comes back. Restart its transactional producers too, or one may commit a transaction whose records were aborted here.

*mq link return --all* then has the source set aside the records that the standby never got (*mq quarantine list*), and copy the new ones with their offsets. The command names those offsets, and so does *--dry-run*. If they are in the source's tiered storage, run *mq tier recall* there first, and turn tiering on again afterwards. After an ordinary promotion, the source sets late writes aside only with *--force*. The topics are read-only meanwhile. Afterwards the source is writable, and the standby follows it again. The offsets of a group are copied again only if it has offsets on the standby; *mq link status --groups* shows the others as moved.

# WHEN A TOPIC STOPS

The link stops a topic if its copy can no longer be exact. *mq link status* shows the reason, and *mq explain* the offsets.

*diverged*
	The source has lost records that were copied, so mq may have the only copy. Stop the groups that have read them on mq, and reset their offsets, or they may skip the records that replace them. *mq link rewind* then sets them aside and continues.

*gap*
	The source has deleted records before they were copied, and a group that runs on mq would miss them. Let it read what the copy has. *mq link copy-anew* then deletes that, and copies what the source still has.

*too-far-behind*
	The first copy of a compacted topic took longer than its *delete.retention.ms* and than 10 minutes. A copy that falls that far behind later starts anew by itself. With a *delete.retention.ms* under 10 minutes, a first copy may keep a deleted key; *mq link verify* and the promotion find that. Raise the setting at the source, and run *mq link copy-anew*. *mq link resume* keeps the copy, in which deleted keys may live on.

*topic-recreated*, *topic-deleted*
	The source's topic is gone. Keep the copy with *mq link promote --force*, or delete it so that a new topic can be copied.

*missing-offsets*
	The source skips offsets of a topic without compaction. Its log is damaged, or it was compacted earlier. *mq link resume* accepts all such gaps in the topic.

*other-cluster*, *corrupt-batch*, *old-format*, *paused*
	Correct the address or the source's log, and run *mq link resume*.

An unreachable source or a refused login stops nothing. The lag is *unknown* until the link recovers.

# RIGHTS AT THE SOURCE

To copy
	Read and DescribeConfigs on the topics, Describe on the groups, and Describe and DescribeConfigs on the cluster.

To promote
	Also Alter on the cluster, for the fence, and Write on the topics to prove it.

To return
	Also Write on the topics and Read on the groups. A source that is mq needs Delete on the topics in place of Write.

# SEE ALSO

*mq-link*(1), *mq-kafka*(7), *mq-security*(7), *mq-recovery*(7)
