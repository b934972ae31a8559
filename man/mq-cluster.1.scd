mq-cluster(1)

# NAME

mq-cluster - show the cluster and change its quorum

# COMMANDS

*mq-cluster-api-versions*(1)
	List the requests that a broker serves, with their versions.

*mq-cluster-balance*(1)
	Even out replicas and leaders over the brokers.

*mq-cluster-events*(1)
	Show what has happened to brokers, leaders, replicas and topics, and why.

*mq-cluster-features*(1)
	Show what the cluster may be told to do otherwise, and what its brokers support.

*mq-cluster-finalize*(1)
	Put a level of a feature into force.

*mq-cluster-health*(1)
	Say whether every partition has its leader and replicas.

*mq-cluster-id*(1)
	Print the cluster's id.

*mq-cluster-info*(1)
	Show the cluster's id and size.

*mq-cluster-join*(1)
	Let a node vote on the metadata.

*mq-cluster-leave*(1)
	Take a node's vote on the metadata.

*mq-cluster-quorum*(1)
	Show who votes on the metadata and how far each node has come.


# SEE ALSO

*mq*(1)
