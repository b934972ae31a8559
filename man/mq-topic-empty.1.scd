mq-topic-empty(1)

# NAME

mq-topic-empty - delete all records and keep the topic

# SYNOPSIS

*mq topic empty* \[options] _TOPIC_

# DESCRIPTION

The topic's settings and the committed offsets of groups are kept. New records continue at the old end offset. The deletion cannot be undone.

# ARGUMENTS

_TOPIC_
	TOPIC, or TOPIC:0,3 for some of its partitions

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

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

*mq topic empty orders --yes*
	empty a topic between two test runs

# SEE ALSO

*mq*(1), *mq-topic*(1)
