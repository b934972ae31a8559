mq-topic-diff(1)

# NAME

mq-topic-diff - compare the settings and records of two topics

# SYNOPSIS

*mq topic diff* \[options] _TOPIC_ _TOPIC_

# DESCRIPTION

Lists each setting that differs and the first differing record of each partition, and exits with 6. Prints nothing if the topics are equal. Committed records are compared in order; their offsets may differ.

# ARGUMENTS

_TOPIC_
	the topic to read

_TOPIC_
	the topic to compare it with

# OPTIONS

*--no-records*
	skip the records; use only the partition count, replication factor and settings

*--no-times*
	ignore timestamps

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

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

*mq topic clone orders orders-kept && mq topic diff orders orders-kept*
	copy a topic and verify the copy

# SEE ALSO

*mq*(1), *mq-topic*(1)
