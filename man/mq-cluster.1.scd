mq-cluster(1)

# NAME

mq-cluster - inspect the cluster and manage its controller quorum

# COMMANDS

*mq-cluster-api-versions*(1)
	List the APIs and versions that a broker supports.

*mq-cluster-balance*(1)
	Spread replicas and leaders evenly over the brokers.

*mq-cluster-events*(1)
	Show recent changes to brokers, leaders, replicas and topics.

*mq-cluster-features*(1)
	List feature levels.

*mq-cluster-finalize*(1)
	Upgrade or downgrade feature levels.

*mq-cluster-health*(1)
	Check the quorum, the brokers and every partition.

*mq-cluster-id*(1)
	Print the cluster id.

*mq-cluster-info*(1)
	Show the cluster id and the number of brokers, topics and partitions.

*mq-cluster-join*(1)
	Add a node to the voters of the controller quorum.

*mq-cluster-leave*(1)
	Remove a node from the voters of the controller quorum.

*mq-cluster-quorum*(1)
	Show the voters and observers of the controller quorum, and their lag.

*mq-cluster-recover*(1)
	Rebuild the quorum from one stopped node after most controllers are lost or restored.


# SEE ALSO

*mq*(1)
