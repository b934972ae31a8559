mq-broker-disks(1)

# NAME

mq-broker-disks - show what the data directories hold and how much room is left

# SYNOPSIS

*mq broker disks* \[options] \[_ID_]

# ARGUMENTS

_ID_
	a node id (default: all that are alive)

# OPTIONS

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

*mq broker disks*
	which is full first

# SEE ALSO

*mq*(1), *mq-broker*(1)
