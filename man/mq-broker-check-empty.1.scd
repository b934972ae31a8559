mq-broker-check-empty(1)

# NAME

mq-broker-check-empty - check that brokers hold no replicas

# SYNOPSIS

*mq broker check-empty* \[options] _ID_...

# DESCRIPTION

Exits with 6 if a replica is assigned to one of the brokers, whether it runs or not. The command sees only topics that the user may describe. The Helm chart runs it before it removes brokers.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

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

*mq broker check-empty 101 102*
	before their machines are switched off

# SEE ALSO

*mq*(1), *mq-broker*(1)
