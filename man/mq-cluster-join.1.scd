mq-cluster-join(1)

# NAME

mq-cluster-join - add a node to the voters of the controller quorum

# SYNOPSIS

*mq cluster join* \[options] _ID_

# DESCRIPTION

The node must be running and listed as an observer by 'mq cluster quorum'. A new node that was started with --controllers is an observer. The command refuses a node that is down or has not caught up. It does nothing if the node is already a voter.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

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

*mq cluster join 2*
	make node 2 a voter

# SEE ALSO

*mq*(1), *mq-cluster*(1)
