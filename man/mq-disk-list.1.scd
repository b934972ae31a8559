mq-disk-list(1)

# NAME

mq-disk-list - show the state and space of each disk

# SYNOPSIS

*mq disk list* \[options] \[_ID_]

# DESCRIPTION

LEAVING counts the replicas that are moving to another disk. 'mq help disks' explains the states. The command exits with 1 if a broker does not answer.

# ARGUMENTS

_ID_
	the node id of a broker (default: all)

# OPTIONS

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

*mq disk list*
	show the disks of all brokers

# SEE ALSO

*mq*(1), *mq-disk*(1)
