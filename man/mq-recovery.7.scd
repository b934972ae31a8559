mq-recovery(7)

# NAME

mq-recovery - restore a node, rebuild the quorum, and get records back

# DESCRIPTION

The commands below run as a test, in this order. They use three nodes on one machine:

```
C=1@127.0.0.1:9193,2@127.0.0.1:9293,3@127.0.0.1:9393
start() { mq serve --node-id $1 --data-dir n$1 --listen 127.0.0.1:9${1}92 --peer-listen 127.0.0.1:9${1}93 --controllers $C & echo $! > pid$1; }
stop() { kill $(cat pid$1); wait $(cat pid$1); }
export MQ_BROKERS=127.0.0.1:9192
start 1; start 2; start 3
until mq broker describe 1 && mq broker describe 2 && mq broker describe 3; do sleep 1; done
mq topic create orders -p 3 -r 3
seq 100 | mq produce orders
```

The protections on this page need *cluster.version* 1; see *mq-upgrading*(7).

# BACKING UP A NODE

Copy the whole data directory of a stopped node, or take an atomic snapshot of its file system while it runs. A file-by-file copy of a running node is not a backup.

```
stop 3
cp -a n3 backup3
start 3
mq cluster health --wait 60
seq 101 200 | mq produce orders
```

# RESTORING A NODE

Replace the whole data directory, and start the node. It copies what it lacks from the others. Restore one node at a time, and wait until the cluster is healthy before the next.

```
stop 3
rm -r n3; cp -a backup3 n3
start 3
mq cluster health --wait 60
mq consume orders -e | wc -l #=> 200
```

A restored snapshot looks like a node that was killed. So after any start that does not follow the clean stop of its last run, a node's replicas are *unverified*. An unverified replica leads only when one of these holds:

- Its log was compared with that of another in-sync or eligible replica, and is the more complete one. With *durability=page-cache* all of those replicas are compared.
- It is the only in-sync or eligible replica. If its directory is an older cold backup, or its list of partitions has changed since the stop, it is compared with another replica first.
- You ask for it with *mq leader elect --unclean*, or the topic allows unclean elections.

*mq cluster health* names the broker that a partition waits for. While a partition has a leader, an unverified replica is shown as out of sync until it has caught up with that leader.

A restored voter gets the missing metadata from the active controller. The voters remember how much of the metadata log each of them has acknowledged, and do not count the vote of one that has less, unless all voters agree.

If only a node's _metadata_ directory is damaged and the other voters have a quorum, move that directory away and start the node. If a broker has started on an empty directory by mistake, stop it and start it on the right one.

# AFTER A CRASH

After a power cut, the newest acknowledged records may be only in the node's journal, the directory _journal_ in its data directory. The next start copies them into the segments. Never delete the journal. Before you copy single partitions from a crashed node or read them with Kafka's tools, run *mq log replay* _DIR_.

A node refuses to start if its journal is damaged or missing. *mq log replay --accept-loss* _DIR_ saves the records that continue each log without a gap. The node's replicas are then unverified, and copy what they lack from the others. A partition without another replica may have lost its newest records.

If the start refuses a damaged _partitions_, _partitions.journal_ or _log-start-offset-checkpoint_, remove only that file. Without the last two, a log whose first segments were deleted counts as damaged. It is copied from another replica, or you trim it as described below.

# REBUILDING THE QUORUM

This is the one procedure for metadata that is lost or has gone back in time: most voters have lost their disks, or were restored from backups. A broker that has seen newer metadata than the controller refuses to start until you follow it. Do not remove _metadata_ directories to get past that error, since they may be the newest copy.

Here two of three voters are lost:

```
stop 2; stop 3; rm -r n2 n3
```

Stop every node. Run *mq cluster recover --dry-run* on each node that has kept its own metadata log, brokers included, and choose the one with the highest term, then the highest entry. Choose a restored node only if there is no other: its start raises its term, but not what it knows. The output says what may be lost. Rebuild the quorum on that node only, and start it first:

```
stop 1
mq cluster recover n1 --dry-run
mq cluster recover n1 --yes
start 1
start 2; start 3
mq cluster health --wait 60 || true
mq cluster join 2
mq cluster join 3
mq cluster health --wait 60
mq consume orders -e | wc -l #=> 200
```

The other nodes join as observers, with empty disks or with their old ones. The former voters regain their votes once there can be three voters; *mq cluster join* does not wait for that. A node that still has the former metadata log moves it to *quarantine/* as soon as it reaches the rebuilt quorum. If that node was already serving clients, it exits, and joins at its next start. Former voters that cannot reach the rebuilt quorum cannot learn of it, so keep them stopped until they can.

The rebuilt metadata may lack a raised retention or a changed *cleanup.policy*. So the command pauses retention and compaction, and health warns with _cleanup-paused_. Below *cluster.version* 2, start the brokers with *log.cleanup.paused=true* yourself. The pause includes *retention.disk.trim*, so a full disk refuses writes. Repeat the lost changes of settings, then end the pause:

```
mq config unset --all-brokers log.cleanup.paused
```

Producer ids, leader epochs and broker epochs continue far above the former ones. Other lost changes have these effects:

- *A new topic, an added partition or a reassignment.* A broker sets aside each partition that the rebuilt metadata does not assign to it. Repeating the change does not bring those records back; restore them as described below.
- *Offsets in a lost partition.* A coordinator deletes them when it has loaded its groups, so add the partition again only when the cluster is healthy. Otherwise move each consumer group to its start with *mq group seek*. Share groups do that by themselves.
- *A deleted topic* returns, without the records that brokers have already deleted.
- *Users, ACLs, quotas and feature levels* have their former values. Revoke access again before clients connect.

A tiered partition cannot serve records that are only in the store if the rebuilt metadata lacks their upload. It keeps the objects and reports _tier-failing_. *mq tier claim* takes them back; see *mq-tiering*(7).

If the chosen node was not a voter, add it to *controllers* on the other nodes before you start them. An only controller with an empty disk would otherwise found a new cluster. Once the controllers have joined, *mq cluster leave* takes the vote from the chosen node.

A rebuilt quorum replaces the former one, even if that still works. If you have run the command by mistake, move that node's _metadata_ directory away before you start it.

If you have run the command on two nodes, the one that starts second joins the first. If both have served without reaching each other, one quorum ends when they meet, and its nodes set their newer records aside.

Until a partition has *min.insync.replicas* replicas again, it refuses writes with *acks=all*, and consumers may not see its newest records. Lower that setting if the other nodes will not return soon. The values in their files count again when they return.

# ACCEPTING A LOSS

A partition whose in-sync replicas are all lost stays offline. Start every broker that still has a replica. *mq leader elect --all --unclean --dry-run* says for each partition which broker would lead and which offsets would be lost. Without *--dry-run* it elects them.

An unclean election takes the most complete log of the live replicas. It waits up to 5 seconds for each to report. A log that is damaged or not reported ranks below one with records, and above an empty one.

If the last in-sync replica is damaged, it stays the leader and serves nothing. *mq cluster health* names the damaged file. Start the brokers of the other replicas. If none has all records, choose one of these:

- Set *unclean.leader.election.enable=true* on the topic, if another replica has records. That replica leads, and the damaged one is set aside. Then unset it again.
- Give up everything before the segment that follows the damage, with *mq topic trim* _TOPIC:N_ *--before* _OFFSET_. If the last segment is damaged, use *mq topic empty* _TOPIC:N_. The segments are set aside, so you can restore their intact records.

# RECORDS THAT WERE SET ASIDE

A broker deletes a replica only if its topic was deleted, or if a reassignment has moved all its records to other brokers. It moves any other replica that it no longer serves into _quarantine/_. The same goes for acknowledged records that a new leader lacks. *mq cluster health* reports both until you delete them. It also reports a replica that was reassigned while its broker was down for the upgrade from a release without _metadata-position_. On that node:

. *mq quarantine list* _DIR_ shows each path with its partition and offsets, and *mq log dump -r* _PATH_ prints the records.
. *mq quarantine restore* _PATH_ appends them to their partition, or with *--to* to another topic. *--from* skips the offsets that the partition still has. For an internal topic, reset the offsets of the groups instead.
. *mq quarantine delete* _PATH_ deletes them.

When a partition is deleted, files that mq did not make go to _quarantine/_. So does a partition directory that is a symbolic link; the files behind it stay.

# WHAT CANNOT BE DETECTED

- *Every node that knows better is down or restored too.* The running nodes then look like the cluster at the time of the backup. So start the nodes that were not restored first. A broker knows better only once it has written the file _metadata-position_, which older releases do not. A node that returns later sets its newer records aside, or refuses the older metadata. If it was killed, it may truncate its last few seconds without keeping them.
- *The only in-sync replica returns with less than it acknowledged*, from a snapshot of the running node. It leads, and the other replicas set the newer records aside in the same way. The same can follow if *durability* becomes *fsync* between a power cut and the next election.
- *A node starts with a clock that is ahead.* Retention then deletes early. A step of the clock while the node runs only delays retention, by at most the size of the step. Records that got their timestamps from a slow clock may expire by those.
- *The clock steps forward and stays there for 10 minutes.* The expiry of committed offsets then follows it, so offsets may expire early.
- *A restored quorum reuses a term.* Its first election skips a random number of terms, and about once in 65,536 times it picks a term that was used after the backup. A node may then miss the rollback.
- *A deletion looks like a missed recall* if the topic is no longer tiered, and a backup from before the deletion is restored while all replicas are down. The records come back; delete them again.
- *Compaction looks like a loss* if it has removed the whole leader epoch in which a returning replica ends. That replica logs *epoch-compacted* and sets records aside. Unless there was an unclean election, you can delete them.

# SEE ALSO

*mq-cluster-recover*(1), *mq-cluster-health*(1), *mq-leader-elect*(1), *mq-log-replay*(1), *mq-quarantine*(1), *mq-cluster*(7), *mq-upgrading*(7)
