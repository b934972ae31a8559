mq-explain-topic(1)

# NAME

mq-explain-topic - explain a topic's replication, speed, hot keys and retention

# SYNOPSIS

*mq explain topic* \[options] _TOPIC_

# DESCRIPTION

The findings also say what holds back read\_committed consumers, and which clients are refused or throttled.

# ARGUMENTS

_TOPIC_
	the name of the topic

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

*mq explain topic orders*
	check all partitions

*mq explain topic orders --key cust-7*
	find where a record is

# SEE ALSO

*mq*(1), *mq-explain*(1)
