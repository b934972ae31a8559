mq-broker-describe(1)

# NAME

mq-broker-describe - show the state, replicas and disk usage of a broker

# SYNOPSIS

*mq broker describe* \[options] _ID_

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

*mq broker describe 2*
	show broker 2

# SEE ALSO

*mq*(1), *mq-broker*(1)
