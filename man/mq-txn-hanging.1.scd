mq-txn-hanging(1)

# NAME

mq-txn-hanging - find transactions that are open on a partition and that no coordinator will end

# SYNOPSIS

*mq txn hanging* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

Readers of committed records wait for them for ever. Looked at are those whose producer has written nothing for --older-than seconds. Ends with 10 if there are any.

# ARGUMENTS

_TOPIC\[:N,...]_
	only these topics or partitions (default: all)

# OPTIONS

*--older-than* SECONDS
	silent for so long (default 900, the longest that a transaction may be open)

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

# SEE ALSO

*mq*(1), *mq-txn*(1)
