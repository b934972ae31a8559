mq-config-get(1)

# NAME

mq-config-get - print the values of settings, one a line

# SYNOPSIS

*mq config get* \[options] _KEY_...

# ARGUMENTS

_KEY_
	such as retention.ms

# OPTIONS

*-t*, *--topic* TOPIC
	of this topic

*--broker* ID
	of this broker

*--all-brokers*
	the cluster-wide default of all brokers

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

*mq config get -t orders retention.ms*
	one value

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
