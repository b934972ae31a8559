mq-topic-diff(1)

# NAME

mq-topic-diff - compare the settings and records of two topics

# SYNOPSIS

*mq topic diff* \[options] _TOPIC_ _TOPIC_

# DESCRIPTION

Lists each setting that differs, and for each partition the first record that does, and then ends with 6. Equal topics print nothing. Committed records are compared in their order, whatever their offsets.

# ARGUMENTS

_TOPIC_
	the topic

_TOPIC_
	the second one

# OPTIONS

*--no-records*
	only partitions, replicas and settings

*--no-times*
	timestamps may differ

*--format* text|json|yaml|csv
	the form of the table (default text)

*-J*, *--json*
	JSON lines

*--no-headers*
	leave out the names of the columns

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

*mq topic clone orders orders-kept && mq topic diff orders orders-kept*
	a copy, checked

# SEE ALSO

*mq*(1), *mq-topic*(1)
