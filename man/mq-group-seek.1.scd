mq-group-seek(1)

# NAME

mq-group-seek - set the offsets of a group, one target a topic

# SYNOPSIS

*mq group seek* \[options] _GROUP_ _TARGET_...

# DESCRIPTION

Commits an offset for each partition of TOPIC, or for those that are named. POINT: start, end, N, -N (before the end), +N (behind the start), @TIME, where TIME is epoch seconds or milliseconds, a date, RFC 3339, or -1h, -30m: from then on.

A group with members is left alone: they would not notice, and commit over it.

# ARGUMENTS

_GROUP_
	the group

_TARGET_
	TOPIC=POINT or TOPIC:0,3=POINT; one or more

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

*mq group seek billing orders=@-1h payments:3=1042*
	an hour back, and to one offset

# SEE ALSO

*mq*(1), *mq-group*(1)
