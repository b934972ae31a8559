mq-group-watch(1)

# NAME

mq-group-watch - show a group's lag again and again

# SYNOPSIS

*mq group watch* \[options] _GROUP_ \[_TOPIC_...]

# DESCRIPTION

On a terminal the screen is drawn anew each time; elsewhere, and with -J, each time is one line with the totals. Ends with Ctrl-C, or after --seconds.

# ARGUMENTS

_GROUP_
	the group

_TOPIC_
	only these topics (default: all of the group)

# OPTIONS

*--every* MS
	between two looks (default 1000)

*--seconds* N
	end after so long

*-J*, *--json*
	JSON lines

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
