mq-group-lag(1)

# NAME

mq-group-lag - show how far a group is behind, in records and in seconds

# SYNOPSIS

*mq group lag* \[options] _GROUP_ \[_TOPIC_...]

# DESCRIPTION

Lag is counted in records and in seconds. Records: the end of the partition minus the committed offset; records of open and aborted transactions and transaction markers have offsets too and count. Seconds: now minus the time at which the broker appended the first record that is not committed; 0 when there is none, - when it is not known. With message.timestamp.type=LogAppendTime that is the broker's time; otherwise it is the largest timestamp of the batch with that record, which its producer gave.

# ARGUMENTS

_GROUP_
	the group

_TOPIC_
	only these topics (default: all of the group)

# OPTIONS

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

*mq group lag billing -J | jq 'select(.lagSeconds > 60)'*
	partitions a minute behind

# SEE ALSO

*mq*(1), *mq-group*(1)
