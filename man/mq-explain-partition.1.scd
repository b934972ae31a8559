mq-explain-partition(1)

# NAME

mq-explain-partition - explain who leads a partition, and why its ISR changed

# SYNOPSIS

*mq explain partition* \[options] _TOPIC:N_

# DESCRIPTION

The findings are those of 'mq explain topic', for one partition.

# ARGUMENTS

_TOPIC:N_
	the topic and the number of the partition

# OPTIONS

*--key* TEXT
	find the record with this key instead

*--offset* N
	find the record at this offset instead

*-J*, *--json*
	print JSON lines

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

*mq explain partition orders:0*
	show the leader and what retention deletes next

*mq explain partition orders:0 --offset 42*
	find the segment that holds a record

# SEE ALSO

*mq*(1), *mq-explain*(1)
