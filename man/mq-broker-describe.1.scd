mq-broker-describe(1)

# NAME

mq-broker-describe - show what a broker is and what it carries

# SYNOPSIS

*mq broker describe* \[options] _ID_

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	where to ask first (default: $MQ\_BROKERS, a profile, localhost:9092)

*--request-timeout* MS
	for a connection and for each answer (default 10000)

*--profile* PROFILE
	take brokers and properties from it (mq help profiles)

*-X*, *--property* KEY=VALUE
	a property of the client; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show each request on stderr

# EXAMPLES

*mq broker describe 2*
	its state, its replicas, its disk

# SEE ALSO

*mq*(1), *mq-broker*(1)
