mq-txn-hanging(1)

# NAME

mq-txn-hanging - find hanging transactions

# SYNOPSIS

*mq txn hanging* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

A hanging transaction is open on a partition but unknown to its coordinator, so it never times out. It blocks read\_committed consumers until it is aborted. The command checks producers that have not written for --older-than. Exits with 10 if it finds any.

# ARGUMENTS

_TOPIC\[:N,...]_
	show only these topics or partitions (default: all)

# OPTIONS

*--older-than* TIME
	minimum time since the last write; a bare number is seconds (default 900, the longest transaction timeout)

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

# SEE ALSO

*mq*(1), *mq-txn*(1)
