mq-reassign-move(1)

# NAME

mq-reassign-move - move partitions to other brokers, or change their number of replicas

# SYNOPSIS

*mq reassign move* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

The new replicas are filled first; when all of them are in sync the old ones go. Leaders are spread over the named brokers.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--to* ID,...
	the brokers that hold each of them then

*--throttle* BYTES|off
	per second, to and from each broker, such as 50M; holds for all moves until it is changed

*--wait* SECONDS
	until all have moved, at most so long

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

*mq reassign move orders --to 1,2,4*
	three replicas, on these brokers

# SEE ALSO

*mq*(1), *mq-reassign*(1)
