mq-health(7)

# NAME

mq-health - the conditions that make a cluster unhealthy

# DESCRIPTION

Each node keeps a list of its current conditions. 'mq cluster health' and 'mq doctor' collect the lists of all brokers. A node with http.listen also shows its list in /readyz?verbose and counts it in the metrics mq\_health\_problems and mq\_health\_warnings. The HTTP status of /readyz depends only on the node itself, so a cluster-wide problem does not take every broker out of a load balancer.

The commands cannot ask a dedicated controller, because it has no Kafka listener. The brokers report whether it can vote; scrape its metrics for the rest. With Apache Kafka, the commands check only the quorum, the brokers and the partitions.

Health and 'mq doctor' show the same diagnosis, but answer different questions. The cluster is unhealthy while a node or a replica is not doing its work, which includes a follower that is catching up. A fenced broker without replicas or a vote leaves it healthy. 'mq doctor' also reports risks in the layout, disks and settings. With only one broker, 'mq cluster health' does not try the advertised address, so that it works inside a container.

# TERMS

_no-quorum_
	no controller has the support of a majority of the voters. Topics cannot be changed and no leader can be elected. Start the controllers that are down. If a majority is permanently lost, follow 'mq help recovery'

_writes-refused_
	a node rejects writes because its disk is full or nearly full. Free or add space, lower the retention, or delete topics. Writes resume automatically

_log-directory-failed_
	a write or fsync failed, and the node no longer uses the directory. Check the disk, then restart the node

_disk-failed_, _disk-hung_, _disk-missing_
	one of several disks is offline, and the node goes on with the others. Repair or replace it as 'mq help disks' describes

_replicas-offline_
	replicas are corrupt or could not be opened, or their files have disappeared. Each shard looks for the files of about 200 logs a second. The broker's log has the reason

_coordinator-not-loaded_
	a partition of \_\_consumer\_offsets or \_\_transaction\_state failed to load, or its load has made no progress for 10 seconds. Its groups or transactional ids are unavailable

_high-watermark-stalled_
	producers are waiting, but the partition's high watermark has not advanced for 5 seconds. A follower or a disk is stuck

_committed-records-set-aside_
	a broker keeps records that the cluster may lack, for example after an unclean election or a rebuilt quorum. On its node, 'mq quarantine list' shows them and 'mq quarantine restore' produces them again. The condition ends with 'mq quarantine delete'

_shard-unresponsive_
	an event loop of the node did not report its state within 3 seconds

_node-stalled_
	a node's disk, one of its shards or its metadata has made no progress for a third of node.stall.timeout.ms, or a broker has stopped sending heartbeats without a shutdown. An overloaded node waits longer for metadata. See 'mq help cluster'

_voter-unavailable_
	a voter is down, stalled, out of space or behind, or has not regained its vote after a disk change. Do not stop another voter. Repair the node, or remove it with 'mq cluster leave' if it is lost for good

_partitions-offline_
	partitions have no leader. Each entry says what the controller is waiting for

_partitions-under-min-isr_
	partitions reject acks=all because fewer than min.insync.replicas replicas are in sync

_broker-fenced_
	a registered broker has no session with the controller

_broker-unreachable_
	the command cannot reach the advertised address of a broker, or another broker answers there. Check that the broker runs, its advertised.listeners, and the firewall. In the HTTP API, the answering broker cannot reach its peer port

_broker-missing_
	a broker has replicas, but Metadata gives clients no address for it. It is down, or lacks a listener of the name that the command uses. Health counts it as down

_address-closed_
	a broker advertises the host that it listens on, with a port that refuses its own connection. Correct advertised.listeners, then restart that broker. The HTTP API and 'mq explain' report it

_address-unconfirmed_
	a warning of /health and /doctor: another kind of advertised address refuses the broker's own connection. That is normal behind a port mapping. Run 'mq doctor' where the clients are

_address-shared_
	two running brokers advertise the same address, so clients cannot reach the partitions of one of them. Correct advertised.listeners, then restart that broker

_tier-unreadable_
	a consumer has asked for records that only tiered storage has, and the store has failed or an object is missing or damaged. The consumer waits and retries. Run 'mq tier verify'

_tier-failing_
	an operation on the store has failed and is being retried, a broker sees the wrong store, another cluster uses the same objects, or a broker with tiered replicas has no remote.log.storage.url. Local retention deletes only uploaded records, so disk usage grows. See 'mq help tiering'

_link-late-writes_
	a producer wrote to the source after the topic was promoted, so only the source has the named offsets. Move that producer, and copy its records by hand. The condition ends when the link is deleted

_link-stopped_
	a linked topic is no longer copied, because its source has lost records, was recreated or is damaged. The entry has the reason and the command that continues. See 'mq help migration'

_link-failing_
	a link cannot reach its source, log in, read or append. It retries, and continues by itself

_link-incomplete_
	a warning: a topic is paused or left out, a promotion or return is unfinished, the link's login lacks a permission, or the source of promoted topics does not respond. Exclude a topic that you do not want. Delete the link only when its source is retired for good

_link-lagging_
	a warning: a linked partition is over 10 minutes behind and is not catching up

_plugin-hung_
	calls into a plugin have passed their deadline and have not returned. The node goes on without their results. Repair or remove the plugin, then restart the node

_retention-policy-failed_
	a topic's retention.policy is not loaded on the leader, has failed, or lacks the offsets of a group. Retention deletes nothing from the topic, so its disk usage grows

_plugin-failing_
	a warning: the latest call of some operation of a plugin failed within the last minute. The entry has the plugin's reason

_settings-disagree_
	a warning: nodes are configured with different values of min.insync.replicas, durability or unclean.leader.election.enable. The cluster enforces the safest value

_disk-forgotten_
	a warning: a disk was given up. Mount an empty one at its path, or remove the path from log.dirs

_disk-move-failed_
	a warning: a replica could not move to another disk, and stays where it was. Repeat the move, or clear it with 'mq disk cancel'

_cleanup-paused_
	a warning: log.cleanup.paused is set, as it is after the quorum was rebuilt. Retention and compaction delete nothing, so disk usage grows. Check the settings of the topics, then unset it as 'mq help recovery' describes

_certificate-expired_
	the certificate of a port has expired or is not valid yet, so new connections fail. Renew it as 'mq help security' describes

_certificate-expiring_
	a warning: a certificate or a trusted authority expires within 30 days

_certificate-reload-failed_
	a warning: the key or certificate files of a port have changed and cannot be used. The port keeps the previous ones, but the node would not start with these files

_peer-port-open_
	a warning: peer.tls is accept or call, which are steps of a migration. Anyone who reaches peer.listen can still act as a node

_conditions-denied_
	a warning: the user lacks Describe on the cluster, so the brokers do not report their conditions to it

_security-incomplete_
	a warning: a secured node also has a plaintext listener, has no authorizer, has User:ANONYMOUS as a super user, or allows everyone where no ACL exists

# EXAMPLES

*mq cluster health -J | jq .conditions*
	list the current conditions

# SEE ALSO

*mq*(1)
