mq-bench-consume(1)

# NAME

mq-bench-consume - measure consume throughput from the beginning of a topic

# SYNOPSIS

*mq bench consume* \[options] _TOPIC_

# ARGUMENTS

_TOPIC_
	the topic to read

# OPTIONS

*-n*, *--number* N
	stop after N records

*--seconds* TIME
	stop after this time (a bare number is seconds)

*--rack* RACK
	the consumers' rack, for fetching from followers

*-J*, *--json*
	print each result as a line of JSON

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a librdkafka property, overriding flags; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	print librdkafka's log to stderr

# SEE ALSO

*mq*(1), *mq-bench*(1)
