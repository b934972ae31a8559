mq-disk-replicas(1)

# NAME

mq-disk-replicas - show the disk of each replica, and the progress of moves

# SYNOPSIS

*mq disk replicas* \[options] _ID_

# DESCRIPTION

A replica that has never had a record is on no disk, and is not listed.

# ARGUMENTS

_ID_
	the node id of the broker

# OPTIONS

*--moving*
	list only replicas that have a move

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

*mq disk replicas 1 --moving*
	follow a drain on broker 1

# SEE ALSO

*mq*(1), *mq-disk*(1)
