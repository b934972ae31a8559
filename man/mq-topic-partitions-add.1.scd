mq-topic-partitions-add(1)

# NAME

mq-topic-partitions-add - add partitions to a topic

# SYNOPSIS

*mq topic partitions add* \[options] _TOPIC_ _N_

# DESCRIPTION

Existing records stay in their partitions, but most keys map to a different partition afterwards. The change cannot be undone. In a script that may run twice, set the total with 'mq topic alter --partitions' instead.

# ARGUMENTS

_TOPIC_
	the topic name

_N_
	the number of partitions to add

# OPTIONS

*--dry-run*
	show what would happen without changing anything

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq topic partitions add orders 2*
	add two partitions, so that two more consumers can share the topic

# SEE ALSO

*mq*(1), *mq-topic-partitions*(1)
