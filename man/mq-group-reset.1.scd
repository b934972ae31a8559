mq-group-reset(1)

# NAME

mq-group-reset - move a whole group to one point

# SYNOPSIS

*mq group reset* \[options] _GROUP_

# DESCRIPTION

Prints where each partition is and where it goes, then asks; where nobody can be asked it takes --execute. POINT: start, end, N, -N (before the end), +N (behind the start), @TIME, where TIME is epoch seconds or milliseconds, a date, RFC 3339, or -1h, -30m: from then on.

A group with members is left alone: they would not notice, and commit over it.

# ARGUMENTS

_GROUP_
	the group

# OPTIONS

*--to* POINT
	where to

*-t*, *--topic* TOPIC\[:N,...]
	only this topic or these partitions (default: all the group has committed) (may be repeated)

*-y*, *--yes*, *--execute*
	do not ask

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

*mq group reset billing --to @2026-11-28T00:00Z*
	prints the plan and asks

*mq group reset billing -t orders --to start --execute*
	in a script

# SEE ALSO

*mq*(1), *mq-group*(1)
