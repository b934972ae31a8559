mq-txn-abort(1)

# NAME

mq-txn-abort - abort an open transaction

# SYNOPSIS

*mq txn abort* \[options] \[_ID|TOPIC:N_...]

# DESCRIPTION

By transactional id: the coordinator aborts it on all its partitions, and the producer is fenced. With --producer, on the named partitions only, past the coordinator: for what mq txn hanging finds.

# ARGUMENTS

_ID|TOPIC:N_
	transactional ids; with --producer partitions

# OPTIONS

*--producer* N
	the producer id whose transaction hangs

*--force*
	\--producer: also if a coordinator knows the transaction

*-y*, *--yes*
	do not ask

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

*mq txn abort billing-1*
	asks, then aborts and fences

*mq txn abort --producer 1042 orders:3 --yes*
	what hangs on one partition

# SEE ALSO

*mq*(1), *mq-txn*(1)
