mq-leader-transfer(1)

# NAME

mq-leader-transfer - let a chosen replica lead

# SYNOPSIS

*mq leader transfer* \[options] _TOPIC\[:N,...]_...

# DESCRIPTION

The broker must be in sync. It becomes the preferred replica, so that balancing does not undo it; nothing is copied.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--to* ID
	the broker that leads then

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

*mq reassign move orders:0 --to 1,2,3 --wait 60 && mq leader transfer orders:0 --to 2*
	on three brokers, led by the second

# SEE ALSO

*mq*(1), *mq-leader*(1)
