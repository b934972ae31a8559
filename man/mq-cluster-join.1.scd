mq-cluster-join(1)

# NAME

mq-cluster-join - let a node vote on the metadata

# SYNOPSIS

*mq cluster join* \[options] _ID_

# DESCRIPTION

The node runs already and has the metadata log, as an observer (mq cluster quorum): one that was added with --controllers, or a voter that has lost its data directory.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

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

*mq cluster join 2*
	after node 2 has got a new disk

# SEE ALSO

*mq*(1), *mq-cluster*(1)
