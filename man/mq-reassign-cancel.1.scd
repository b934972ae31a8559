mq-reassign-cancel(1)

# NAME

mq-reassign-cancel - go back to the replicas before a reassignment

# SYNOPSIS

*mq reassign cancel* \[options] \[_TOPIC\[:N,...]_...]

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--all*
	all that are under way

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

*mq reassign cancel --all*
	every one

# SEE ALSO

*mq*(1), *mq-reassign*(1)
