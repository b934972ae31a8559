mq-topic-keys(1)

# NAME

mq-topic-keys - show the keys that have the most records

# SYNOPSIS

*mq topic keys* \[options] _TOPIC_

# DESCRIPTION

With the bytes of their values, and a partition that has them. The counts are exact, so every key is kept in memory; -o narrows a large topic.

# ARGUMENTS

_TOPIC_
	the topic

# OPTIONS

*-n*, *--number* N
	how many (default 10)

*-o*, *--offset* RANGE
	only this part (mq help offsets)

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

*mq topic keys orders -o -10000*
	what makes a partition hot

# SEE ALSO

*mq*(1), *mq-topic*(1)
