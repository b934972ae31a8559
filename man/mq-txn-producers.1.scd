mq-txn-producers(1)

# NAME

mq-txn-producers - show the active producers of partitions and their open transactions

# SYNOPSIS

*mq txn producers* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

OPEN FROM is the first offset of the producer's open transaction. Consumers with read\_committed cannot read past the lowest such offset of a partition. LAST is the time since the producer's last write.

# ARGUMENTS

_TOPIC\[:N,...]_
	show only these topics or partitions (default: all)

# OPTIONS

*--open*
	show only producers with an open transaction

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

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

*mq txn producers --open orders*
	find the producers that block read\_committed consumers of orders

# SEE ALSO

*mq*(1), *mq-txn*(1)
