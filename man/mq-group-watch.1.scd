mq-group-watch(1)

# NAME

mq-group-watch - monitor the lag of a group

# SYNOPSIS

*mq group watch* \[options] _GROUP_ \[_TOPIC_...]

# DESCRIPTION

On a terminal the table is redrawn at each update. In a pipe, and with -J, each update is one line with the totals. Runs until Ctrl-C or until --seconds has passed.

# ARGUMENTS

_GROUP_
	the group id

_TOPIC_
	show only these topics (default: all topics of the group)

# OPTIONS

*--every* TIME
	interval between updates; a bare number is milliseconds (default 1000)

*--seconds* TIME
	stop after this long; a bare number is seconds

*-J*, *--json*
	print JSON lines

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

# SEE ALSO

*mq*(1), *mq-group*(1)
