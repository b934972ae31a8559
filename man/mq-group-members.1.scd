mq-group-members(1)

# NAME

mq-group-members - show the members of a group and what each reads

# SYNOPSIS

*mq group members* \[options] _GROUP_

# ARGUMENTS

_GROUP_
	the group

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

# SEE ALSO

*mq*(1), *mq-group*(1)
