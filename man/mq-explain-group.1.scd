mq-explain-group(1)

# NAME

mq-explain-group - explain why a group lags, rebalances or is stuck

# SYNOPSIS

*mq explain group* \[options] _GROUP_

# ARGUMENTS

_GROUP_
	the id of the group

# OPTIONS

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

# EXAMPLES

*mq explain group billing*
	find out why billing falls behind

# SEE ALSO

*mq*(1), *mq-explain*(1)
