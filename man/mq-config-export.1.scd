mq-config-export(1)

# NAME

mq-config-export - print what was set as KEY=VALUE lines

# SYNOPSIS

*mq config export* \[options]

# OPTIONS

*--all*
	also defaults and what a broker was started with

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

*mq config export -t orders | mq config import -t payments -*
	the same settings for another topic

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
