mq-topic-partitions-add(1)

# NAME

mq-topic-partitions-add - add so many partitions

# SYNOPSIS

*mq topic partitions add* \[options] _TOPIC_ _N_

# DESCRIPTION

Records stay where they are, and most keys go to another partition from then on. It cannot be undone. A script that may run twice names the total: mq topic alter --partitions.

# ARGUMENTS

_TOPIC_
	the topic

_N_
	how many more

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

*mq topic partitions add orders 2*
	room for two more consumers

# SEE ALSO

*mq*(1), *mq-topic-partitions*(1)
