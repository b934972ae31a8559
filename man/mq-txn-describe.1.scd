mq-txn-describe(1)

# NAME

mq-txn-describe - show a transactional id: its producer, its open transaction and the partitions of it

# SYNOPSIS

*mq txn describe* \[options] _ID_...

# ARGUMENTS

_ID_
	one or more transactional ids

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

*mq*(1), *mq-txn*(1)
