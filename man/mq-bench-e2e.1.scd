mq-bench-e2e(1)

# NAME

mq-bench-e2e - measure acknowledgement and end-to-end latency at a fixed rate

# SYNOPSIS

*mq bench e2e* \[options] _TOPIC_

# ARGUMENTS

_TOPIC_
	an existing topic; the benchmark writes records to it

# OPTIONS

*--rack* RACK
	the consumers' rack, for fetching from followers

*-J*, *--json*
	print each result as a line of JSON

*--size* SIZE
	size of each value: 100, 64k (default 1k)

*-n*, *--number* N
	stop after N records

*--seconds* TIME
	how long to run (default 10s without -n; a bare number is seconds)

*--rate* N
	records per second, sent on a fixed schedule (default: unlimited for produce, otherwise 1000)

*--acks* N
	acknowledgements to wait for: 0, 1 or all (default all)

*-z*, *--compression* CODEC
	the producer's compression codec (default none)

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
