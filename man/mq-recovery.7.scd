mq-recovery(7)

# NAME

mq-recovery - restore a node, rebuild the quorum, and get records back

# DESCRIPTION

	```
	What is lost?
	|-- nothing, a node crashed ------> AFTER A CRASH
	|-- one node's disk
	|   |-- other replicas exist -----> start it with an empty one
	|   `-- only a backup exists -----> RESTORING A NODE
	|-- the disks of most voters -----> REBUILDING THE QUORUM
	|-- a partition's whole ISR ------> ACCEPTING A LOSS
	|-- records, now in quarantine/ --> RECORDS THAT WERE SET ASIDE
	`-- all disks
	    |-- with tiered storage ------> mq help tiering: RESTORING
	    `-- with backups -------------> copy them back, then
	                                    REBUILDING THE QUORUM
	```

The examples use the Debian package, and assume at least *cluster.version* 1 (*mq-upgrading*(7)).

# BACKING UP A NODE

Copy the whole data directory of a stopped node, or take an atomic snapshot of its file system while it runs. A file-by-file copy of a running node is not a backup. With several disks, stop the node, and copy *data.dir* and all of *log.dirs*. Restore them together. Each has its own _journal_ and _quarantine_.

```
systemctl stop mq
cp -a /var/lib/mq /backup/mq
systemctl start mq
```

# RESTORING A NODE

Replace the whole data directory, and start the node. It copies what it lacks from the others. Restore one node at a time, and wait until the cluster is healthy before the next.

```
systemctl stop mq
mv /var/lib/mq /var/lib/mq.old
cp -a /backup/mq /var/lib/mq
systemctl start mq
mq cluster health --wait 60
```

If only a node's _metadata_ directory is damaged and the other voters have a quorum, move that directory away and start the node. If a broker has started on an empty directory by mistake, stop it and start it on the right one.

# AFTER A CRASH

Start the node. Never delete _journal_ in its data directory: the newest acknowledged records may be only there. Before you copy single partitions or read them with Kafka's tools, run *mq log replay* _DIR_. With several disks, run it on each entry of *log.dirs*.

If the journal is damaged or missing, the node refuses to start. Run *mq log replay --accept-loss* _DIR_; *mq-log-replay*(1) says what is lost. The node's replicas are then unverified.

If the start refuses a damaged _partitions_, _partitions.journal_ or _log-start-offset-checkpoint_, remove only that file. Without the last two, a log whose first segments were deleted counts as damaged. It is copied from another replica, or you trim it as described below.

# REBUILDING THE QUORUM

Follow these steps when most voters have lost their disks, or were restored from backups. A broker that has seen newer metadata than the controller refuses to start until you do. Do not remove _metadata_ directories to get past that error, since they may be the newest copy.

*Step 1.* Stop every node. On each node that has kept its metadata log, brokers included, see what a rebuild would lose:

```
systemctl stop mq
sudo -u mq mq cluster recover /var/lib/mq --dry-run
```

*Step 2.* Choose the node with the highest term, then the highest entry. Choose a restored node only if there is no other: its start raises its term, but not what it knows. Below *cluster.version* 2, set *log.cleanup.paused=true* on every broker before it starts (see step 4). On the chosen node only:

```
sudo -u mq mq cluster recover /var/lib/mq --yes
systemctl start mq
```

*Step 3.* Start the other nodes, with empty disks or their old ones. Keep a former voter stopped while it cannot reach the chosen node. If the chosen node was not a voter, first add it to their *controllers*; an only controller with an empty disk would otherwise found a new cluster.

The nodes join as observers. Former voters regain their votes once there can be three voters, or at once with:

```
mq cluster join 2
mq cluster join 3
mq cluster health --wait 60
```

*Step 4.* The rebuilt metadata may lack a raised retention or a changed *cleanup.policy*. So retention, compaction and *retention.disk.trim* are paused, and a full disk refuses writes. Repeat the lost changes of settings, then end the pause:

```
mq config unset --all-brokers log.cleanup.paused
```

Until a partition has *min.insync.replicas* replicas again, it refuses writes with *acks=all*, and consumers may not see its newest records. Lower that setting if the other nodes will not return soon. The values in their files count again when they return.

## What a rebuild loses

Producer ids, leader epochs and broker epochs continue far above the former ones. Other lost changes have these effects:

- *A new topic, an added partition or a reassignment.* A broker sets aside each partition that the rebuilt metadata does not assign to it. Repeating the change does not bring those records back; restore them as described below.
- *Offsets in a lost partition.* A coordinator deletes them when it has loaded its groups, so add the partition again only when the cluster is healthy. Otherwise move each consumer group to its start with *mq group seek*. Share groups do that by themselves.
- *A deleted topic* returns, without the records that brokers have already deleted.
- *Users, ACLs, quotas and feature levels* have their former values. Revoke access again before clients connect.
- *Uploads to tiered storage.* Records that are only in those objects are unreadable until *mq tier claim* takes them back; see *mq-tiering*(7).

## Unusual rebuilds

A node that meets the rebuilt quorum moves its former metadata log to _quarantine/_. If it was already serving clients, it exits, and joins at its next start.

A chosen node that was not a voter keeps its vote until *mq cluster leave*.

A rebuilt quorum replaces the former one, even if that still works. If you have run the command by mistake, move that node's _metadata_ directory away before you start it.

If you have run the command on two nodes, the one that starts second joins the first. If both have served without reaching each other, one quorum ends when they meet, and its nodes set their newer records aside.

# ACCEPTING A LOSS

A partition whose in-sync replicas are all lost stays offline. Start every broker that still has a replica. *mq leader elect --all --unclean --dry-run* says for each partition which broker would lead and which offsets would be lost. Without *--dry-run* it elects them.

An unclean election takes the most complete log of the live replicas. It waits up to 5 seconds for each to report. A log that is damaged or not reported ranks below one with records, and above an empty one.

If the last in-sync replica is damaged, it stays the leader and serves nothing. *mq cluster health* names the damaged file. Start the brokers of the other replicas. If none has all records, choose one of these:

- Set *unclean.leader.election.enable=true* on the topic, if another replica has records. That replica leads, and the damaged one is set aside. Then unset it again.
- Give up everything before the segment that follows the damage, with *mq topic trim* _TOPIC:N_ *--before* _OFFSET_. If the last segment is damaged, use *mq topic empty* _TOPIC:N_. The segments are set aside, so you can restore their intact records.

# RECORDS THAT WERE SET ASIDE

A broker deletes a replica only if its topic was deleted, or if a reassignment has moved all its records to other brokers. It moves any other replica that it no longer serves into _quarantine/_. The same goes for acknowledged records that a new leader lacks. *mq cluster health* reports both until you delete them. On that node:

. *mq quarantine list* _DIR_ shows each path with its partition and offsets, and *mq log dump -r* _PATH_ prints the records.
. *mq quarantine restore* _PATH_ appends them to their partition. *--from* skips the offsets that the partition still has. For an internal topic, reset the offsets of the groups instead.
. *mq quarantine delete* _PATH_ deletes them.

When a partition is deleted, files that mq did not make go to _quarantine/_. So does a partition directory that is a symbolic link; the files behind it stay.

# UNVERIFIED REPLICAS

A restored snapshot looks like a node that was killed. So after any start that does not follow the clean stop of its last run, a node's replicas are *unverified*. An unverified replica leads only when one of these holds:

- Its log was compared with that of another in-sync or eligible replica, and is the more complete one. With *durability=page-cache* all of those replicas are compared.
- It is the only in-sync or eligible replica. If its directory is an older cold backup, or its list of partitions has changed since the stop, it is compared with another replica first.
- The election is unclean.

*mq cluster health* names the broker that a partition waits for. While a partition has a leader, an unverified replica is shown as out of sync until it has caught up with that leader.

The vote of a voter that has less metadata than it once acknowledged counts only if all voters agree.

# WHAT CANNOT BE DETECTED

- *All running nodes were restored.* They look like the cluster at the time of the backup, so start the nodes that you did not restore first. A node that returns later sets its newer records aside, or refuses the older metadata. If it was killed, it may truncate its last few seconds without keeping them.
- *The only in-sync replica returns with less than it acknowledged*, from a snapshot of the running node. It leads, and the other replicas set the newer records aside in the same way. The same can follow if *durability* becomes *fsync* between a power cut and the next election.
- *A node starts with a clock that is ahead.* Retention then deletes early. A step of the clock while the node runs only delays retention, by at most the size of the step. Records that got their timestamps from a slow clock may expire by those.
- *The clock steps forward and stays there for 10 minutes.* The expiry of committed offsets then follows it, so offsets may expire early.
- *A restored quorum reuses a term.* Its first election skips a random number of terms, and about once in 65,536 times it picks a term that was used after the backup. A node may then miss the rollback.
- *An old backup can bring back records* that you deleted from a topic that was once tiered, if you restore it while all replicas are down. Delete them again.
- *Compaction looks like a loss* if it has removed the whole leader epoch in which a returning replica ends. That replica logs *epoch-compacted* and sets records aside. Unless there was an unclean election, you can delete them.
- *An empty data.dir looks like a loss* on a node that kept its other disks. The node cannot tell whether they missed an unclean election. So its replicas set aside all that they truncate, even records that were never committed or that the leader has deleted. The same advice applies.

# SEE ALSO

*mq-cluster-recover*(1), *mq-leader-elect*(1), *mq-quarantine*(1), *mq-cluster*(7), *mq-troubleshooting*(7)
