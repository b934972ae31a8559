mq-reassign-apply(1)

# NAME

mq-reassign-apply - move replicas as a plan says

# SYNOPSIS

*mq reassign apply* \[options] \[_FILE_]

# DESCRIPTION

The plan comes from mq reassign plan, from kafka-reassign-partitions, or is written by hand. New replicas are filled first; when all of a partition are in sync the old ones go. A partition that moves already moves to the new place instead. Run again it goes on with what is not there yet.

With --wait it exits with 3 when the time is over (the moves go on), and with 6 when another reassignment came between.

# ARGUMENTS

_FILE_
	the plan; - or nothing: stdin

# OPTIONS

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

*mq reassign apply plan.json --wait 3600*
	and see it through

# SEE ALSO

*mq*(1), *mq-reassign*(1)
