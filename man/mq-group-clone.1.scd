mq-group-clone(1)

# NAME

mq-group-clone - make a new group with the offsets of another

# SYNOPSIS

*mq group clone* \[options] _GROUP_ _NAME_

# ARGUMENTS

_GROUP_
	the group

_NAME_
	of the new group

# OPTIONS

*--dry-run*
	check and say what would happen, change nothing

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

*mq group clone billing billing-trial*
	try a new consumer from the same place

# SEE ALSO

*mq*(1), *mq-group*(1)
