mq-bench-consume(1)

# NAME

mq-bench-consume - read a topic from its start and measure throughput

# SYNOPSIS

*mq bench consume* \[options] _TOPIC_

# ARGUMENTS

_TOPIC_
	what to read

# OPTIONS

*-n*, *--number* N
	records

*--seconds* N
	at most so long

*--rack* RACK
	of the readers

*-J*, *--json*
	one line of JSON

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
