mq-topic-empty(1)

# NAME

mq-topic-empty - delete all records and keep the topic

# SYNOPSIS

*mq topic empty* \[options] _TOPIC_

# DESCRIPTION

Settings and the offsets of groups stay, and new records count on from the old end. It cannot be undone.

# ARGUMENTS

_TOPIC_
	TOPIC, or TOPIC:0,3 for some of its partitions

# OPTIONS

*-y*, *--yes*
	do not ask

*--dry-run*
	check and say what would happen, change nothing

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

*mq topic empty orders --yes*
	between two runs of a test

# SEE ALSO

*mq*(1), *mq-topic*(1)
