mq-link-resume(1)

# NAME

mq-link-resume - continue copying stopped topics

# SYNOPSIS

*mq link resume* \[options] _TOPIC_...

# DESCRIPTION

A topic stops again if the reason for its stop persists. After missing-offsets or too-far-behind, the command accepts the missing records or tombstones instead.

# ARGUMENTS

_TOPIC_
	topics of one link

# OPTIONS

*--dry-run*
	show what would happen without changing anything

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

*mq*(1), *mq-link*(1)
