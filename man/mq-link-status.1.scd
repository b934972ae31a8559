mq-link-status(1)

# NAME

mq-link-status - show the state and lag of linked topics, partitions or groups

# SYNOPSIS

*mq link status* \[options] \[_LINK_]

# DESCRIPTION

LAG is in records and BEHIND is in time. Both are unknown while the source does not respond, and TIME LEFT also while the lag does not shrink. Problems, differences in access, and what is not copied go to stderr. The command exits with 10 if a link has a problem.

# ARGUMENTS

_LINK_
	the link (default: all)

# OPTIONS

*-t*, *--topic* TOPIC
	show only this topic

*--partitions*
	show each partition

*--groups*
	show which groups have moved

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

*mq link status*
	show all linked topics

*mq link status old --groups*
	show what a group waits for

# SEE ALSO

*mq*(1), *mq-link*(1)
