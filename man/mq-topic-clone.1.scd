mq-topic-clone(1)

# NAME

mq-topic-clone - make a new topic with the settings and records of another

# SYNOPSIS

*mq topic clone* \[options] _TOPIC_ _NAME_

# DESCRIPTION

Committed records keep their partition, order, key, headers and time; their offsets begin at 0 and have no gaps. A clone that fails is left as far as it got.

# ARGUMENTS

_TOPIC_
	the topic

_NAME_
	of the new one

# OPTIONS

*-o*, *--offset* RANGE
	only this part (mq help offsets)

*--no-records*
	only partitions, replicas and settings

*--dry-run*
	check and say what would happen, change nothing

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	where to ask first (default: $MQ\_BROKERS, a profile, localhost:9092)

*--request-timeout* MS
	for a connection and for each answer (default 10000)

*--profile* PROFILE
	take brokers and properties from it (mq help profiles)

*-X*, *--property* KEY=VALUE
	a property of the client; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show each request on stderr

# EXAMPLES

*mq topic clone orders orders-trial*
	a copy to try something on

# SEE ALSO

*mq*(1), *mq-topic*(1)
