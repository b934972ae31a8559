mq-cluster-leave(1)

# NAME

mq-cluster-leave - take a node's vote on the metadata

# SYNOPSIS

*mq cluster leave* \[options] _ID_

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*-y*, *--yes*
	do not ask

*--dry-run*
	check and say what would happen, change nothing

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

*mq cluster leave 2*
	before node 2 is switched off for good

# SEE ALSO

*mq*(1), *mq-cluster*(1)
