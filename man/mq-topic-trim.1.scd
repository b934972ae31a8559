mq-topic-trim(1)

# NAME

mq-topic-trim - delete the oldest records

# SYNOPSIS

*mq topic trim* \[options] _TOPIC_

# DESCRIPTION

The others keep their offsets. It cannot be undone. Brokers refuse it for a topic that is only compacted.

# ARGUMENTS

_TOPIC_
	TOPIC, or TOPIC:0,3 for some of its partitions

# OPTIONS

*--before* POINT
	the first record to keep (mq help offsets)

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

*mq topic trim orders --before @-7d --dry-run*
	what keeping a week would delete

*mq topic trim orders:0 --before -3 --yes*
	keep the last three of one partition

# SEE ALSO

*mq*(1), *mq-topic*(1)
