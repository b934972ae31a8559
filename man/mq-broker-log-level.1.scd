mq-broker-log-level(1)

# NAME

mq-broker-log-level - show or change the log level of a running broker

# SYNOPSIS

*mq broker log-level* \[options] _ID_ \[_LEVEL_]

# DESCRIPTION

A change lasts until the broker restarts.

# ARGUMENTS

_ID_
	a node id

_LEVEL_
	debug, info, warning or error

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

*mq broker log-level 1 debug*
	make broker 1 log more

# SEE ALSO

*mq*(1), *mq-broker*(1)
