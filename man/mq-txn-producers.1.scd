mq-txn-producers(1)

# NAME

mq-txn-producers - show the producers that partitions know, and which of them have a transaction open there

# SYNOPSIS

*mq txn producers* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

OPEN FROM is the first offset of the open transaction: readers of committed records wait in front of the lowest of a partition. LAST is how long ago the producer wrote.

# ARGUMENTS

_TOPIC\[:N,...]_
	only these topics or partitions (default: all)

# OPTIONS

*--open*
	only those with an open transaction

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

*mq txn producers --open orders*
	who holds up the readers of orders

# SEE ALSO

*mq*(1), *mq-txn*(1)
