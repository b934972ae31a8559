mq-group-history(1)

# NAME

mq-group-history - show every rebalance of a group and its reason

# SYNOPSIS

*mq group history* \[options] _GROUP_

# DESCRIPTION

The broker that coordinates the group remembers its last 32 rebalances, in memory: since when is told on stderr. What began while another rebalance was going on is part of that one's reason. Other brokers than mq do not tell.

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
