mq-broker-drain(1)

# NAME

mq-broker-drain - move partition leadership off a broker

# SYNOPSIS

*mq broker drain* \[options] _ID_

# DESCRIPTION

A drained broker keeps its replicas, but leads a partition only if no other in-sync replica can. It stays drained until 'mq broker resume'. Exits with 3 if it still leads partitions when --wait ends.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*--wait* TIME
	how long to wait for leadership to move; a bare number is seconds (default 10)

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

*mq broker drain 2*
	prepare broker 2 for maintenance

# SEE ALSO

*mq*(1), *mq-broker*(1)
