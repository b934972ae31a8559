mq-broker-resume(1)

# NAME

mq-broker-resume - let a drained broker lead again

# SYNOPSIS

*mq broker resume* \[options] _ID_

# DESCRIPTION

Its partitions come back when leadership is balanced (leader.imbalance.check.interval.seconds, or mq leader balance).

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*--dry-run*
	check and say what would happen, change nothing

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

*mq*(1), *mq-broker*(1)
