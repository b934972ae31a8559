mq-upgrading(7)

# NAME

mq-upgrading - upgrade a cluster without downtime, and what stays compatible

# ROLLING UPGRADE

Partitions stay available if they have more in-sync replicas than *min.insync.replicas*, and the cluster has at least three controllers. A single node is unavailable while it restarts.

. Check that *mq cluster health* exits with 0.
. Install the new release on one node, and restart that node. The Debian package restarts the service itself.
. Wait until its replicas are in sync again: *mq cluster health --wait 600*.
. Repeat steps 2 and 3 for every other node, including those that are only controllers.
. Raise the feature level, as described next.

# FEATURE LEVELS

Behavior that an older node would not understand stays off until you raise the feature *cluster.version*:

```
mq cluster features
mq cluster finalize cluster.version=4
```

The command is refused until every node runs the new release and is reachable. A new cluster starts at the highest level.

Level 1 turns on two protections:

- A node that was restored from an older copy of its disk cannot make the others lose committed records.
- All nodes enforce the same *min.insync.replicas*, *durability* and *unclean.leader.election.enable*.

Level 2 adds users, ACLs, quotas, tiered topics and *retention.policy*.

Level 3 adds nodes with several disks, and links to other clusters. Below it, a broker with several disks does not start.

Level 4 lets a link store what this cluster has taken over (*mq-migration*(7)). Below it, a link copies a deleted topic or ACL again, overwrites quotas, removes no ACL, and does not notice that a group was rolled back. ACLs that it copied earlier count as this cluster's own. Lowering the level forgets all of this.

*mq doctor* warns of the levels that are left to raise.

Share groups and streams groups have features of their own, which are raised in the same way. *share.version* 1 turns on
share groups, and 2 adds their dead letters. Neither feature can be lowered to 0 while a group of its type exists.

```
mq cluster finalize share.version=2 streams.version=1
```

# GOING BACK

Lower each level that you have raised to its value before the upgrade, while all nodes still run the new release. The
command is refused while the cluster uses a feature of a higher level, and says what to remove. This lowers all three to 0:

```
mq cluster finalize cluster.version=0 share.version=0 streams.version=0 --downgrade --yes
```

Then install the old release node by node, as in the rolling upgrade.

A cluster that was created at level 3 or 4 can go back to a release that knows level 2, if each broker has one directory and it
never had a link. Lower the level all the same: that keeps both features off while an old node runs.

Stop each node cleanly before you start the old release on it. A running node keeps recent records and offsets in
journals, and marks its data directory as format 2 until a clean stop. The old release refuses such a directory and changes
nothing. After a crash, run *mq log replay* _DIR_ of the new release first.

# NODES OF EARLIER RELEASES

- A broker detects restored metadata only once it has written the file _metadata-position_. If its release lacks that file, a replica that is reassigned while the broker is down for the upgrade is set aside (*mq-recovery*(7)).
- With *--kafka-env* and no setting for listeners, a node listens on the port of KAFKA\_ADVERTISED\_LISTENERS, where earlier releases used 9092. If a port mapping or a proxy leads to 9092, set KAFKA\_LISTENERS=PLAINTEXT://:9092 before the upgrade.
- A node that was open because it ignored a security setting now enforces it or refuses to start. That concerns a broker's KAFKA\_ variables without *--kafka-env*, a mounted server.properties, a protocol map for the default listener, misspelt keys, and a Deny in *apply.files* that can never match. Run *mq serve --check-config* of the new release first.
- If Kafka's settings advertise no host and the node's voter is at localhost, clients are sent to the machine's name, as in Kafka. To keep localhost, set advertised.listeners.
- *mq apply --dry-run* exits with 6 on what a Strimzi object does not declare. The pattern \* of *--prune* needs a declaration of that kind, and acls=User:\* covers that principal alone.
- *mq share redrive* needs Read on the group's topics, and *--force* for a copy that differs from its original.
- The chart refuses a password in *config*; pass it in *env*.
- A link of an earlier release may have set *unclean.leader.election.enable* on its topics. Unset it with *mq config*.
- A link reports a problem, and *mq link status* exits with 10, if this cluster gives more access than its source.
- Upgrade all nodes before *mq tier claim*. A broker of an earlier release takes no uploads back, and may delete one that the metadata lacks.

# COMPATIBILITY

A new release keeps these promises to the earlier ones:

- It opens their data directories, also after a crash, with all records, topic settings and committed offsets.
- It works in one cluster with nodes of the previous release, so a cluster upgrades node by node.
- It keeps their commands, flags, exit codes, JSON fields and their types, metric names, event ids, HTTP routes and protocol versions.
- It accepts their settings.

A release may add to all of these. The wording of help texts, messages and text tables may change, so scripts should use *-J* and exit codes.

# SEE ALSO

*mq-cluster-features*(1), *mq-cluster-finalize*(1), *mq-cluster*(7), *mq-recovery*(7)
