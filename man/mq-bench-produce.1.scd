mq-bench-produce(1)

# NAME

mq-bench-produce - write records and measure throughput and the time to their acknowledgement

# SYNOPSIS

*mq bench produce* \[options] _TOPIC_

# ARGUMENTS

_TOPIC_
	a topic that is there; bench writes to it

# OPTIONS

*-J*, *--json*
	one line of JSON

*--size* BYTES
	of a value (default 1024)

*-n*, *--number* N
	records

*--seconds* N
	how long (default 10, without -n)

*--rate* N
	records a second, due at fixed times (produce: as fast as they go; otherwise 1000)

*--acks* N
	0, 1 or all (default all)

*-z*, *--compression* CODEC
	of the producer (default none)

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	where to ask first (default: $MQ\_BROKERS, a profile, localhost:9092)

*--request-timeout* MS
	for a connection and for each answer (default 10000)

*--profile* PROFILE
	take brokers and properties from it (mq help profiles)

*-X*, *--property* KEY=VALUE
	any librdkafka property, which wins; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show what librdkafka logs

# SEE ALSO

*mq*(1), *mq-bench*(1)
