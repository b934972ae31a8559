mq-txn-abort(1)

# NAME

mq-txn-abort - abort an open transaction

# SYNOPSIS

*mq txn abort* \[options] \[_ID|TOPIC:N_...]

# DESCRIPTION

With a transactional id, the coordinator aborts the transaction on all its partitions and fences the producer. If the transaction ends first, the command leaves later ones alone and exits with 6.

With --producer, the command bypasses the coordinator and writes abort markers to the given partitions only. Use this for the transactions that 'mq txn hanging' finds.

# ARGUMENTS

_ID|TOPIC:N_
	transactional ids; with --producer, partitions

# OPTIONS

*--producer* N
	the producer id of a hanging transaction

*--force*
	with --producer: abort even if a coordinator tracks the transaction

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq txn abort billing-1*
	abort the open transaction of billing-1 and fence its producer

*mq txn abort --producer 1042 orders:3 --yes*
	abort a hanging transaction on one partition

# SEE ALSO

*mq*(1), *mq-txn*(1)
