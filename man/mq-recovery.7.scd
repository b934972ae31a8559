mq-recovery(7)

# NAME

mq-recovery - back up and restore a node, and rebuild a lost quorum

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
- It is the only in-sync or eligible replica.
- You ask for it with *mq leader elect --unclean*, or the topic allows unclean elections.

*mq cluster health* names the broker that a partition waits for. While a partition has a leader, an unverified replica is shown as out of sync until it has caught up with that leader.

A restored voter gets the missing metadata from the active controller. The voters remember how much of the metadata log each of them has acknowledged, and do not count the vote of one that has less, unless all voters agree.

# WHAT CANNOT BE DETECTED

- The restored node was the only in-sync replica of a partition, for example with *min.insync.replicas=1*. It leads, and the others truncate their logs. They keep the committed records that they remove in files beside the log, log an error, and show it in *mq cluster health* until you delete those files. A replica stores its high watermark every few seconds, so one that was killed may truncate its newest committed records without keeping them.
- Two replicas of a partition are restored together, and are compared before the third one starts. Start the nodes that were not restored first.
- A voter is restored while the voter with the newest metadata is down, and the third voter has been away since the backup. The two then look like the cluster at the time of the backup, and elect a controller. When the newest voter returns, it stops with an error and keeps its log. To keep its metadata, stop all nodes and rebuild the quorum from it. To give that metadata up, move its *metadata* directory away and start it.
- The only voter is restored. Brokers that hold newer metadata stop with an error and keep their logs; the same two remedies apply.
- *durability* is changed from *page-cache* to *fsync* between a power cut and the next election. Two logs are then compared instead of all.
- A topic is no longer tiered, records are deleted from one of its idle partitions, and a backup from before the deletion is restored while all replicas are down. The deletion looks like a recall that the other replicas have missed, so the records come back. Delete them again.
- Compaction has removed all records of a leader epoch, the leader has copied its log since, and a returning replica still ends in that epoch. This looks like a loss, so the replica keeps its records aside and reports them. It logs *epoch-compacted* first. Unless there was an unclean election, delete those files.
- Part of a directory is restored, or a node without a cluster is restored.

# AFTER A CRASH

After a power cut, the newest acknowledged records may be only in the node's journal, the directory _journal_ in its data directory. The next start copies them into the segments. Never delete the journal. Before you copy single partitions from a crashed node or read them with Kafka's tools, run *mq log replay* _DIR_.

A node refuses to start if its journal is damaged or missing. *mq log replay --accept-loss* _DIR_ saves the records that continue each log without a gap. The node's replicas are then unverified, and copy what they lack from the others. A partition without another replica may have lost its newest records.

# REBUILDING A LOST QUORUM

If most voters have lost their disks, no controller can be elected:

```
stop 2; stop 3; rm -r n2 n3
```

Stop every node. Run *mq cluster recover --dry-run* on each survivor, and choose the one with the highest term, then the highest entry. The output says what may be lost. Rebuild the quorum on that node only, and start it first:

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

The other nodes join as observers, with empty disks or with their old ones, and *mq cluster join* makes them voters. A node that still has the former metadata log moves it to *quarantine/* as soon as it reaches the rebuilt quorum. If that node was already serving clients, it exits, and joins at its next start. Former voters that cannot reach the rebuilt quorum cannot learn of it, so keep them stopped until they can.

Until a partition has *min.insync.replicas* replicas again, it refuses writes with *acks=all*, and consumers may not see its newest records. Lower that setting if the other nodes will not return soon.

A partition whose in-sync replicas were all on lost nodes stays offline. *mq leader elect --unclean* accepts the loss.

# SEE ALSO

*mq-cluster-recover*(1), *mq-cluster-health*(1), *mq-log-replay*(1), *mq-cluster*(7), *mq-upgrading*(7)
