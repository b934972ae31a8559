mq-broker(1)

# NAME

mq-broker - list, drain and decommission brokers

# COMMANDS

*mq-broker-check-empty*(1)
	Check that brokers hold no replicas.

*mq-broker-decommission*(1)
	Move all replicas off a broker and remove it from the cluster.

*mq-broker-describe*(1)
	Show the state, replicas and disk usage of a broker.

*mq-broker-disks*(1)
	Show the size and free space of each log directory.

*mq-broker-drain*(1)
	Move partition leadership off a broker.

*mq-broker-list*(1)
	List brokers with their leader and replica counts.

*mq-broker-log-level*(1)
	Show or change the log level of a running broker.

*mq-broker-resume*(1)
	Let a drained broker lead partitions again.


# SEE ALSO

*mq*(1)
