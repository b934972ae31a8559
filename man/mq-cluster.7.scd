mq-cluster(7)

# NAME

mq-cluster - start a cluster, and add, remove and replace its nodes

# DESCRIPTION

A cluster has one, three or five controllers. Three tolerate the failure of one, and five tolerate two. Each node needs its own id, data directory and addresses:

	```
	            producers, consumers, mq commands
	          |             |             |          --listen
	   +----:9092---+ +---:9192----+ +---:9292----+
	   | node 1     | | node 2     | | node 3     |
	   | broker     | | broker     | | broker     |
	   | controller | | controller | | controller |
	   +----:9093---+ +---:9193----+ +---:9293----+
	          |             |             |          --peer-listen
	          +-------------+-------------+
	            replication, metadata log
	```

The examples run on one machine, without authentication (*mq-security*(7)). On several machines, put the settings into each node's _/etc/mq/mq.toml_.

# STARTING A CLUSTER

Give every node the same list of controllers, with their peer addresses. A new cluster forms once all listed controllers run.

```
C=1@127.0.0.1:9093,2@127.0.0.1:9193,3@127.0.0.1:9293
mq serve --node-id 1 --data-dir n1 --listen 127.0.0.1:9092 --peer-listen 127.0.0.1:9093 --controllers $C &
mq serve --node-id 2 --data-dir n2 --listen 127.0.0.1:9192 --peer-listen 127.0.0.1:9193 --controllers $C &
mq serve --node-id 3 --data-dir n3 --listen 127.0.0.1:9292 --peer-listen 127.0.0.1:9293 --controllers $C &
```

When *mq broker list* shows all three, the cluster is ready:

```
$ mq topic create orders -p 6 -r 3
created orders (6 partitions, 3 replicas)
$ mq cluster health --wait 60
healthy: every partition has a leader and all replicas are in sync
```

With *broker.rack* set, the replicas of a partition are spread over the racks, and a consumer that sets client.rack reads from its own rack. If that replica fails, librdkafka 2.0 waits for it to return.

# RESTARTING A NODE

On SIGTERM a node hands over its leaderships before it stops. Restart one node at a time, and wait in between for *mq cluster health*, or for *mq ready --in-sync* (/readyz?in-sync) on that node. For longer maintenance, drain the broker first and resume it afterwards:

```
mq broker drain 2
mq broker resume 2
```

# ADDING A BROKER

Start it with the broker role and the same list. Once it runs, move partitions to it; none move by themselves.

```
mq serve --node-id 4 --roles broker --data-dir n4 --listen 127.0.0.1:9392 --peer-listen 127.0.0.1:9393 --controllers $C &
mq cluster balance --throttle 50M --wait 600 --yes
```

A broker that is not in the list of controllers may come back at another address. If the others reach it at another address than *peer.listen*, set *peer.advertise*.

# REPLACING A CONTROLLER

Start the new node with a new id. Its *--controllers* must list the existing controllers *and the new node itself*. Make it a voter once it appears in *mq cluster quorum*. Then remove the old voter.

```
mq serve --node-id 5 --roles controller --data-dir n5 --peer-listen 127.0.0.1:9493 --controllers $C,5@127.0.0.1:9493 &
mq cluster join 5
mq cluster leave 3 --yes
```

Remove dead voters first. Update the lists of the other nodes at their next restart. A node finds the quorum as long as one controller of its list runs.

# REMOVING A BROKER

If the node is a voter, run *mq cluster leave* first. Then move its replicas to the other brokers:

```
mq broker decommission 3 --yes
```

Stop the node, and repeat the command to remove it from the cluster:

```
mq broker decommission 3 --yes
```

# REPLACING A DISK

For one of several disks, see *mq-disks*(7). If the disk of *data.dir* is lost, start the node with its old id and an empty data directory. It copies its replicas from their leaders. A voter that is in its own list of controllers regains its vote when it has caught up. Any other voter needs *mq cluster join* _ID_, or *mq cluster leave* _ID_ if it is not to vote again. The cluster is unhealthy until then. Partitions that had their only replica on that disk need a backup; see *mq-recovery*(7). If their only replica is on another disk of the node, *mq leader elect --unclean* brings them back with their records.

# REPLACING A FROZEN MACHINE

Switch the old machine off before you start another one with its id. If the old process wakes up, it exits with the event *node-replaced* as soon as it reaches the controllers. Until then it can acknowledge records for partitions in which it was the only in-sync replica, and with *acks=1*. Those records are only in its own data directory, where *mq log dump* reads them.

# WHEN THE CONTROLLER CHANGES

The voters replace the active controller at once if its process exits, and after *controller.quorum.fetch.timeout.ms* (2 seconds) if it is only silent. For 30 seconds after a late heartbeat, they wait up to four times as long.

A busy node waits longer before it takes another for dead, and logs *node-overloaded*. *mq.toml*(5) gives the factors; *replica.lag.time.max.ms* is never extended.

A broker carries an admin request over to the next controller, and the request takes effect once. After REQUEST_TIMED_OUT, it may or may not have taken effect.

# WHEN A NODE STALLS

A node is stalled when its disk, one of its shards or its copy of the metadata has made no progress for *node.stall.timeout.ms* (15 seconds). Idle nodes test their disks too.

- A stalled active controller hands its role to another voter. So does one that has no space for the metadata log.
- A stalled broker leaves the ISRs and hands over each partition that another replica can take without a loss. If it leads nothing afterwards, it is fenced. While its metadata is out of date, it disconnects clients that ask for metadata.
- /readyz fails on such a broker. /livez fails only for a stuck shard, because a restart does not repair a disk.

A node gives up nothing while all other nodes are slow too. It takes part again when it has kept up for two thirds of the timeout. A client whose connection is on a stuck shard waits for its own request timeout.

A broker whose syncs keep taking over a second is treated in the same way, unless a partition would then have too few in-sync replicas. It stays out of the ISRs until its disk is fast again.

# WHEN A LEADER IS CUT OFF

A leader stops serving a partition when it has heard neither from the controllers nor from an in-sync follower for 20 seconds: twice *broker.session.timeout.ms* plus *replica.lag.time.max.ms*. It logs leader-cut-off. If none of its partitions has a follower left, it also fails /readyz, and its clients look for the new leader at another broker. A broker that has lost only the controllers goes on, and so does a partition with one replica.

# SEE ALSO

*mq-broker*(1), *mq-reassign*(1), *mq-production*(7), *mq-troubleshooting*(7), *mq-upgrading*(7)
