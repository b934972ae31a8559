mq-troubleshooting(7)

# NAME

mq-troubleshooting - what to run when a disk is full, a node is down or a group lags

# START HERE

Run *mq explain*. It changes nothing, ranks what it finds, and names the next command. Afterwards, *mq cluster health* tells whether every node and replica works again. *mq doctor* reviews addresses and settings. *mq debug bundle* collects the evidence for a bug report.

# A DISK IS FULL

Producers get KAFKA_STORAGE_ERROR, and consumers go on. Find the disk and the topic:

```
$ mq broker disks
BROKER  DIRECTORY  STATE   REPLICAS   SIZE   FREE  TOTAL
     1  /mnt/n1    online         2  66 MB  29 kB  67 MB
...
$ mq topic list --sort bytes
NAME    PARTITIONS  REPLICAS  BYTES
clicks           1         3  66 MB
orders           1         3  989 B
```

Add space, or delete old records for good. *--before @-24h* keeps one day, and this keeps ten records of each partition:

```
$ mq topic trim clicks --before -10 --yes
PARTITION  OLD START  NEW START
        0          0        115
$ mq cluster health --wait 60
healthy: every partition has a leader and all replicas are in sync
```

Writes resume by themselves. A trim frees only whole segments (*segment.bytes*, 1 GiB by default); *mq topic delete* frees everything. Never delete a partition's files yourself. To prevent a repeat, set the topic's *retention.bytes*, or give its producer a quota.

A broker refuses producers below *disk.free.min.bytes*, and hands its partitions to in-sync replicas with more space. Groups, the ends of transactions, retention and deletions keep working, even if all disks are full. If another disk of the broker has room, run *mq disk balance* _ID_.

# A NODE IS DOWN

```
$ mq cluster health
the controller quorum cannot count on all of its voters (voter-unavailable)
  node 3: it does not respond to the active controller
brokers that are down: 3
2 partitions are under-replicated
  clicks-0: replicas 2,3,1, in sync 2,1
  orders-0: replicas 1,2,3, in sync 1,2
```

Clients still work while partitions are only under-replicated. Do not stop another node. On the failed one, read *journalctl -u mq -p warning*, repair the cause, and start it:

```
$ systemctl start mq
$ mq cluster health --wait 600
healthy: every partition has a leader and all replicas are in sync
```

If its disk is lost, see REPLACING A DISK in *mq-cluster*(7). If it refuses to start, see *mq-recovery*(7).

# SEVERAL NODES ARE DOWN

```
$ mq cluster health
the cluster has no controller quorum (no-quorum)
  node 1 reaches only 1 of the 3 voters
...
```

Without a quorum, no leader can be elected. Start the nodes that are down; an offline partition also waits for one of them. Only if they are lost for good, follow *mq-recovery*(7), which can lose records.

# A GROUP LAGS

Run this twice, a few seconds apart:

```
$ mq group lag billing
TOPIC   PARTITION  COMMITTED  END  LAG  SECONDS  MEMBER
orders          0         41  100   59   22.213  -
```

- MEMBER is a dash: no consumer runs. Start one.
- COMMITTED stands still: the consumer hangs, or fails at that record. An open transaction also blocks it; see *mq txn producers --open*.
- COMMITTED moves, but LAG grows: add consumers, up to one for each partition.

*mq explain group billing* tells these cases apart, and also finds rebalances.

# SKIP A BAD RECORD

Stop the group's consumers. Save the record at the COMMITTED offset, and move the group past it:

```
$ mq consume orders -p 0 -o 41 -n 1 -J > bad.json
$ mq group seek billing orders:0=stored+1
TOPIC   PARTITION  FROM  TO  CHANGE
orders          0    41  42      +1
```

Then start the consumers. Do not leave out *stored*: a bare +1 counts from the start of the log. A share group gives a record up by itself; see *mq-queues*(7).

# A CLIENT CANNOT CONNECT, OR IS DENIED

Run this on the client's machine. Clients must reach every advertised address:

```
$ mq doctor
...
  broker 1 at 127.0.0.1:9092: responds
  broker 2 at 127.0.0.1:9192: responds
  broker 3 at 127.0.0.1:9292: responds
...
```

If one does not respond, correct that broker's *advertised.listeners* or the firewall. For failed logins, denials and throttling, run *mq explain client* _NAME_.

# WRITES ARE SLOW

*mq explain topic* _TOPIC_ names the slow disk or follower. *mq broker drain* _ID_ moves leadership off that broker.

# SEE ALSO

*mq-explain*(7), *mq-health*(7), *mq-monitoring*(7), *mq-recovery*(7)
