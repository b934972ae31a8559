mq-config-set(1)

# NAME

mq-config-set - change settings

# SYNOPSIS

*mq config set* \[options] \[_KEY=VALUE_...]

# ARGUMENTS

_KEY=VALUE_
	what to set

# OPTIONS

*-d*, *--delete* KEY
	back to the default (may be repeated)

*--dry-run*
	check and say what would happen, change nothing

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

*mq config set -t orders retention.ms=86400000*
	keep a day

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
