mq-topic-keys(1)

# NAME

mq-topic-keys - show the keys that have the most records

# SYNOPSIS

*mq topic keys* \[options] _TOPIC_

# DESCRIPTION

For each key, shows the number of records, the total size of their values and one partition that holds the key. The counts are exact, so all keys are kept in memory; use -o to limit the range on a large topic.

# ARGUMENTS

_TOPIC_
	the topic to read

# OPTIONS

*-n*, *--number* N
	number of keys to show (default 10)

*-o*, *--offset* RANGE
	read only this range (mq help offsets)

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

*mq topic keys orders -o -10000*
	find the keys that make a partition hot

# SEE ALSO

*mq*(1), *mq-topic*(1)
