mq-broker-decommission(1)

# NAME

mq-broker-decommission - move all replicas off a broker and remove it from the cluster

# SYNOPSIS

*mq broker decommission* \[options] _ID_

# DESCRIPTION

Drains the broker, reassigns its replicas to the least loaded brokers across racks, and waits until the new replicas are in sync. Then stop the broker and run the command again to unregister it. The command also works for a broker that is already down. It refuses to run if fewer brokers would remain than a partition has replicas, or if the quorum needs the broker's vote.

If the command is interrupted or times out, run it again to continue. To keep the broker instead, run 'mq reassign cancel --all' and 'mq broker resume ID'.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*--wait* TIME
	how long to wait for the replicas to move; a bare number is seconds (default 1d)

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq broker decommission 4 --yes*
	run it once before and once after stopping broker 4

# SEE ALSO

*mq*(1), *mq-broker*(1)
