mq-group-describe(1)

# NAME

mq-group-describe - show state, members, offsets and lag

# SYNOPSIS

*mq group describe* \[options] _GROUP_...

# DESCRIPTION

Lag is counted in records and in seconds. Records: the end of the partition minus the committed offset; records of open and aborted transactions and transaction markers have offsets too and count. Seconds: now minus the time at which the broker appended the first record that is not committed; 0 when there is none, - when it is not known. With message.timestamp.type=LogAppendTime that is the broker's time; otherwise it is the largest timestamp of the batch with that record, which its producer gave.

# ARGUMENTS

_GROUP_
	one or more groups

# OPTIONS

*-J*, *--json*
	JSON lines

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

# SEE ALSO

*mq*(1), *mq-group*(1)
